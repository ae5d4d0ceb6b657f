package model

// Arrival says when a delivery has reached its customer, or the place where the customer collects it. The zero value
// is that of a delivery that is still on its way, or that has ended without arriving.
type Arrival struct {
	At      int64 // Unix nanoseconds; 0 if the delivery has not arrived
	Guessed bool  // a correction has set At without knowing the true time
	// Returning means that a return has begun. A return has ordinary statuses too, so the current status need not show it.
	Returning bool
}

// Awaited reports whether the customer still waits for a live delivery, so that it can be overdue or at risk.
func (a Arrival) Awaited() bool { return a.At == 0 && !a.Returning }

// Delay returns by how much a delivery arrived after its first promise, in nanoseconds. The delay is unknown without an
// arrival or a promise. It is also unknown for a guessed time, because a cleanup of old deliveries would otherwise change
// the on-time rate.
func (a Arrival) Delay(firstPromisedBy int64) (delay int64, known bool) {
	if a.At == 0 || a.Guessed || firstPromisedBy == 0 {
		return 0, false
	}
	return a.At - firstPromisedBy, true
}

// Punctuality returns OnTime, Late or NotJudged.
func (a Arrival) Punctuality(firstPromisedBy int64) Punctuality {
	switch delay, known := a.Delay(firstPromisedBy); {
	case !known:
		return NotJudged
	case delay > 0:
		return Late
	}
	return OnTime
}

// ArrivalAtClosing returns a closing with a terminal status as an arrival. Its time is a guess if a correction has closed
// the delivery at the time of the request, or at an estimated time.
func ArrivalAtClosing(row *Row, closedAt int64) Arrival {
	for _, c := range row.Corrections.All() {
		undated := c.ClosedAt.IsZero() && c.Terminal && c.OccurredAt == closedAt
		estimated := !c.ClosedAt.IsZero() && c.Estimated && c.ClosedAt.UnixNano() == closedAt
		if undated || estimated {
			return Arrival{At: closedAt, Guessed: true}
		}
	}
	return Arrival{At: closedAt}
}

// SummaryDelay returns the delay in the summary of a closed delivery: that of its arrival, or else that of its outcome.
// A success that only ends a return has no delay, because a reader would take it for an arrival.
func (l *Lifecycle) SummaryDelay(row *Row, closing Closing, arrival Arrival) (delay int64, known bool) {
	hasOutcome := l.Terminal(closing.Status) && closing.Status != l.Abandoned()
	reachedSender := arrival.Returning && l.Successful(closing.Status)
	if arrival.At == 0 && hasOutcome && !reachedSender {
		arrival = ArrivalAtClosing(row, closing.ClosedAt)
	}
	return arrival.Delay(row.Schedule.Times().FirstPromisedBy)
}
