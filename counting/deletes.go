package counting

import (
	"slices"

	"deliverystat/model"
)

// Only the table knows whether the delivery of a deleted database row is live. So the decoder passes a delete on,
// and says what the table must check. yielding.go then decides whether the delete yields to other events.
//
// An undated delete, such as a tombstone, has only the timestamp of its record. A delete without a profile is undated only
// within its topic, because it has its commit time; see model.Correction.CommittedIn. A marked row is a database row that
// matches the setting removed of the profile: a soft delete.

func isDelete(c *model.Correction) bool { return c != nil && c.DeletedRow != "" }

// DependsOnRow reports whether e is a delete that needs [Settings.AdmitDelete].
func (s *Settings) DependsOnRow(e *model.Event) bool {
	if !isDelete(e.Correction) {
		return false
	}
	return e.Correction.Requires != "" || e.Correction.Undated
}

// AdmitDelete reports whether the delete e concerns row, which may be nil. Other deletes are ignored, because a
// cleanup of old database rows would otherwise fill the table. AdmitDelete also changes the time of an undated
// delete, so that the delete follows the events of row.
//
// Example: a delete at 10:30 that requires a closed delivery is admitted after DELIVERED at 10:00. The same delete
// is ignored after PICKED_UP at 10:00, and after DELIVERED at 11:00. An undated delete whose record has the time
// 09:00 is placed one nanosecond after PICKED_UP at 10:00.
func (s *Settings) AdmitDelete(row *model.Row, e *model.Event) bool {
	c := e.Correction
	if row == nil {
		return c.Requires == ""
	}
	closed := s.Lifecycle.Terminal(row.Latest.Status)
	if c.Requires != "" && removed(row) {
		return false
	}
	if c.Requires == model.RequiresClosed && (!closed || s.ClosedAt(row) > e.OccurredAt) {
		return false
	}
	if c.Undated {
		s.placeUndated(row, e, closed)
	}
	return true
}

// placeUndated moves the undated delete e after the events of row, unless its commit time precedes an event of another topic.
func (s *Settings) placeUndated(row *model.Row, e *model.Event, closed bool) {
	if e.Correction.CommittedIn != 0 && !s.Has(DatedDeletes) { // a source's delete has it in any table, and a replay must ignore it as the table did
		e.Correction = new(*e.Correction)
		e.Correction.CommittedIn = 0
	}
	e.Dimensions = [model.NumDimensions]string{} // they would hide the earlier ones after the delete is dropped
	if CommittedBefore(e, &row.Latest) {
		return
	}
	if closed && e.Correction.CommittedIn == 0 {
		// A cleanup needs no time. Its record time must not move stream time past the backlog of a connector.
		e.OccurredAt = model.None
	}
	e.OccurredAt = max(e.OccurredAt, MaxEventTime(row)+1)
	e.Sequence, e.Sequenced = max(e.Sequence, row.Latest.Sequence), true
}

// CommittedBefore reports whether the undated delete e was committed before an event that has arrived earlier. That
// event must not be the deleted row itself, whose time is after the commit if the application's clock is ahead. A complete
// delete has the time of that row. Otherwise, the row has an earlier log position, if the connector sends positions.
//
// Example: a delete is committed at 10:15, and arrives after a scan of 10:20. The delivery stays live.
func CommittedBefore(e *model.Event, arrived *model.OrderKey) bool {
	if e.Correction.CommittedIn == 0 || arrived.OccurredAt <= e.OccurredAt {
		return false
	}
	mayBeDeletedRow := !e.Sequenced || arrived.Sequenced() && arrived.Sequence <= e.Sequence
	return e.Correction.DeletedRow == model.DeletedComplete || !mayBeDeletedRow
}

