package counting

import (
	"slices"

	"deliverystat/codecs"
)

// Only the table knows whether the delivery of a deleted row is live. So the decoder passes a delete on, and says what
// the table must check. Whether a delete then yields to other events is decided in yielding.go.

func isDelete(c *codecs.Correction) bool { return c != nil && c.DeletedRow != "" }

// DependsOnRow reports whether e is a delete that needs [Settings.AdmitDelete].
func (s *Settings) DependsOnRow(e *codecs.Event) bool {
	return isDelete(e.Correction) && (e.Correction.Requires != "" || e.Correction.Undated) && !Legacy(s.Rules)
}

// AdmitDelete reports whether the delete e concerns row, which may be nil. A delete that does not is ignored, because a cleanup
// of old rows would otherwise fill the table. AdmitDelete gives an undated delete its place after the events of row.
func (s *Settings) AdmitDelete(row *codecs.Row, e *codecs.Event) bool {
	c := e.Correction
	if row == nil {
		return c.Requires == ""
	}
	closed := s.Lifecycle.Terminal(row.Winner.Status)
	if c.Requires != "" && removed(row) || c.Requires == codecs.RequiresClosed && (!closed || s.closedAt(row) > e.OccurredAt) {
		return false
	}
	if c.Undated {
		if closed {
			e.OccurredAt = codecs.None // a cleanup needs no time, and must not move stream time past the backlog of a connector
		}
		e.OccurredAt, e.Sequence, e.Sequenced = max(e.OccurredAt, MaxEventTime(row)+1), max(e.Sequence, row.Winner.Sequence), true
		e.Attributes = [codecs.NumAttributes]string{} // they would hide the earlier ones after the delete is dropped
	}
	return true
}

// Undoes reports whether e, which follows the delete c in the log, shows that the row exists. latest is the latest time of the
// events before e, without undated deletes.
//
// A duplicate of the latest event shows that too: the row may have been inserted as it was, and a restarted connector
// repeats both the delete and the insert.
func Undoes(e *codecs.Event, c *codecs.Correction, latest int64) bool {
	return c.Undated && e.Correction == nil && (e.Unmarked || !c.Marked()) && max(e.OccurredAt, e.ReportedAt) >= latest
}

// EndedByDelete reports whether the latest event of row is a delete that has ended a live delivery.
func (s *Settings) EndedByDelete(row *codecs.Row) bool {
	if row.History == "" {
		return false
	}
	h := &history{settings: s}
	h.addRow(row)
	c := h.correctionOf(&row.Winner)
	return c != nil && isDelete(&c.Correction) && row.OpenedAt() < c.OccurredAt
}

// CleanedUp reports whether row is closed, and a delete has followed that. No count shows the delete, but reconcile
// then expects no export to have the row.
func (s *Settings) CleanedUp(row *codecs.Row) bool {
	var h codecs.History
	if !s.Lifecycle.Terminal(row.Winner.Status) || s.Lifecycle.ReadHistory(row.History, &h) != nil {
		return false
	}
	return slices.ContainsFunc(h.Corrections.All(), func(c codecs.CorrectedEvent) bool {
		return isDelete(&c.Correction) && c.OccurredAt >= row.Winner.OccurredAt
	})
}

// dropUndatedDeletes drops the deletes that e undoes. Their time is that of their record, which is after the next commits if the connector lags.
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
	h.corrections = slices.DeleteFunc(h.corrections, func(c codecs.CorrectedEvent) bool { return Undoes(e, &c.Correction, latest) })
}

// noteUnmarked records that e can end a removal by a mark. A correction can, because an operator has compared with the database.
func (h *history) noteUnmarked(e *codecs.Event) {
	if e.Unmarked || e.Correction.Recorded() && !e.Correction.FromStream() && slices.ContainsFunc(h.corrections, isMarked) {
		h.unmarked = max(h.unmarked, e.OccurredAt)
	}
}

func isMarked(c codecs.CorrectedEvent) bool { return c.Marked() }

// staysRemoved reports whether the events after the delete c have no effect, because none of them shows the row without its mark.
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
