package referencemodel

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// The functions in this file derive a delivery from the set of events of its ID. Neither the order of
// the events nor repetitions affect their results.

// firstStatus is the first status that a lifecycle defines. Only UNKNOWN ranks below it.
const firstStatus model.Status = 1

// Starts returns the events that start another delivery after the ID was closed, oldest first. All
// events must have the same delivery ID.
func (r *Rules) Starts(events []model.Event) []model.Event {
	sorted := r.byOrderTime(events)
	var starts []model.Event
	for _, i := range r.startsAmong(keysOf(sorted)) {
		starts = append(starts, sorted[i])
	}
	return starts
}

// startsAmong returns the indexes of those among some sorted keys that start another delivery.
func (r *Rules) startsAmong(keys []key) (starts []int) {
	var closing *key
	first := 0
	for i := range keys {
		e := &keys[i]
		if r.startsAfter(closing, keys[i:]) {
			starts, first, closing = append(starts, i), i, nil
		}
		if r.keepsClosing(closing, keys[i:]) || r.protected(keys[first:], e) {
			continue
		}
		if !r.precedesClosing(e, closing, keys[first:i]) {
			closing = r.closingAfter(closing, e)
		}
		if r.successor(keys[first:i], e) >= 0 {
			closing = r.closingOf(r.effective(keys[first : i+1]))
		}
	}
	return starts
}

// byOrderTime returns a copy of events, sorted by order time and rank.
func (r *Rules) byOrderTime(events []model.Event) []model.Event {
	sorted := slices.Clone(events)
	slices.SortFunc(sorted, func(a, b model.Event) int {
		if c := cmp.Or(cmp.Compare(r.orderTime(&a), r.orderTime(&b)), cmp.Compare(a.Status, b.Status)); c != 0 {
			return c
		}
		return r.compare(&a, &b)
	})
	return sorted
}

func keysOf(events []model.Event) []key {
	keys := make([]key, len(events))
	for i := range events {
		keys[i] = keyOf(&events[i])
	}
	return keys
}

// startsDelivery repeats the rule of production, so it would repeat a mistake too. TestReusedIDsGiveTheDeliveriesThatTheyWereBuiltFrom
// checks both without any such rule.
func (r *Rules) startsDelivery(outcome model.Status, closedAt int64, status model.Status, at int64) bool {
	continues := r.Lifecycle.FailedAttempt(outcome) || r.Lifecycle.Protection(outcome) > 0
	onlyTheFirst := r.final(outcome) || continues && status != model.Unknown
	return status != outcome && at > closedAt+int64(r.Lateness) && (!onlyTheFirst || status == firstStatus)
}

// nextListed returns the first of some events that is not unlisted, or nil.
func nextListed(events []key) *key {
	if i := slices.IndexFunc(events, func(e key) bool { return !e.isUnlisted() }); i >= 0 {
		return &events[i]
	}
	return nil
}

// startsAfter reports whether the first of the events after a closing, which may be nil, starts a new delivery. After an outcome
// that is not final, the new delivery of the next listed status dates from an unlisted one that is late enough itself.
func (r *Rules) startsAfter(closing *key, following []key) bool {
	if closing == nil {
		return false
	}
	e, next := &following[0], nextListed(following)
	if e.isUnlisted() && r.isOutcome(closing) {
		return next != nil && !r.final(closing.status) && r.startsDelivery(closing.status, closing.at, next.status, e.at)
	}
	isNextAttempt := r.Lifecycle.FailedAttempt(closing.status) && next != nil && next.status != firstStatus
	return r.startsDelivery(closing.status, closing.at, e.status, e.at) && !(e.isUnlisted() && isNextAttempt)
}

// keepsClosing reports whether the first of the events after a closing, which may be nil, is an unlisted status that does not
// reopen the delivery. It never keeps the first status from starting a new one.
func (r *Rules) keepsClosing(closing *key, following []key) bool {
	if closing == nil || !r.isOutcome(closing) || !following[0].isUnlisted() {
		return false
	}
	next := nextListed(following)
	return next == nil || next.status == closing.status || next.status == firstStatus && next.at > closing.at+int64(r.Lateness)
}

