package counting

import (
	"cmp"
	"fmt"
	"slices"

	"deliverystat/model"
)

// Result is the outcome of processing a record.
type Result uint8

// The results. Settings.Apply returns the first four, or Ignored for a delete that does not concern the row.
const (
	Applied   Result = iota // the event is now the latest of its delivery
	Duplicate               // it equals the latest event
	Stale                   // older than the latest event: merged, but does not set the status
	Late                    // may belong to an evicted delivery: rejected
	Ignored                 // the record is no event, by design
	Rejected                // the record is invalid
	NumResults
)

// String returns the result as the metrics name it. Every rejected record is a dead
// letter, whatever the reason.
func (r Result) String() string {
	if r >= NumResults {
		return "invalid"
	}
	return [NumResults]string{
		Applied: "applied", Duplicate: "duplicate", Stale: "stale", Ignored: "ignored",
		Late: "dead_letter", Rejected: "dead_letter",
	}[r]
}

// Transition is the outcome of applying an event to a row.
type Transition struct {
	Result Result
	Row    *model.Row // the new row; the same pointer if nothing changed
}

// Apply applies e to row, which is nil if the delivery is unknown; see [Settings.Recall] for an evicted
// one. It is a pure function: it returns a new row instead of changing row. The new row may share
// memory with the old one.
func (s *Settings) Apply(row *model.Row, e *model.Event, at StreamTime) Transition {
	if _, late := s.LateVerdict(row, e, at); late {
		return Transition{Late, row}
	}
	return s.Merge(row, e)
}

// MergeBuffer is the memory for a new row. A partition reuses one buffer for all events,
// because it saves each row at once.
type MergeBuffer struct {
	row      model.Row
	times    []model.StatusTimes // the timeline of row
	repeats  []int64             // of row
	schedule model.Schedule      // of row
	key      model.OrderKey      // the key of dimensions that came from an older event
	history  history             // for a row that is not simple

	replacing bool // the events come from a replacement, so their order is not that of the log
}

// empty returns an empty row whose timeline has capacity for n entries.
func (b *MergeBuffer) empty(n int) *model.Row {
	if cap(b.times) < n {
		b.times = make([]model.StatusTimes, 0, n)
	}
	b.row = model.Row{Timeline: b.times[:0]}
	return &b.row
}

// LateVerdict returns the verdict on an event that may belong to an evicted delivery of which nothing is
// remembered, and false for any other.
func (s *Settings) LateVerdict(row *model.Row, e *model.Event, at StreamTime) (_ Verdict, late bool) {
	if row != nil {
		return Verdict{}, false
	}
	reach, orderTime := s.Reach(at), s.OrderTime(e.OccurredAt, e.Status)
	if reach == model.None || orderTime > reach {
		return Verdict{}, false
	}
	return Verdict{Late, model.TooLate, fmt.Sprintf("the order time %s is not after %s, up to which the endings of deliveries are not remembered",
		FormatTime(orderTime), FormatTime(reach))}, true
}

// Merge is Apply without the check for late events. An operator who knows the delivery
// may have asked for that, with the accept-late header.
func (s *Settings) Merge(row *model.Row, e *model.Event) Transition {
	if s.DependsOnRow(e) {
		e = new(*e)
		if !s.AdmitDelete(row, e) {
			return Transition{Ignored, row}
		}
	}
	t := s.MergeInto(row, e, s.CompareToLatest(row, e), &MergeBuffer{})
	t.Row = s.WithAttributesOf(e, row, t.Row)
	return t
}

// MergeInto returns row after e, usually in the memory of buffer, or row itself if e adds nothing. order is
// the result of [Settings.CompareToLatest]. A delete must have passed [Settings.AdmitDelete]. The caller adds [Settings.WithAttributesOf].
func (s *Settings) MergeInto(row *model.Row, e *model.Event, order Result, buffer *MergeBuffer) Transition {
	if s.isForgotten(row, e) {
		return Transition{Stale, row}
	}
	// A retraction takes the values of its event along, so the event that is then the latest may have to restore its own.
	mayRestore := buffer.replacing && row != nil && row.History != ""
	if order == Duplicate && !duplicateMayAdd(e) && !mayRestore {
		return Transition{Duplicate, row}
	}
	if !buffer.replacing && row != nil && row.History != "" && !isKept(e.Correction) {
		if e = withoutTies(e, row); KeyOf(e) == row.Latest {
			order = Duplicate
		}
	}
	var merged *model.Row
	simple := e.ReportedAt == 0 && !isKept(e.Correction) && !s.keepsSequences()
	if simple && row != nil {
		simple = !s.needsHistory(row, e)
	}
	if simple {
		merged = s.mergeSimple(row, e, order, buffer)
		// The repeats have no status of their own, so they need statuses that follow each other.
		simple = merged == row || len(merged.Repeats) == 0 || !merged.Interleaved()
	}
	if !simple {
		merged = s.mergeHistory(row, e, buffer)
		if merged.Latest != KeyOf(e) {
			order = Stale
		} else if order != Duplicate {
			order = Applied // also if it starts a new delivery after a final status
		}
	}
	s.keepAbandoned(row, merged)
	return Transition{order, merged}
}

// isForgotten reports whether e belongs to an earlier delivery that row has dropped. Without the closing of that delivery,
// e would become the opening of the next one, whose summary would then cancel the earlier one. row may be nil.
func (s *Settings) isForgotten(row *model.Row, e *model.Event) bool {
	return row != nil && row.ForgottenUntil != 0 && s.OrderTime(e.OccurredAt, e.Status) <= row.ForgottenUntil
}

