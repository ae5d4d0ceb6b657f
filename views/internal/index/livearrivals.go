package index

import "deliverystat/model"

// judgedArrival is what the index keeps of the arrival of a delivery.
type judgedArrival struct {
	at          int64             // 0 if it has not arrived
	punctuality model.Punctuality // OnTime, Late or NotJudged
}

func judgedArrivalOf(row *model.Row, a model.Arrival) judgedArrival {
	return judgedArrival{a.At, a.Punctuality(row.Schedule.Times().FirstPromisedBy)}
}

// since reports whether the delivery has arrived at or after a time.
func (a judgedArrival) since(start int64) bool { return a.at != 0 && a.at >= start }

// isLateSince reports whether the delivery has arrived late, and at or after a time.
func (a judgedArrival) isLateSince(start int64) bool {
	return a.since(start) && a.punctuality == model.Late
}

// setArrival records whether a live delivery has arrived, or is in a return.
func (t *liveRows) setArrival(n uint32, row *model.Row) {
	a := t.settings.Arrival(row)
	t.clearArrival(n)
	if t.rows[n].notAwaited = !a.Awaited(); a.At != 0 {
		t.arrivals[n] = judgedArrivalOf(row, a)
	}
}

func (t *liveRows) clearArrival(n uint32) {
	if t.rows[n].notAwaited {
		delete(t.arrivals, n)
	}
}
