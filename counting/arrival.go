package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// A promise is judged at the arrival. A delivery has arrived if its stays up to its first return end in successful
// statuses, and the arrival is the start of that run. UNKNOWN interrupts no run, because it may be a reminder or a rating.
// Neither does a scan that a protected or final outcome has overruled.
//
// The arrival is derived from the row, and never stored, so it does not depend on the order in which events are read.
//
// Example: IN_LOCKER is live and successful. After IN_LOCKER at 10:00, the delivery has arrived at 10:00. That holds
// after DELIVERED at 18:00, and also after RETURNING at 19:00. After DELIVERING at 11:00, the delivery has not arrived.

// Arrival returns the arrival of the current delivery of a row. An abandonment changes no event, so it leaves the arrival.
func (s *Settings) Arrival(row *model.Row) model.Arrival {
	l := s.Lifecycle
	closedWithSuccess := l.SuccessfulOutcome(row.Latest.Status)
	switch {
	case s.Has(Arrivals) && s.arrivalNeedsEvents(row, closedWithSuccess):
		h := &history{settings: s}
		h.addRow(row)
		events, _ := h.counted()
		return h.arrivalOf(events, row).Arrival
	case closedWithSuccess:
		return model.ArrivalAtClosing(row, s.ClosedAt(row))
	}
	return model.Arrival{}
}

// SummaryArrival returns the arrival for a summary. The summaries of a table that lacks the rule have none.
func (s *Settings) SummaryArrival(row *model.Row, closing model.Closing) model.Arrival {
	if !s.Has(Arrivals) || closing == (model.Closing{}) {
		return model.Arrival{}
	}
	return s.Arrival(row)
}

// sameArrival reports whether two rows agree in their arrivals, if the table has that rule.
func (s *Settings) sameArrival(a, b *model.Row) bool {
	return !s.Has(Arrivals) || s.Arrival(a) == s.Arrival(b)
}

// arrivalNeedsEvents is false for the two usual rows, whose timeline says enough: one that has neither succeeded nor
// begun a return, and one whose closing is its only success.
func (s *Settings) arrivalNeedsEvents(row *model.Row, closedWithSuccess bool) bool {
	l, hasUnknown := s.Lifecycle, false
	for i := range row.Timeline { // UNKNOWN is first
		switch t := &row.Timeline[i]; {
		case t.Status == model.Unknown:
			hasUnknown = true
		case closedWithSuccess && t.Status == row.Latest.Status:
			if hasUnknown && t.First != t.Last {
				return true
			}
		case l.Successful(t.Status), l.Return(t.Status):
			return true
		}
	}
	return false
}

// derivedArrival is an arrival with the events on which it depends.
type derivedArrival struct {
	model.Arrival
	start        *model.OrderKey // the earliest event of the run, or nil
	interruption *model.OrderKey // the last unsuccessful event before any return, or nil
}

// dependsOn reports whether the arrival could be another one without e.
func (a *derivedArrival) dependsOn(e *model.OrderKey) bool {
	return a.start != nil && sameTimeAndStatus(a.start, e) || a.interruption != nil && sameTimeAndStatus(a.interruption, e)
}

// arrivalOf derives the arrival of the current delivery of row. events are the result of [history.counted].
func (h *history) arrivalOf(events []model.OrderKey, row *model.Row) (a derivedArrival) {
	l := h.settings.Lifecycle
	events = slices.DeleteFunc(slices.Clone(events), func(e model.OrderKey) bool { return !row.Includes(&e) })
	events, a.Returning = h.beforeReturn(h.withoutUndoneFailures(h.steps(events)))
	if len(events) == 0 {
		return a
	}
	last := events[len(events)-1].Status
	if !a.Returning && row.Latest.Status != model.Unknown {
		last = row.Latest.Status // sequences and event IDs can break a tie against the ranks
	}
	run := events
	for i := range events {
		if !l.Successful(events[i].Status) {
			a.interruption, run = &events[i], events[i+1:]
		}
	}
	if !l.Successful(last) {
		return a
	}
	if a.interruption != nil { // as in [history.since], an event interrupts nothing that has its own time
		before := events[:len(events)-len(run)]
		tied := slices.DeleteFunc(slices.Clone(before), func(e model.OrderKey) bool {
			return !l.Successful(e.Status) || h.orderTime(&e) != h.orderTime(a.interruption)
		})
		run = append(tied, run...)
	}
	for len(run) > 0 {
		stay := run[:leadingStay(run)]
		run = run[len(stay):]
		at, guessed := h.startOf(stay)
		isUndoneGuess := guessed && l.Terminal(stay[0].Status) && len(run) > 0
		if !isUndoneGuess && (a.At == 0 || at < a.At) {
			a.At, a.Guessed, a.start = at, guessed, new(slices.MinFunc(stay, compareEventTimes))
		}
	}
	return a
}

