package counting

import (
	"slices"

	"deliverystat/codecs"
)

// This file and legacystate.go are frozen. Tables of semantics versions 1 to 3 are shared with the releases that
// wrote them, so their rows must stay the same byte for byte. TestLegacySemanticsAreFrozen pins that, also for
// the helpers that these files have in common with version 4.

// Legacy reports whether a semantics version is one of 1 to 3. Version 4 is the last: a corrected wrong result
// needs no new one.
func Legacy(version codecs.Rules) bool { return version < codecs.Rules4 }

// legacyMerge is the merge of versions 1 to 3. All events of an ID are one delivery, and promises are ignored.
func (s *Settings) legacyMerge(row *codecs.Row, e *codecs.Event, order Result, at StreamTime, buffer *MergeBuffer) Transition {
	if row == nil {
		return Transition{order, s.withCorrections(nil, firstRow(e, at.Horizon, buffer), e, buffer)}
	}
	next := withTimeline(row, e, buffer)
	next.Repeats = legacyRepeats(row, e, next.Timeline, buffer)
	merged := s.withCorrections(row, s.withEvent(next, row, e, order, buffer), e, buffer)
	s.keepAbandoned(row, merged)
	return Transition{order, merged}
}

// withCorrections returns merged, which is row after e, with the corrections of both.
func (s *Settings) withCorrections(row, merged *codecs.Row, e *codecs.Event, buffer *MergeBuffer) *codecs.Row {
	var all codecs.Corrections
	if row != nil {
		all = row.Corrections
	}
	if e.Correction.Recorded() {
		// These rows order corrections without sequences.
		e = &codecs.Event{Status: e.Status, OccurredAt: e.OccurredAt, Hash: e.Hash, Correction: e.Correction}
		all = all.With(s.Lifecycle, e)
	}
	if all == merged.Corrections {
		return merged
	}
	buffer.row = *merged // which may be row itself
	buffer.row.Corrections = all
	return &buffer.row
}

// legacyRepeats returns the repeats of row after e: only those that Since can depend on,
// of which the earliest is never dropped.
func legacyRepeats(row *codecs.Row, e *codecs.Event, timeline []codecs.StatusTimes, buffer *MergeBuffer) []int64 {
	if len(row.Repeats) == 0 && len(timeline) > len(row.Timeline) { // the first event of its status
		return nil
	}
	latest, other := codecs.LatestStatus(timeline)
	times := append(buffer.repeats[:0], row.Repeats...)
	if e.Status == latest.Status {
		for _, t := range row.Timeline {
			if t.Status == e.Status {
				times = append(times, t.First, t.Last, e.OccurredAt)
			}
		}
	}
	buffer.repeats = times
	times = slices.DeleteFunc(times, func(t int64) bool { return t < other || t <= latest.First || t >= latest.Last })
	if len(times) == 0 {
		return nil
	}
	slices.Sort(times)
	times = slices.Compact(times)
	return slices.Delete(times, 1, 1+max(0, len(times)-maxRepeats))
}