// withoutTies returns e without what row has from an event with the same time, status and sequence, if row lacks the ID
// and the hash of that event, as after an eviction. Otherwise a duplicate of an event that has lost the tie would win it.
func withoutTies(e *model.Event, row *model.Row) *model.Event {
	e, key := new(*e), KeyOf(e)
	ties := func(known *model.OrderKey) bool {
		return known.EventID == "" && known.Hash == 0 && sameStoredEvent(known, &key)
	}
	for d, known := range row.Dimensions {
		if known.Value != "" && ties(cmp.Or(known.Key, &row.Latest)) {
			e.Dimensions[d] = ""
		}
	}
	if lacksName := e.Status == model.Unknown && row.RawStatus == ""; ties(&row.Latest) && !lacksName {
		e.EventID, e.Hash, e.RawStatus = "", 0, row.RawStatus
	}
	return e
}

// duplicateMayAdd reports whether e can change a row although it equals the latest event. The hash covers neither its
// report nor whether it is unmarked, and a stored row may have the same delete as an ordinary event.
func duplicateMayAdd(e *model.Event) bool {
	return isDelete(e.Correction) || e.ReportedAt != 0 || e.Unmarked
}

// keepAbandoned keeps the abandonment of row, which may be nil, unless merged has a later event. An older one
// would otherwise revive the delivery if --abandon-after has been raised since.
func (s *Settings) keepAbandoned(row, merged *model.Row) {
	if row == nil || merged == row {
		return
	}
	if row.Summarized.Status == s.Lifecycle.Abandoned() && ActiveAt(merged) == ActiveAt(row) {
		merged.Summarized = row.Summarized
	}
}

// mergeSimple is the merge for a row that needs no history.
func (s *Settings) mergeSimple(row *model.Row, e *model.Event, order Result, buffer *MergeBuffer) *model.Row {
	var merged *model.Row
	if row == nil {
		merged = firstRow(e, buffer)
	} else {
		next := withTimeline(row, e, buffer)
		addRepeats(next, row, e, buffer)
		merged = s.withEvent(next, row, e, order, buffer)
	}
	rowHasSchedule := row != nil && len(row.Schedule) > 0
	if e.PromisedBy != 0 || e.StartsAt != 0 || rowHasSchedule {
		merged = s.withSchedule(row, merged, e, buffer)
	}
	return withUnmarked(row, merged, e, buffer)
}

// firstRow returns the row of a delivery after its first event.
func firstRow(e *model.Event, next *MergeBuffer) *model.Row {
	row := next.empty(1)
	row.Latest, row.RawStatus = KeyOf(e), e.RawStatus
	row.Timeline = append(row.Timeline, model.StatusTimes{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt})
	for a, value := range e.Dimensions {
		row.Dimensions[a].Value = value
	}
	return row
}

// withEvent completes next, which has the times of row and e, by the latest event and the dimensions. It returns
// row itself if e adds nothing.
func (s *Settings) withEvent(next, row *model.Row, e *model.Event, order Result, buffer *MergeBuffer) *model.Row {
	if order == Applied {
		return supersede(next, row, e, buffer)
	}
	return s.mergeStale(next, row, e, buffer)
}

// supersede is withEvent for an e that is newer than the latest event of row.
func supersede(next, row *model.Row, e *model.Event, buffer *MergeBuffer) *model.Row {
	next.Latest, next.RawStatus = KeyOf(e), e.RawStatus
	for a := range next.Dimensions {
		old := &row.Dimensions[a]
		switch {
		case e.Dimensions[a] == old.Value: // keeps one copy of the string in memory
			next.Dimensions[a].Value = old.Value
		case e.Dimensions[a] != "":
			next.Dimensions[a].Value = e.Dimensions[a]
		case old.Key != nil:
			next.Dimensions[a] = *old
		default:
			buffer.key = row.Latest
			next.Dimensions[a] = model.RowDimension{Value: old.Value, Key: &buffer.key}
		}
	}
	return next
}

// mergeStale is withEvent for an e that is older than the latest event of row.
func (s *Settings) mergeStale(next, row *model.Row, e *model.Event, buffer *MergeBuffer) *model.Row {
	buffer.key = KeyOf(e)
	dimensions, changed := s.mergeDimensions(row, e, &buffer.key)
	sameRepeats := slices.Equal(next.Repeats, row.Repeats) && next.ThinnedUntil == row.ThinnedUntil
	if !changed && sameRepeats && timelineHas(row.Timeline, e.Status, e.OccurredAt) {
		return row
	}
	next.Latest, next.RawStatus = row.Latest, row.RawStatus
	next.Dimensions = dimensions
	return next
}

// mergeDimensions merges the dimensions of e, which is older than the latest event and has the
// given key, into those of row. It also reports whether they changed.
func (s *Settings) mergeDimensions(row *model.Row, e *model.Event, key *model.OrderKey) ([model.NumDimensions]model.RowDimension, bool) {
	dimensions, changed := row.Dimensions, false
	for a := range dimensions {
		known := &dimensions[a]
		if e.Dimensions[a] == "" {
			continue
		}
		if known.Value == "" || known.Key != nil && s.Compare(key, known.Key) > 0 {
			*known, changed = model.RowDimension{Value: e.Dimensions[a], Key: key}, true
		}
	}
	return dimensions, changed
}
