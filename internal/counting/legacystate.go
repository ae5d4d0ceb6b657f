package counting

import "deliverystat/codecs"

// legacyRowState is the row state of versions 1 to 3. A delivery closes at its latest event, also if that repeats
// the status. No row is held, and none is removed.
func (s *Settings) legacyRowState(row *codecs.Row, at StreamTime) RowState {
	if !s.Lifecycle.Terminal(row.Winner.Status) {
		return s.liveOrAbandonedState(row, at)
	}
	return s.closedState(row.Winner.Status, row.Winner.OccurredAt, AddDuration(MaxEventTime(row), s.Lateness), at)
}

// legacyView changes d to what readers see of a row of versions 1 to 3. Its terminal status can begin before its closing.
func legacyView(d *codecs.Delivery, row *codecs.Row) {
	if d.Partial = legacyPartial(row); d.Status == row.Winner.Status {
		d.Since = row.StatusSince()
	}
}

// legacyPartial reports whether stays may be missing. The row keeps no repeats of earlier statuses, one of which
// starts a stay if the status recurred.
func legacyPartial(row *codecs.Row) bool { return row.Partial() || row.Interleaved() }

// SummaryRow returns the row from which a summary is written. Only a legacy row differs from it, because its
// stored form has no place for partial stays.
func (s *Settings) SummaryRow(row *codecs.Row) *codecs.Row {
	if Legacy(s.Rules) && legacyPartial(row) {
		row = new(*row)
		row.PartialUntil = MaxEventTime(row)
	}
	return row
}
