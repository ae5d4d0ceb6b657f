package referencemodel

import "deliverystat/model"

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

// acceptedFrom returns the order time from which an ending lasts after an event that is marked to be applied, given the
// earlier value. The ending then lasts for at least the allowed lateness.
func (r *Rules) acceptedFrom(e *model.Event, streamTime, earlier int64) int64 {
	if expires := e.OccurredAt + int64(r.RememberEndings); expires >= streamTime+int64(r.Lateness) {
		return earlier
	}
	return streamTime + int64(r.Lateness) - int64(r.RememberEndings)
}
