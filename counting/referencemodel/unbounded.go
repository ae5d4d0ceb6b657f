package referencemodel

import (
	"math"
	"slices"

	"deliverystat/model"
)

// Unbounded is the model that never evicts, and so never rejects an event as late. Its results are a
// function of the set of events and of the stream time of each partition. The
// processors give the same live counts and the same window of closed deliveries, as long as no event is
// older than their endings reach.
type Unbounded struct {
	Rules Rules

	streamTime map[int32]int64
	ids        map[string]*eventSet
}

// eventSet holds the distinct events of one delivery ID.
type eventSet struct {
	partition int32
	all       []model.Event
	events    []model.Event // those that do not yield; nil until counted has derived them
}

// counted returns the events that do not yield.
func (u *Unbounded) counted(set *eventSet) []model.Event {
	if set.events == nil {
		set.events = u.Rules.withoutYielding(set.all)
	}
	return set.events
}

// NewUnbounded returns the model without any event.
func NewUnbounded(rules Rules) *Unbounded {
	return &Unbounded{Rules: rules, streamTime: map[int32]int64{}, ids: map[string]*eventSet{}}
}

// Add adds a record of a partition, unless it is no plausible event. All events of a delivery ID must
// be in the same partition.
func (u *Unbounded) Add(partition int32, e Entry) {
	e = u.Rules.dated(e)
	if _, invalid := u.Rules.implausible(e); invalid {
		return
	}
	u.streamTime[partition] = max(u.streamTime[partition], e.Event.OccurredAt)
	set := u.ids[e.Event.DeliveryID]
	if set == nil {
		set = &eventSet{partition: partition}
		u.ids[e.Event.DeliveryID] = set
	}
	if !slices.ContainsFunc(set.all, func(known model.Event) bool { return u.Rules.compare(&known, e.Event) == 0 }) {
		set.all, set.events = append(set.all, *e.Event), nil
	}
}

// Retract takes an event back, as reread does. Stream time stays.
func (u *Unbounded) Retract(e *model.Event) {
	set := u.ids[e.DeliveryID]
	if set == nil {
		return
	}
	set.all, set.events = slices.DeleteFunc(slices.Clone(set.all), func(known model.Event) bool { return known.Hash == e.Hash }), nil
	if len(set.all) == 0 {
		delete(u.ids, e.DeliveryID)
	}
}

// EventTime returns the greatest stream time of all partitions, or model.None.
func (u *Unbounded) EventTime() int64 {
	newest := int64(model.None)
	for _, at := range u.streamTime {
		newest = max(newest, at)
	}
	return newest
}

// Events returns the distinct events of an ID, those of earlier deliveries included. They must not be
// changed.
func (u *Unbounded) Events(id string) []model.Event {
	if set := u.ids[id]; set != nil {
		return u.counted(set)
	}
	return nil
}

// Delivery returns the current delivery of an ID, or false if the ID has no event or was removed.
func (u *Unbounded) Delivery(id string) (model.Delivery, bool) {
	set := u.ids[id]
	if set == nil || u.Rules.removed(u.counted(set)) {
		return model.Delivery{}, false
	}
	return u.Rules.deliveryAmong(u.counted(set), set.all, u.streamTime[set.partition]), true
}

// Deliveries returns the current delivery of every ID.
func (u *Unbounded) Deliveries() map[string]model.Delivery {
	deliveries := make(map[string]model.Delivery, len(u.ids))
	for id := range u.ids {
		if d, counted := u.Delivery(id); counted {
			deliveries[id] = d
		}
	}
	return deliveries
}

// Reported is a closed delivery, as a report from the summaries shows it.
type Reported struct {
	model.Delivery
	OpenedAt, LastAt int64 // the times of its first and its last event
}

// Report returns all closed deliveries of an ID, the oldest first.
func (u *Unbounded) Report(id string) (closed []Reported) {
	set := u.ids[id]
	if set == nil {
		return nil
	}
	all := u.counted(set)
	var ends []int64
	for _, start := range u.Rules.Starts(all) {
		ends = append(ends, u.Rules.orderTime(&start))
	}
	for _, end := range append(ends, math.MaxInt64) {
		beforeEnd := func(events []model.Event) []model.Event {
			return slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return u.Rules.orderTime(&e) >= end })
		}
		events := beforeEnd(all)
		streamTime := int64(model.None) // only the current delivery can be abandoned
		if end == math.MaxInt64 {
			streamTime = u.streamTime[set.partition]
		}
		if len(events) == 0 || u.Rules.removed(events) {
			continue
		}
		if d := u.Rules.deliveryAmong(events, beforeEnd(set.all), streamTime); d.Closed {
			own := u.Rules.from(u.Rules.start(events), beforeEnd(set.all))
			events = u.Rules.current(events)
			d.Attributes = u.Rules.attributes(events, own)
			d.Arrival = u.Rules.arrival(events)
			closed = append(closed, Reported{d, openedAt(&d, events), lastEventTime(events)})
		}
	}
	return closed
}

// openedAt returns the first time of a closed delivery. If a correction has stated the closing, the outcome began then.
func openedAt(d *model.Delivery, events []model.Event) int64 {
	stated := slices.ContainsFunc(events, func(e model.Event) bool {
		return e.Status == d.Status && e.Correction.Recorded() && e.Correction.ClosedAt.UnixNano() == d.ClosedAt
	})
	first := d.ClosedAt
	for _, e := range events {
		if e.Status != d.Status || !stated {
			first = min(first, e.OccurredAt)
		}
	}
	return first
}

// Counts returns the live deliveries of a scope, and those that have closed within the window, by
// status name. The result has all statuses.
func (u *Unbounded) Counts(scope string) (live, closed map[string]int) {
	return u.Rules.count(u.Deliveries(), scope, u.Rules.ClosedSince(u.EventTime()))
}

// Scopes returns the scopes of all current deliveries, sorted.
func (u *Unbounded) Scopes() []string { return u.Rules.scopesOf(u.Deliveries()) }

// Summary is the part of a delivery summary that does not depend on when its events arrive.
type Summary struct {
	Outcome  string // a terminal status or model.ReopenedName; "" stands for no summary
	ClosedAt int64  // unless the outcome is model.ReopenedName
}

// LastSummary returns the last summary of an ID whose current delivery is closed, or false if it is live.
func (u *Unbounded) LastSummary(id string) (Summary, bool) {
	d, _ := u.Delivery(id)
	if !d.Closed {
		return Summary{}, false
	}
	return Summary{Outcome: u.Rules.Lifecycle.Name(d.Status), ClosedAt: d.ClosedAt}, true
}

// AllowsLastSummary reports whether s may be the last summary of an ID. A closed delivery has exactly
// one such summary. For a live one it depends on the order of arrival, but must not say that this
// delivery is closed: there is none, it is a retraction, or it belongs to an earlier delivery.
func (u *Unbounded) AllowsLastSummary(id string, s Summary) bool {
	if want, closed := u.LastSummary(id); closed {
		return s == want
	}
	if s.Outcome == "" || s.Outcome == model.ReopenedName {
		return true
	}
	start := u.Rules.start(u.Events(id))
	if s.Outcome == u.Rules.Lifecycle.Name(u.Rules.Lifecycle.Abandoned()) {
		return s.ClosedAt-int64(u.Rules.AbandonAfter) < start
	}
	return s.ClosedAt < start
}
