package processorstest

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// Arrivals are the events of one ID so far, with what the table may have forgotten of them by the manual.
type Arrivals struct {
	rules      *referencemodel.Rules
	streamTime int64 // with the next event
	rereading  bool  // the next event comes in a replacement, together with all others

	known        []model.Event
	kept         []model.Event           // without those that a replaced ending may have lost
	keptLast     []model.Event           // those of the latest delivery
	keptOnce     [][]model.Event         // earlier values of kept with the later events, in case no ending was replaced since
	dropped      []model.Event           // those whose sequences a row may have dropped
	replaced     []value                 // the values that a row may have dropped for later ones
	evictedUntil int64                   // the last event time of the latest delivery that may have been evicted
	evictedFrom  int64                   // the latest opening of a delivery that may have been evicted
	current      referencemodel.Reported // zero unless the current delivery is closed
	isEnding     bool                    // the current delivery may be evicted
}

// NewArrivals returns the arrivals of an ID without any event.
func NewArrivals(rules *referencemodel.Rules) *Arrivals {
	return &Arrivals{rules: rules, evictedUntil: model.None, evictedFrom: model.None}
}

// Arrival is an event that reaches a table.
type Arrival struct {
	Event      *model.Event
	StreamTime int64        // with the event
	Retracts   *model.Event // the wrong reading of the event, if the event comes in a replacement of reread
}

// Add adds the next event, unless an exemption for one of the aspects applies to it. It returns that exemption, or nil.
func (a *Arrivals) Add(next Arrival, aspects Aspects, exemptions []Exemption) *Exemption {
	with := *a
	with.streamTime, with.rereading = next.StreamTime, next.Retracts != nil
	was, closed := a.closed()
	if with.isEnding = closed && (a.isEnding || with.isDue(&was)); with.isEnding {
		with.evictedUntil = max(with.evictedUntil, was.LastAt)
		with.evictedFrom = max(with.evictedFrom, with.openingOf(with.known), with.openingOf(with.remembered()))
	}
	exemptionFor := func(e *model.Event) int {
		return slices.IndexFunc(exemptions, func(x Exemption) bool {
			return x.Aspects&aspects != 0 && x.ToArrival != nil && x.ToArrival(&with, e)
		})
	}
	if next.Retracts != nil && slices.Contains(a.known, *next.Retracts) {
		if i := exemptionFor(next.Retracts); i >= 0 {
			return &exemptions[i]
		}
		with.retract(next.Retracts)
	}
	if i := exemptionFor(next.Event); i >= 0 {
		return &exemptions[i]
	}
	with.add(next.Event)
	if with.isEnding { // it stays one while it absorbs the events
		is, closed := with.closed()
		with.isEnding = closed && with.sameClosing(&was, &is)
	}
	*a = with
	return nil
}

func (a *Arrivals) retract(e *model.Event) {
	without := func(events []model.Event) []model.Event {
		return slices.DeleteFunc(slices.Clone(events), func(other model.Event) bool { return other == *e })
	}
	a.known, a.kept, a.keptOnce = without(a.known), without(a.kept), slices.Clone(a.keptOnce)
	a.keptLast = a.lastDelivery(a.kept)
	for i := range a.keptOnce {
		a.keptOnce[i] = without(a.keptOnce[i])
	}
}

func (a *Arrivals) add(e *model.Event) {
	kept := a.remembered()
	if len(kept) == len(a.kept) && slices.Contains(kept, *e) && !a.rereading {
		return // most arrivals are duplicates, and the model is slow
	}
	if len(kept) < len(a.kept) && len(a.kept) < len(a.known) {
		a.keptOnce = append(a.keptOnce, a.kept)
	}
	for i := range a.keptOnce {
		a.keptOnce[i] = withEvent(a.keptOnce[i], e)
	}
	a.known, a.kept = withEvent(a.known, e), withEvent(kept, e)
	a.keptLast = a.lastDelivery(a.kept)
	a.noteReplacedValues()
	a.current = referencemodel.Reported{}
	if closed := a.report(a.known); deliveryOf(a.rules, a.known).Closed {
		a.current = closed[len(closed)-1]
	}
	current := a.keptLast
	if len(a.kept) < len(a.known) {
		current = a.lastDelivery(a.known)
	}
	if a.hasHistory(current) {
		return
	}
	for i := range current {
		follows := func(later model.Event) bool {
			return later.OccurredAt > current[i].OccurredAt || later.Sequence > current[i].Sequence
		}
		if slices.ContainsFunc(current, follows) {
			a.dropped = withEvent(a.dropped, &current[i])
		}
	}
}

// hasHistory reports whether the row of a delivery is sure to keep the sequences of further events.
func (a *Arrivals) hasHistory(events []model.Event) bool {
	return a.rules.BySequence || anyPair(events, func(e, other *model.Event) bool {
		followsClosing := a.rules.Lifecycle.Terminal(other.Status) && e.Status != other.Status && e.OccurredAt > other.OccurredAt
		return e.Correction != nil || followsClosing
	})
}

// lastDelivery returns the events from the start of the latest delivery.
func (a *Arrivals) lastDelivery(events []model.Event) []model.Event {
	starts := a.starts(events)
	if len(starts) == 0 {
		return events
	}
	start := starts[len(starts)-1].OccurredAt
	return slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return e.OccurredAt < start })
}

