package counting

import (
	"slices"

	"deliverystat/model"
)

// closedDelivery is one of the deliveries of an ID, with what its summary says.
type closedDelivery struct {
	Summary
	current bool // no later delivery has followed
}

// appendEarlier appends the closed deliveries before the current one of row, the oldest first. It omits those that
// have opened before from. ending may be nil.
// The stored timeline says where the current delivery starts. Rules that the table has gained since may join it to
// earlier deliveries, but those have had summaries of their own.
func (z *Summarizer) appendEarlier(all []closedDelivery, row, ending *model.Row, from int64) []closedDelivery {
	s, first := z.settings, len(all)
	for later := row; (later.History != "" || ending != nil) && later.OpenedAt() > from; ending = nil {
		z.reset()
		z.addRow(later)
		if ending != nil {
			z.addRow(ending)
		}
		if later = z.previousDelivery(later); later == nil {
			break
		}
		if s.Lifecycle.Terminal(later.Latest.Status) && !removed(later) {
			later.Attributes = s.attributesOfEarlier(later, row)
			all = append(all, closedDelivery{Summary: s.summaryOf(later)})
		}
	}
	slices.Reverse(all[first:])
	return all
}

// Deliveries returns the earlier closed deliveries that row has of its ID, the oldest first, and then the current one.
func (s *Settings) Deliveries(row *model.Row) (all []*model.Row) {
	z := &Summarizer{history: history{settings: s}}
	for _, earlier := range z.appendEarlier(nil, row, nil, model.None) {
		all = append(all, earlier.Row)
	}
	return append(all, row)
}

// earlierSummariesStand reports whether the summaries of the earlier deliveries in known are right for next. Both may be
// nil. next may have further deliveries that the table has forgotten.
func (s *Settings) earlierSummariesStand(known, next *model.Row, at StreamTime) bool {
	if known == nil || next == nil || known.History == "" && next.History == "" {
		return true
	}
	if known.History == next.History && known.PartialUntil == next.PartialUntil && allAttributes(known) == allAttributes(next) {
		return true // saves deriving the deliveries of each reused ID that reread finds right
	}
	z := &Summarizer{history: history{settings: s}}
	was, is := z.appendEarlier(nil, known, nil, model.None), z.appendEarlier(nil, next, nil, model.None)
	for len(is) > 0 && MaxEventTime(is[0].Row) < z.oldestEvent(known) && (is[0].Row.Partial() || is[0].Row.OpenedAt() <= s.Reach(at)) {
		is = is[1:]
	}
	return slices.EqualFunc(was, is, func(a, b closedDelivery) bool { return s.summaryStands(&a, &b) })
}

func (s *Settings) summaryOf(row *model.Row) Summary {
	return Summary{row, model.Closing{Status: row.Latest.Status, ClosedAt: s.ClosedAt(row)}}
}

// previousDelivery returns the row of the delivery before that of later, or nil. It removes all other events from h.
// What yields is decided first, because that can depend on the events of the later delivery.
func (h *history) previousDelivery(later *model.Row) *model.Row {
	isEarlier := func(e model.OrderKey) bool { return !later.Includes(&e) }
	if !slices.ContainsFunc(h.events, isEarlier) { // the usual case
		return nil
	}
	events, shown := h.counted()
	first, start := len(events), int64(never) // if all events of later yield to those of an ending
	if i := slices.IndexFunc(events, func(e model.OrderKey) bool { return !isEarlier(e) }); i >= 0 {
		first, start = i, h.orderTime(&events[i])
	}
	if first == 0 {
		return nil
	}
	follows := func(e model.OrderKey) bool { return h.orderTime(&e) >= start }
	events = slices.Clone(events[:first])
	shown = slices.DeleteFunc(shown, func(c model.CorrectedEvent) bool { return follows(h.keyOf(&c)) })
	h.removeEvents(follows)
	h.events, h.corrections = events, append(h.corrections[:0], shown...)
	return h.row()
}

// oldestEvent returns the earliest event time that row has of any delivery. row may be nil.
func (z *Summarizer) oldestEvent(row *model.Row) int64 {
	if row == nil {
		return never
	}
	z.reset()
	z.addRow(row)
	return slices.MinFunc(z.events, compareEventTimes).OccurredAt
}

// hasEvent reports whether any delivery of row has an event with the time and the status of e. row may be nil.
func (z *Summarizer) hasEvent(row *model.Row, e *model.OrderKey) bool {
	if row == nil {
		return false
	}
	z.reset()
	z.addRow(row)
	return slices.ContainsFunc(z.events, func(known model.OrderKey) bool { return sameTimeAndStatus(&known, e) })
}
