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