// remembered returns the events that the row and the ending are sure to reflect. The ending of a reused ID replaces that
// of its earlier deliveries.
func (a *Arrivals) remembered() []model.Event {
	if len(a.keptLast) == len(a.kept) {
		return a.kept
	}
	d := deliveryOf(a.rules, a.kept)
	if d.Closed && after(d.ClosedAt, a.keeps(d.Status)) < a.streamTime {
		return a.keptLast
	}
	return a.kept
}

// openingOf returns the first event time of the latest delivery, or model.None.
func (a *Arrivals) openingOf(events []model.Event) int64 {
	d := deliveryOf(a.rules, events)
	if len(d.Timeline) == 0 {
		return model.None
	}
	return firstTime(&d)
}

// starts returns the events that start another delivery. An event that yields starts none.
func (a *Arrivals) starts(events []model.Event) []model.Event {
	if len(events) == 0 {
		return nil
	}
	return a.rules.Starts(modelOf(a.rules, events).Events(events[0].DeliveryID))
}

// closed returns the current delivery if an event has closed it.
func (a *Arrivals) closed() (_ referencemodel.Reported, closed bool) {
	if !a.rules.Lifecycle.Terminal(a.current.Status) || a.current.Status == a.rules.Lifecycle.Abandoned() {
		return referencemodel.Reported{}, false
	}
	return a.current, true
}

// isDue reports whether stream time has passed the time at which a closed delivery is evicted.
func (a *Arrivals) isDue(d *referencemodel.Reported) bool {
	return after(d.LastAt, a.keeps(d.Status)) < a.streamTime
}

// keeps returns how long the row of a delivery with this outcome is sure to stay.
func (a *Arrivals) keeps(outcome model.Status) time.Duration {
	if !a.rules.Lifecycle.FailedAttempt(outcome) {
		return a.rules.Lateness
	}
	return max(a.rules.Lateness, min(cmp.Or(a.rules.AbandonAfter, a.rules.RememberEndings), a.rules.RememberEndings))
}

// sameClosing reports whether two deliveries have one outcome, and close at most the allowed lateness apart.
func (a *Arrivals) sameClosing(x, y *referencemodel.Reported) bool {
	return x.Status == y.Status && max(x.ClosedAt, y.ClosedAt) <= after(min(x.ClosedAt, y.ClosedAt), a.rules.Lateness)
}

// report returns the closed deliveries of one ID's events.
func (a *Arrivals) report(events []model.Event) []referencemodel.Reported {
	if len(events) == 0 {
		return nil
	}
	return modelOf(a.rules, events).Report(events[0].DeliveryID)
}

// reportNow is report at the current stream time, at which the latest delivery may be abandoned.
func (a *Arrivals) reportNow(events []model.Event) []referencemodel.Reported {
	if len(events) == 0 {
		return nil
	}
	clock := model.Event{OccurredAt: a.streamTime, Sequenced: true}
	return modelOf(a.rules, append(slices.Clip(events), clock)).Report(events[0].DeliveryID)
}

// sameReport reports whether two lists of closed deliveries agree in all that a [Report] compares.
func (a *Arrivals) sameReport(x, y []referencemodel.Reported) bool {
	return slices.EqualFunc(x, y, func(x, y referencemodel.Reported) bool { return LineOf(a.rules, x) == LineOf(a.rules, y) })
}

func (a *Arrivals) orderTime(e *model.Event) int64 {
	if a.rules.Lifecycle.Terminal(e.Status) {
		return after(e.OccurredAt, a.rules.TerminalSkew)
	}
	return e.OccurredAt
}

func after(at int64, d time.Duration) int64 { return at + int64(d) }

// ClockIsWrong reports whether a precedes b by its sequence, but has the later time.
func ClockIsWrong(a, b *model.Event) bool {
	return a.Sequence < b.Sequence && a.OccurredAt > b.OccurredAt
}

func anyPair(events []model.Event, matches func(a, b *model.Event) bool) bool {
	for i := range events {
		for j := range events {
			if matches(&events[i], &events[j]) {
				return true
			}
		}
	}
	return false
}

// disagreeAboutDimension reports whether two events have different values of one dimension. An absent value is no value.
func disagreeAboutDimension(a, b *model.Event) bool {
	for i, value := range &a.Dimensions {
		if other := b.Dimensions[i]; value != "" && other != "" && value != other {
			return true
		}
	}
	return false
}

func withEvent(events []model.Event, e *model.Event) []model.Event {
	if slices.Contains(events, *e) {
		return events
	}
	return append(slices.Clip(events), *e)
}

func modelOf(rules *referencemodel.Rules, events []model.Event) *referencemodel.Unbounded {
	reference := referencemodel.NewUnbounded(*rules)
	for i := range events {
		reference.Add(0, referencemodel.Entry{Timestamp: events[i].OccurredAt, Event: &events[i]})
	}
	return reference
}

// deliveryOf returns the current delivery of one ID's events.
func deliveryOf(rules *referencemodel.Rules, events []model.Event) model.Delivery {
	if len(events) == 0 {
		return model.Delivery{}
	}
	d, _ := modelOf(rules, events).Delivery(events[0].DeliveryID)
	return d
}
