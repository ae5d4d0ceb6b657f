package counting

import (
	"slices"

	"deliverystat/codecs"
)

// Only the table knows whether the delivery of a deleted database row is live. So the decoder passes a delete on,
// and says what the table must check. yielding.go then decides whether the delete yields to other events.
//
// An undated delete, such as a tombstone, has only the timestamp of its record. A marked row is a database row
// that matches the setting removed of the profile: a soft delete.

func isDelete(c *codecs.Correction) bool { return c != nil && c.DeletedRow != "" }

// DependsOnRow reports whether e is a delete that needs [Settings.AdmitDelete].
func (s *Settings) DependsOnRow(e *codecs.Event) bool {
	if !isDelete(e.Correction) || Legacy(s.Rules) {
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
func (s *Settings) AdmitDelete(row *codecs.Row, e *codecs.Event) bool {
	c := e.Correction
	if row == nil {
		return c.Requires == ""
	}
	closed := s.Lifecycle.Terminal(row.Winner.Status)
	if c.Requires != "" && removed(row) {
		return false
	}
	if c.Requires == codecs.RequiresClosed && (!closed || s.closedAt(row) > e.OccurredAt) {
		return false
	}
	if c.Undated {
		if closed {
			// A cleanup needs no time. Its record time must not move stream time past the backlog of a connector.
			e.OccurredAt = codecs.None
		}
		e.OccurredAt = max(e.OccurredAt, MaxEventTime(row)+1)
		e.Sequence, e.Sequenced = max(e.Sequence, row.Winner.Sequence), true
		e.Attributes = [codecs.NumAttributes]string{} // they would hide the earlier ones after the delete is dropped
	}
	return true
}

// Undoes reports whether e shows that the database row exists again after the undated delete c. e follows c in the
// log. latest is the latest time of the events before e, without undated deletes.
//
// A duplicate of the latest event also undoes the delete: the database row may have been inserted as it was, and
// a restarted connector repeats both the delete and the insert.
//
// Example: the log has ASSIGNED at 10:00, and then a tombstone with the record time 10:30. A following PICKED_UP
// at 10:10 undoes the delete, and so does a following ASSIGNED at 10:00. CREATED at 09:50 does not.
func Undoes(e *codecs.Event, c *codecs.Correction, latest int64) bool {
	if !c.Undated || e.Correction != nil {
		return false
	}
	mayStillBeMarked := c.Marked() && !e.Unmarked
	return !mayStillBeMarked && max(e.OccurredAt, e.ReportedAt) >= latest
}

// EndedByDelete reports whether the latest event of row is a delete that has ended a live delivery, as a delete
// at 10:30 does after PICKED_UP at 10:00.
func (s *Settings) EndedByDelete(row *codecs.Row) bool {
	if row.History == "" {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	c := h.correctionOf(&row.Winner)
	return c != nil && isDelete(&c.Correction) && row.OpenedAt() < c.OccurredAt
}

// CleanedUp reports whether a delete has followed the closing of row, such as a delete at 10:30 after DELIVERED at
// 10:00. No count shows that delete, but reconcile then expects that no export has the delivery.
func (s *Settings) CleanedUp(row *codecs.Row) bool {
	var h codecs.History
	if !s.Lifecycle.Terminal(row.Winner.Status) || s.Lifecycle.ReadHistory(row.History, &h) != nil {
		return false
	}
	return slices.ContainsFunc(h.Corrections.All(), func(c codecs.CorrectedEvent) bool {
		return isDelete(&c.Correction) && c.OccurredAt >= row.Winner.OccurredAt
	})
}

// dropUndatedDeletes drops the deletes that e undoes; see [Undoes]. Event times cannot decide that: an undated
// delete has the time of its record, which is after the next commits of the database if the connector lags.
func (h *history) dropUndatedDeletes(e *codecs.Event) {
	if !slices.ContainsFunc(h.corrections, func(c codecs.CorrectedEvent) bool { return c.Undated }) {
		return
	}
	latest := int64(codecs.None)
	for i := range h.events {
		c := h.correctionOf(&h.events[i])
		if c == nil || !c.Undated {
			latest = max(latest, h.events[i].OccurredAt)
		}
	}
	h.removeEvents(func(key codecs.OrderKey) bool {
		c := h.correctionOf(&key)
		return c != nil && Undoes(e, &c.Correction, latest)
	})
	h.corrections = slices.DeleteFunc(h.corrections, func(c codecs.CorrectedEvent) bool {
		return Undoes(e, &c.Correction, latest)
	})
}

// noteUnmarked records the time of e if e can end a soft delete. An event that shows the database row without its
// mark can do that. So can a correction, because an operator has compared the delivery with the database.
func (h *history) noteUnmarked(e *codecs.Event) {
	byOperator := e.Correction.Recorded() && !e.Correction.FromStream()
	if e.Unmarked || byOperator && slices.ContainsFunc(h.corrections, isMarked) {
		h.unmarked = max(h.unmarked, e.OccurredAt)
	}
}

func isMarked(c codecs.CorrectedEvent) bool { return c.Marked() }

// staysRemoved reports whether the events after the delete c have no effect. That is so if c is a soft delete, and
// no later event shows the database row without its mark.
//
// Example: a row is marked at 10:30. PICKED_UP at 10:40 from a topic that lacks the mark's column leaves the
// delivery removed. The same event restores the delivery if it shows that the mark is gone.
func (h *history) staysRemoved(c *codecs.CorrectedEvent) bool {
	return c.Marked() && h.unmarked <= c.OccurredAt
}

// withUnmarked returns merged, which is the simple row after e, with the time of the latest unmarked event.
func withUnmarked(row, merged *codecs.Row, e *codecs.Event, buffer *MergeBuffer) *codecs.Row {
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
