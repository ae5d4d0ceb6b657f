package counting

import "deliverystat/codecs"

// Delivery returns a row in the form that readers see, at the given checkpoint row of its
// partition. It returns false if the delivery was removed, or is already evicted, even if its tombstone is
// not written yet.
func (s *Settings) Delivery(id string, row *codecs.Row, checkpointRow *codecs.Progress) (codecs.Delivery, bool) {
	s = s.At(checkpointRow)
	st := s.RowState(row, StreamTimeOf(checkpointRow))
	if st.Forgotten || st.Removed {
		return codecs.Delivery{}, false
	}
	d := codecs.Delivery{
		ID:         id,
		Status:     st.Status,
		RawStatus:  row.RawStatus,
		OccurredAt: row.Winner.OccurredAt,
		Since:      Since(row),
		Timeline:   row.Timeline,
		Closed:     st.Closed,
		ClosedAt:   st.ClosedAt,

		Correction:  row.Correction(),
		Corrections: row.Corrections,

		LastEventAt:   LastEventAt(row),
		Stays:         s.Lifecycle.Stays(make([]codecs.StatusStart, 0, len(row.Timeline)+1), row, st.Closing()),
		Partial:       s.Partial(row),
		ScheduleTimes: row.Schedule.Times(),
		Punctuality:   s.Lifecycle.PunctualityOf(row, st.Closing()),
	}
	if st.Status != row.Winner.Status {
		d.Stays = append(d.Stays, codecs.StatusStart{Status: st.Status, Since: st.ClosedAt})
	}
	if st.Status != row.Winner.Status || st.Closed && s.HasEndings() { // abandoned, or perhaps corrected
		d.Since = st.ClosedAt
	}
	for a := range row.Attributes {
		d.Attributes[a] = row.Attributes[a].Value
	}
	return d, true
}

// Partial reports whether stays of row may be missing. Before semantics version 4, a row keeps
// no repeats of earlier statuses, one of which starts a stay if the status recurred.
func (s *Settings) Partial(row *codecs.Row) bool {
	return row.Partial() || !s.HasEndings() && row.Interleaved()
}