// Undoes reports whether e shows that the database row exists again after the undated delete c. e follows c in the
// log. latest is the latest time of the events before e, without undated deletes.
//
// A duplicate of the latest event also undoes the delete: the database row may have been inserted as it was, and
// a restarted connector repeats both the delete and the insert.
//
// Example: the log has ASSIGNED at 10:00, and then a tombstone with the record time 10:30. A following PICKED_UP
// at 10:10 undoes the delete, and so does a following ASSIGNED at 10:00. CREATED at 09:50 does not.
//
// A delete that has its commit time is undone only by an insert in its own topic, whatever time the inserted row has.
func Undoes(e *model.Event, c *model.Correction, latest int64) bool {
	if !c.Undated || e.Correction != nil {
		return false
	}
	if c.CommittedIn != 0 {
		return e.InsertedIn == c.CommittedIn
	}
	mayStillBeMarked := c.Marked() && !e.Unmarked
	return !mayStillBeMarked && max(e.OccurredAt, e.ReportedAt) >= latest
}

// EndedByDelete reports whether the latest event of row is a delete that has ended a live delivery, as a delete
// at 10:30 does after PICKED_UP at 10:00.
func (s *Settings) EndedByDelete(row *model.Row) bool {
	if row.History == "" {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	c := h.correctionOf(&row.Latest)
	return c != nil && isDelete(&c.Correction) && row.OpenedAt() < c.OccurredAt
}

// CleanedUp reports whether a delete has followed the closing of row, such as a delete at 10:30 after DELIVERED at
// 10:00. No count shows that delete, but reconcile then expects that no export has the delivery.
func (s *Settings) CleanedUp(row *model.Row) bool {
	var h model.History
	if !s.Lifecycle.Terminal(row.Latest.Status) || s.Lifecycle.ReadHistory(row.History, &h) != nil {
		return false
	}
	return slices.ContainsFunc(h.Corrections.All(), func(c model.CorrectedEvent) bool {
		return isDelete(&c.Correction) && c.OccurredAt >= row.Latest.OccurredAt
	})
}

// dropUndatedDeletes drops the deletes that e undoes; see [Undoes]. Event times cannot decide that: an undated
// delete has the time of its record, which is after the next commits of the database if the connector lags.
func (h *history) dropUndatedDeletes(e *model.Event) {
	if !slices.ContainsFunc(h.corrections, func(c model.CorrectedEvent) bool { return c.Undated }) {
		return
	}
	latest := int64(model.None)
	for i := range h.events {
		c := h.correctionOf(&h.events[i])
		if c == nil || !c.Undated {
			latest = max(latest, h.events[i].OccurredAt)
		}
	}
	h.removeEvents(func(key model.OrderKey) bool {
		c := h.correctionOf(&key)
		return c != nil && Undoes(e, &c.Correction, latest)
	})
	h.corrections = slices.DeleteFunc(h.corrections, func(c model.CorrectedEvent) bool {
		return Undoes(e, &c.Correction, latest)
	})
}

// beforeDelete returns the sorted events that precede a delete, and whether they leave the delivery closed or removed.
//
// With [BySequence], every event has a sequence, but a stored simple row has lost the sequences of its earlier events.
// Such an event ranks lowest, which is right only in comparison with the latest event. So if another event follows
// the delete, the event times stand in for the lost sequences.
//
// Example: CREATED at 12:00 has lost its sequence to PICKED_UP at 12:30. A delayed delete at 10:30 precedes both.
func (h *history) beforeDelete(
	deleted model.OrderKey, events []model.OrderKey,
) (before []model.OrderKey, closed, removed bool) {
	before = slices.DeleteFunc(slices.Clone(events), func(e model.OrderKey) bool {
		return h.compareUnskewed(e, deleted) > 0
	})
	ranked := before
	if h.settings.OrderBy == BySequence && len(before) < len(events) {
		before = slices.DeleteFunc(before, func(e model.OrderKey) bool {
			return !e.Sequenced() && h.placedAt(&e) > h.placedAt(&deleted)
		})
		ranked = withLastSequence(before, deleted.Sequence)
	}
	closed, removed = h.endOf(ranked)
	return before, closed, removed
}

// withLastSequence returns a copy of events. If the last event by time has lost its sequence, the copy has the given one.
func withLastSequence(events []model.OrderKey, sequence int64) []model.OrderKey {
	if len(events) == 0 {
		return nil
	}
	events = slices.Clone(events)
	last := &events[slices.Index(events, slices.MaxFunc(events, compareEventTimes))]
	if !last.Sequenced() {
		last.Sequence = sequence
	}
	return events
}

// hasMoved reports whether the database has inserted the row again in the transaction of the delete c, as it does to
// move a row to another partition of its table. events are sorted.
//
// Example: a delete at 10:30 yields to PICKED_UP at 10:30 with a higher sequence.
//
// A simple row keeps only the sequence of its latest event, so the insert may have lost its sequence before the delete
// arrives. Therefore any event at the time of the delete is enough if a later change in the log continues the delivery.
func (h *history) hasMoved(c *model.CorrectedEvent, events []model.OrderKey) bool {
	key := h.keyOf(c)
	tied := false
	for _, e := range events {
		if h.placedAt(&e) != h.placedAt(&key) {
			continue
		}
		if h.compareUnskewed(e, key) > 0 {
			return true
		}
		tied = tied || h.correctionOf(&e) == nil
	}
	if !tied || c.Marked() || !c.Sequenced {
		return false
	}
	next := slices.IndexFunc(events, func(e model.OrderKey) bool {
		return e.OccurredAt > c.OccurredAt && e.Sequence > c.Sequence && h.correctionOf(&e) == nil
	})
	if next < 0 {
		return false
	}
	reuse := ReuseRule{h.settings.Lifecycle, h.settings.Lateness}
	return !c.Terminal || !reuse.StartsDelivery(key.Status, c.OccurredAt, events[next].Status, events[next].OccurredAt)
}

// restoredAt returns the time before which all soft deletes have ended. Until a soft delete ends, the events after it
// have no effect. These events end it:
//
//   - An event that shows the database row without its mark. reconcile restores a delivery with such an event.
//   - A correction that sets a status after the soft delete, such as a closing by hand. A removal or a keep-alive
//     sets none.
//
// Example: a row is marked at 10:30. PICKED_UP at 10:40 from a topic that lacks the mark's column leaves the
// delivery removed. The same event restores the delivery if it shows that the mark is gone.
func (h *history) restoredAt() int64 {
	at := h.unmarked
	for i := range h.corrections {
		if c := &h.corrections[i]; c.Marked() {
			at = max(at, h.restoredByRepeatAt(c))
		}
	}
	return at
}

// statusSetAt returns the time at which the delivery got its status according to an operator or an export, or 0 if c
// states no such time.
func statusSetAt(c *model.CorrectedEvent) int64 {
	switch {
	case !c.Recorded() || c.Kind == model.CorrectionRemove:
		return 0
	case !isRepeat(&c.Correction):
		return c.OccurredAt
	case !c.Since.IsZero():
		return c.Since.UnixNano()
	}
	return 0
}

// restoredByRepeatAt returns the time of the first repeat that reconcile has derived from the soft delete itself, or 0.
// The input can have such a repeat, which restores a delivery without saying that the mark is gone. The
// repeat names the soft delete as the last event: by its time, and by its sequence if another event has that time too.
func (h *history) restoredByRepeatAt(mark *model.CorrectedEvent) int64 {
	sharesTime := slices.ContainsFunc(h.events, func(e model.OrderKey) bool { return e.OccurredAt == mark.OccurredAt })
	for _, c := range h.corrections {
		namesTime := isRepeat(&c.Correction) && c.LastEventAt.UnixNano() == mark.OccurredAt
		if namesTime && (!sharesTime || c.Sequence >= mark.Sequence) {
			return c.OccurredAt
		}
	}
	return 0
}

// withUnmarked returns merged, which is the simple row after e, with the time of the latest unmarked event.
func withUnmarked(row, merged *model.Row, e *model.Event, buffer *MergeBuffer) *model.Row {
	var at int64
	if row != nil {
		at = row.UnmarkedAt
	}
	if e.Unmarked {
		at = max(at, e.OccurredAt)
	}
	if at == merged.UnmarkedAt {
		return merged
	}
	buffer.row = *merged // which may be row itself
	buffer.row.UnmarkedAt = at
	return &buffer.row
}