func (r *Rules) final(s model.Status) bool { return r.Lifecycle.Final(s) }

// start returns the order time at which the current delivery starts, or model.None if it is the first.
func (r *Rules) start(events []model.Event) int64 {
	starts := r.Starts(events)
	if len(starts) == 0 {
		return model.None
	}
	return r.orderTime(&starts[len(starts)-1])
}

// current returns the events of the latest delivery.
func (r *Rules) current(events []model.Event) []model.Event { return r.from(r.start(events), events) }

// from returns the events from an order time on.
func (r *Rules) from(start int64, events []model.Event) []model.Event {
	if start == model.None {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return r.orderTime(&e) < start })
}

// latest returns the event that sets the status, among those of one delivery.
func (r *Rules) latest(events []model.Event) *model.Event {
	keys := keysOf(events)
	return r.newest(events, func(e *model.Event) bool { return !r.overruled(keys, new(keyOf(e))) })
}

// carrier returns the event from which a delivery has a dimension, or nil. That is the newest event with the dimension
// that is not overruled, or else the first overruled one.
func (r *Rules) carrier(events []model.Event, a model.Dimension) *model.Event {
	keys := keysOf(events)
	if e := r.newest(events, func(e *model.Event) bool { return e.Dimensions[a] != "" && !r.onlySupplies(keys, new(keyOf(e))) }); e != nil {
		return e
	}
	var first *model.Event
	for i := range events {
		if e := &events[i]; e.Dimensions[a] != "" && (first == nil || r.suppliesFirst(&keys[i], new(keyOf(first)))) {
			first = e
		}
	}
	return first
}

// values returns the dimensions and the order ID of the current delivery. A return without the first status takes those that
// it lacks from the previous delivery.
func (r *Rules) values(events []model.Event) (values dimensionValues) {
	start := r.start(events)
	own := r.from(start, events)
	if start != model.None && r.inherits(keysOf(own)) {
		values = r.values(slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return r.orderTime(&e) >= start }))
	}
	for a := range model.NumDimensions {
		if e := r.carrier(own, a); e != nil {
			values[a] = e.Dimensions[a]
		}
	}
	return values
}

func (r *Rules) inherits(delivery []key) bool {
	return slices.ContainsFunc(delivery, func(e key) bool { return r.Lifecycle.Return(e.status) }) &&
		!slices.ContainsFunc(delivery, func(e key) bool { return e.status == firstStatus })
}

// newest returns the greatest event that satisfies ok, or nil.
func (r *Rules) newest(events []model.Event, ok func(*model.Event) bool) *model.Event {
	var newest *model.Event
	for i := range events {
		if e := &events[i]; ok(e) && (newest == nil || r.compare(e, newest) > 0) {
			newest = e
		}
	}
	return newest
}

// delivery computes the state of the current delivery at a stream time. For an abandoned one, Since is
// the time of the abandonment, and the event time is that of its newest event.
func (r *Rules) delivery(events []model.Event, streamTime int64) model.Delivery {
	return r.deliveryAmong(events, events, streamTime)
}

// deliveryAmong is delivery for those of all events that do not yield. The others still have their promises and starts.
func (r *Rules) deliveryAmong(events, all []model.Event, streamTime int64) model.Delivery {
	start, values := r.start(events), r.values(events)
	events, all = r.from(start, events), r.from(start, all)
	newest := r.latest(events)
	d := model.Delivery{
		ID: newest.DeliveryID, Status: newest.Status, RawStatus: newest.RawStatus, OccurredAt: newest.OccurredAt,
		Since: r.since(newest, events), ClosedAt: model.None, Timeline: timeline(events), ScheduleTimes: r.schedule(all),
	}
	d.Dimensions = values
	switch end := max(lastEventTime(events), d.StartsAt) + int64(r.AbandonAfter); {
	case r.Lifecycle.Terminal(newest.Status):
		d.Since = r.statedClosing(events, newest.Status, d.Since)
		d.Closed, d.ClosedAt = true, d.Since
	case r.AbandonAfter > 0 && end < streamTime:
		d.Status = r.Lifecycle.Abandoned()
		d.Closed, d.ClosedAt, d.Since = true, end, end
	}
	return d
}