// steps returns those of the sorted events of one delivery that say where the delivery is, in the order in which they
// happened. A return is always among them, because the scans that follow it are those of the way back.
func (h *history) steps(events []model.OrderKey) (steps []model.OrderKey) {
	l, final, protected := h.settings.Lifecycle, false, h.protectionsOf(events)
	isOverruled := func(e model.OrderKey) bool { return !l.Return(e.Status) && protected.overrule(h, &e) }
	for _, e := range h.settings.inSequence(slices.DeleteFunc(slices.Clone(events), isOverruled)) {
		final = final || l.Final(e.Status)
		outranked := final && !l.Final(e.Status)
		if l.Return(e.Status) || e.Status != model.Unknown && !outranked {
			steps = append(steps, e)
		}
	}
	return steps
}

// withoutUndoneFailures leaves out the unsuccessful closings that only a correction has given, and that another status has
// followed. The delivery never had them.
//
// Example: an operator closes a delivery as RETURNED at 10:00. After DELIVERED at 11:00, the delivery has arrived.
func (h *history) withoutUndoneFailures(steps []model.OrderKey) []model.OrderKey {
	if len(h.corrections) == 0 || len(steps) == 0 {
		return steps
	}
	l, last := h.settings.Lifecycle, steps[len(steps)-1].Status
	return slices.DeleteFunc(steps, func(e model.OrderKey) bool {
		return e.Status != last && l.Terminal(e.Status) && !l.Successful(e.Status) && h.statusCorrectionOf(&e) != nil
	})
}

// beforeReturn returns the steps before the first return, and whether there is a return. The terminal skew does not apply,
// or a return shortly after a success would precede it.
func (h *history) beforeReturn(steps []model.OrderKey) (_ []model.OrderKey, returning bool) {
	isReturn := func(e model.OrderKey) bool { return h.settings.Lifecycle.Return(e.Status) }
	if !slices.ContainsFunc(steps, isReturn) {
		return steps, false
	}
	unskewed := h.settings.inSequence(slices.SortedStableFunc(slices.Values(steps), func(a, b model.OrderKey) int {
		return cmp.Or(cmp.Compare(h.placedAt(&a), h.placedAt(&b)), h.breakTie(&a, &b), cmp.Compare(a.Status, b.Status))
	}))
	before := unskewed[:slices.IndexFunc(unskewed, isReturn)]
	return slices.DeleteFunc(steps, func(e model.OrderKey) bool { return !slices.Contains(before, e) }), true
}

// leadingStay returns how many of some events have the status of the first one, before another status follows.
func leadingStay(events []model.OrderKey) int {
	n := 1
	for n < len(events) && events[n].Status == events[0].Status {
		n++
	}
	return n
}

// startOf returns when the stay with these events began. If corrections state that time, the latest of them
// decides. A correction that begins a stay without stating a time has only guessed it.
func (h *history) startOf(stay []model.OrderKey) (at int64, guessed bool) {
	for _, e := range slices.Backward(slices.SortedFunc(slices.Values(stay), h.compareUnskewed)) {
		switch c := h.statusCorrectionOf(&e); {
		case c == nil:
		case c.Terminal && !c.ClosedAt.IsZero():
			return c.ClosedAt.UnixNano(), c.Estimated
		case !c.Terminal && !c.Since.IsZero():
			return c.Since.UnixNano(), false
		}
	}
	at = slices.MinFunc(stay, compareEventTimes).OccurredAt
	return at, !slices.ContainsFunc(stay, func(e model.OrderKey) bool { return e.OccurredAt == at && h.statusCorrectionOf(&e) == nil })
}

// statusCorrectionOf returns the correction by which an operator or reconcile has set the status of e, or nil.
func (h *history) statusCorrectionOf(e *model.OrderKey) *model.CorrectedEvent {
	if c := h.correctionOf(e); c != nil && c.Recorded() && !h.removes(e) {
		return c
	}
	return nil
}
