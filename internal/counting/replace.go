package counting

import (
	"slices"

	"deliverystat/codecs"
)

// Replacement corrects what an earlier profile has counted of one delivery ID. Rows do not know the records that
// they were made from, so it names events by their times. Those that it does not name stay, because no topic may have them any more.
type Replacement struct {
	DeliveryID string
	Retract    []int64 // event times, in ascending order
	Add        []codecs.Event
	// Summarize asks for a new summary even if nothing changes: an ending takes the outcome that new settings give it, and sends none.
	Summarize bool
}

// Replace returns the row that takes the place of a row and an ending after r, or nil if no event remains. Either may be nil.
// changed is false if they can stay as they are. No event of r is late: its sender has compared it with the table.
func (s *Settings) Replace(row, ending *codecs.Row, r *Replacement, at StreamTime) (next *codecs.Row, changed bool) {
	withEvents := func(to *codecs.Row) *codecs.Row {
		merge := func(e *codecs.Event) { to = s.mergeReplaced(to, *e, at) }
		for _, last := range []bool{false, true} { // a delete that depends on the row needs the other events first
			for i := range r.Add {
				if s.DependsOnRow(&r.Add[i]) == last {
					merge(&r.Add[i])
				}
			}
		}
		// A history keeps the raw status, ID and hash only of its latest event. One that a later merge has made the latest
		// has lost them, and repeating the replacement would change the row by bringing them back.
		for i := range r.Add {
			if key := KeyOf(&r.Add[i]); to != nil && to.History != "" && sameTimeAndStatus(&key, &to.Winner) {
				merge(&r.Add[i])
			}
		}
		return to
	}
	known, added := s.Recall(row, ending), withEvents(nil)
	standsFor := func(other *codecs.Row) bool {
		switch {
		case known == nil || other == nil:
			return known == other
		case row == nil:
			return !r.Summarize && s.sameOutcome(ending, other)
		}
		return s.sameRow(row, other) && (ending == nil || s.sameRow(known, other))
	}
	if standsFor(added) && (known == nil || !s.Reused(known) && (row == nil || row.History == "")) { // the usual case needs no history
		return known, false
	}
	h, lost := &history{settings: s}, false // lost: an event is gone, be it of an earlier delivery of the ID
	if known != nil {
		h.addRow(known)
		lost = slices.ContainsFunc(h.retract(r.Retract), func(e codecs.OrderKey) bool {
			return !slices.ContainsFunc(r.Add, func(again codecs.Event) bool { return again.OccurredAt == e.OccurredAt && again.Status == e.Status })
		})
	}
	if next = added; len(h.events) > 0 {
		// A simple row is smaller, and is not partial as an ending is.
		if merged := withEvents(h.row()); added == nil || !s.sameRow(merged, added) || s.Reused(merged) {
			next = merged
		}
	}
	if !lost && standsFor(next) {
		return known, false
	}
	if next != nil {
		next.Changed = 0 // it need not be held, because no further events of it are on their way
		s.keepAbandoned(known, next)
	}
	return next, true
}

// mergeReplaced is Merge for an event of a replacement. Its sender has placed the undated deletes by the log of their
// partition, so any event that is stamped after one has also arrived after it.
func (s *Settings) mergeReplaced(row *codecs.Row, e codecs.Event, at StreamTime) *codecs.Row {
	switch {
	case !s.DependsOnRow(&e):
	case !e.Correction.Undated || row == nil || MaxEventTime(row) < e.OccurredAt:
		if !s.AdmitDelete(row, &e) {
			return row
		}
	case !e.Correction.Marked() || removed(row):
		return row
	}
	return s.MergeInto(row, &e, s.CompareToLatest(row, &e), at, &MergeBuffer{replacing: true}).Row
}

// sameRow reports whether the current deliveries of two rows look the same, and have the same latest event.
func (s *Settings) sameRow(a, b *codecs.Row) bool {
	// A latest event that was recalled from an ending has lost its hash.
	sameEvent := a.Winner.Hash == b.Winner.Hash || a.Winner.Hash == 0 && a.Winner.Sequence == b.Winner.Sequence
	return sameEvent && sameDelivery(a, b) && a.StatusSince() == b.StatusSince() && a.Schedule.Times() == b.Schedule.Times() &&
		(a.History == "" && b.History == "" || slices.Equal(s.statusChanges(a), s.statusChanges(b)) && s.CleanedUp(a) == s.CleanedUp(b))
}

// statusChanges returns the events of the current delivery that change its status. Unlike its stays, they do not depend on
// the sequences that a row happens to have kept.
func (s *Settings) statusChanges(row *codecs.Row) (changes []codecs.StatusStart) {
	h := &history{settings: s}
	h.addRow(row)
	for _, e := range h.byEventTime() {
		if n := len(changes); e.OccurredAt >= row.OpenedAt() && (n == 0 || changes[n-1].Status != e.Status) {
			changes = append(changes, codecs.StatusStart{Status: e.Status, Since: e.OccurredAt})
		}
	}
	return changes
}

// sameOutcome is sameRow for what an ending keeps. One whose status is no longer terminal has to become a row again.
func (s *Settings) sameOutcome(ending, b *codecs.Row) bool {
	return s.Lifecycle.Terminal(b.Winner.Status) && sameTimeAndStatus(&ending.Winner, &b.Winner) && s.ClosedAt(ending) == s.ClosedAt(b) &&
		ending.OpenedAt() == b.OpenedAt() && ending.Schedule.Times() == b.Schedule.Times() && ending.Corrections == b.Corrections &&
		!slices.ContainsFunc(s.Dimensions, func(d codecs.Attribute) bool { return ending.Attributes[d].Value != b.Attributes[d].Value })
}

// Reused reports whether row has an earlier delivery of its ID before the current one.
func (s *Settings) Reused(row *codecs.Row) bool {
	if row.History == "" {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	events, _ := h.counted()
	start, _ := h.current(events)
	return start > 0
}

// retract removes and returns the events at the given times, with all that they carried. Corrections stay, because no
// profile has read them, unlike the deletes of a change stream.
func (h *history) retract(times []int64) (removed []codecs.OrderKey) {
	named := func(at int64) bool {
		_, found := slices.BinarySearch(times, at)
		return found
	}
	for _, c := range h.corrections {
		if c.Undated && named(c.AsOf.UnixNano()) { // its record has that time, and AdmitDelete may have given it another
			times = append(slices.Clip(times), c.OccurredAt)
			slices.Sort(times)
		}
	}
	h.corrections = slices.DeleteFunc(h.corrections, func(c codecs.CorrectedEvent) bool { return c.FromStream() && named(c.OccurredAt) })
	retracted := func(e codecs.OrderKey) bool { return named(e.OccurredAt) && h.correctionOf(&e) == nil }
	removed = slices.DeleteFunc(slices.Clone(h.events), func(e codecs.OrderKey) bool { return !retracted(e) })
	h.removeEvents(retracted)
	return removed
}