// statedClosing returns the closing time of a delivery that has had a terminal status since a time. The latest
// correction within that stay may state another one.
func (r *Rules) statedClosing(events []model.Event, status model.Status, since int64) int64 {
	e := r.newest(events, func(e *model.Event) bool {
		return e.Status == status && e.OccurredAt >= since && e.Correction.Recorded()
	})
	if e == nil || e.Correction.ClosedAt.IsZero() {
		return since
	}
	return e.Correction.ClosedAt.UnixNano()
}

// since is the time from which the delivery has been in its status without interruption: that
// of the earliest event of this status which no competing event follows, unless a correction has stated it since.
func (r *Rules) since(newest *model.Event, events []model.Event) int64 {
	start := r.uninterruptedFrom(newest, events)
	corrected := r.newest(events, func(e *model.Event) bool {
		return e.Status == newest.Status && e.OccurredAt >= start && e.Correction.Recorded()
	})
	if corrected != nil && !corrected.Correction.Since.IsZero() && !r.Lifecycle.Terminal(newest.Status) {
		return corrected.Correction.Since.UnixNano()
	}
	return start
}

// uninterruptedFrom returns the time of the earliest event with the status of newest that no competing event follows.
func (r *Rules) uninterruptedFrom(newest *model.Event, events []model.Event) int64 {
	undone := func(e model.Event) bool {
		return e.Status != newest.Status && e.Correction.Recorded() && r.Lifecycle.Terminal(e.Status)
	}
	all := keysOf(events)
	noInterruption := func(e model.Event) bool { // an undone closing has still overruled the scans after it
		return undone(e) || r.Lifecycle.Terminal(newest.Status) && r.overruled(all, new(keyOf(&e)))
	}
	return r.stayStart(new(keyOf(newest)), keysOf(slices.DeleteFunc(r.byOrderTime(events), noInterruption)))
}

func lastEventTime(events []model.Event) int64 {
	last := int64(model.None)
	for i := range events {
		last = max(last, events[i].OccurredAt)
	}
	return last
}

func (r *Rules) lastOrderTime(events []model.Event) int64 {
	last := int64(model.None)
	for i := range events {
		last = max(last, r.orderTime(&events[i]))
	}
	return last
}

func timeline(events []model.Event) (times []model.StatusTimes) {
	for i := range events {
		times = withTime(times, events[i].Status, events[i].OccurredAt)
	}
	return times
}

// withTime adds an event time to a timeline that is sorted by status.
func withTime(times []model.StatusTimes, status model.Status, at int64) []model.StatusTimes {
	i, found := slices.BinarySearchFunc(times, status, func(t model.StatusTimes, s model.Status) int { return cmp.Compare(t.Status, s) })
	if !found {
		return slices.Insert(times, i, model.StatusTimes{Status: status, First: at, Last: at})
	}
	times[i].First, times[i].Last = min(times[i].First, at), max(times[i].Last, at)
	return times
}

// count counts the deliveries of a scope by status name: the live ones, and those that have closed at
// or after since. The result has all statuses.
func (r *Rules) count(deliveries map[string]model.Delivery, scope string, since int64) (live, closed map[string]int) {
	live, closed = named(r.Lifecycle, nil)
	for _, d := range deliveries {
		switch name := r.Lifecycle.Name(d.Status); {
		case !slices.Contains(r.scopes(d.Dimensions), scope):
		case !d.Closed:
			live[name]++
		case d.ClosedAt >= since:
			closed[name]++
		}
	}
	return live, closed
}

// scopesOf returns the scopes of deliveries, sorted.
func (r *Rules) scopesOf(deliveries map[string]model.Delivery) []string {
	scopes := []string{""}
	for _, d := range deliveries {
		scopes = append(scopes, r.scopes(d.Dimensions)...)
	}
	slices.Sort(scopes)
	return slices.Compact(scopes)
}
