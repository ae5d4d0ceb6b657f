package referencemodel

import (
	"slices"

	"deliverystat/model"
)

// forget returns how many of the sorted events of an evicted ID are forgotten at a reach, and the order time up to which
// further events have no effect. An earlier delivery expires like an ending of its own.
func (r *Rules) forget(events []key, reach int64) (forgotten int, until int64) {
	at := func(i int) int64 { return r.skewed(events[i].at, events[i].status) }
	until = model.None
	for _, first := range r.startsAmong(events) {
		for first > 0 && at(first-1) == at(first) {
			first--
		}
		if first > 0 && at(first-1) <= reach {
			forgotten, until = first, at(first-1)
		}
	}
	return forgotten, max(until, min(reach, at(forgotten)-int64(r.RememberEndings)))
}

// endOfDelivery returns the index after the last of some sorted events that belongs to the delivery of the event first.
func (r *Rules) endOfDelivery(events []key, first int) int {
	at := func(i int) int64 { return r.skewed(events[i].at, events[i].status) }
	for _, start := range r.startsAmong(events) {
		if at(start) > at(first) {
			return slices.IndexFunc(events, func(e key) bool { return r.skewed(e.at, e.status) == at(start) })
		}
	}
	return len(events)
}

// keepInherited gives the event first, which opens a delivery, the values that the delivery has inherited. They outlast the
// earlier deliveries.
func (r *Rules) keepInherited(sorted []model.Event, first int) {
	if first == 0 {
		return
	}
	until := sorted[:r.endOfDelivery(keysOf(sorted), first)]
	for a, value := range r.values(until) {
		if r.carrier(until[first:], model.Dimension(a)) == nil {
			sorted[first].Dimensions[a] = value
		}
	}
}

// acceptedFrom returns the order time from which an ending lasts after an event that is marked to be applied, given the
// earlier value. The ending then lasts for at least the allowed lateness.
func (r *Rules) acceptedFrom(e *model.Event, streamTime, earlier int64) int64 {
	if expires := e.OccurredAt + int64(r.RememberEndings); expires >= streamTime+int64(r.Lateness) {
		return earlier
	}
	return streamTime + int64(r.Lateness) - int64(r.RememberEndings)
}
