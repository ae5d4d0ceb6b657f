package counting

import "deliverystat/model"

// Delivery returns the row of a delivery in the form that readers see. checkpointRow is the record that ends the newest
// commit of the row's partition, and supplies the stream time. Delivery returns false if the delivery
// was removed, or is already evicted, even if its tombstone is not written yet.
//
// OccurredAt is the time of the latest event, and Since is when the current status began.
//
// Example: after CREATED at 10:00, and PICKED_UP at 10:10 and again at 10:20, OccurredAt is 10:20 and Since is 10:10.
// If the delivery is abandoned a week later, its status is ABANDONED, and Since is the time of the abandonment.
func (s *Settings) Delivery(id string, row *model.Row, checkpointRow *model.CheckpointRow) (model.Delivery, bool) {
	st := s.RowState(row, StreamTimeOf(checkpointRow))
	if st.Evicted || st.Removed {
		return model.Delivery{}, false
	}
	d := model.Delivery{
		ID:         id,
		Status:     st.Status,
		RawStatus:  row.RawStatus,
		OccurredAt: row.Latest.OccurredAt,
		Since:      row.StatusSince(),
		Timeline:   row.Timeline,
		Attributes: row.CurrentAttributes(),
		Closed:     st.Closed,
		ClosedAt:   st.ClosedAt,

		Correction:  row.Correction(),
		Corrections: row.Corrections,
		Source:      row.Source,

		LastEventAt:   LastEventAt(row),
		Stays:         s.stays(make([]model.StatusStart, 0, len(row.Timeline)+1), &model.History{}, row, st),
		Partial:       row.Partial(),
		ScheduleTimes: row.Schedule.Times(),
		Arrival:       s.Arrival(row),
	}
	d.Punctuality = d.Arrival.Punctuality(d.FirstPromisedBy)
	if st.Closed { // an abandonment or a correction may have set another time than the events
		d.Since = st.ClosedAt
	}
	for a := range row.Dimensions {
		d.Dimensions[a] = row.Dimensions[a].Value
	}
	return d, true
}

// stays returns the stays of a row in a state, with that of an abandonment. It uses the memory of buffer and h.
func (s *Settings) stays(buffer []model.StatusStart, h *model.History, row *model.Row, st RowState) []model.StatusStart {
	stays := s.Lifecycle.StaysWith(buffer, h, row, st.Closing())
	if st.Status != row.Latest.Status {
		stays = append(stays, model.StatusStart{Status: st.Status, Since: st.ClosedAt})
	}
	return stays
}
