package processorstest

import (
	"slices"
	"time"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// AppliedEvents are the events of one ID so far, with what a row may have dropped of them by the manual.
type AppliedEvents struct {
	rules      *referencemodel.Rules
	streamTime int64 // with the next event
	rereading  bool  // the next event comes in a replacement, together with all others

	known    []model.Event
	dropped  []model.Event // those whose sequences a row may have dropped
	replaced []value       // the values that a row may have dropped for later ones
}

// NewAppliedEvents returns the state of an ID that has had no event.
func NewAppliedEvents(rules *referencemodel.Rules) *AppliedEvents {
	return &AppliedEvents{rules: rules}
}

// NextEvent is an event that reaches a table.
type NextEvent struct {
	Event      *model.Event
	StreamTime int64        // with the event
	Retracts   *model.Event // the wrong reading of the event, if the event comes in a replacement of reread
}

// Add adds the next event, unless an exemption for one of the aspects applies to it. It returns that exemption, or nil.
func (a *AppliedEvents) Add(next NextEvent, aspects Aspects, exemptions []Exemption) *Exemption {
	with := *a
	with.streamTime, with.rereading = next.StreamTime, next.Retracts != nil
	exemptionFor := func(e *model.Event) int {
		return slices.IndexFunc(exemptions, func(x Exemption) bool {
			return x.Aspects&aspects != 0 && x.ToEvent != nil && x.ToEvent(&with, e)
		})
	}
	if next.Retracts != nil && slices.Contains(a.known, *next.Retracts) {
		if i := exemptionFor(next.Retracts); i >= 0 {
			return &exemptions[i]
		}
		with.known = slices.DeleteFunc(slices.Clone(a.known), func(e model.Event) bool { return e == *next.Retracts })
	}
	if i := exemptionFor(next.Event); i >= 0 {
		return &exemptions[i]
	}
	with.add(next.Event)
	*a = with
	return nil
}

func (a *AppliedEvents) add(e *model.Event) {
	isItsValue := func(v value) bool { return v.hash == e.Hash }
	if slices.Contains(a.known, *e) && !a.rereading {
		if slices.ContainsFunc(a.replaced, isItsValue) { // the duplicate brings them back, and they can replace others
			a.replaced = slices.DeleteFunc(slices.Clone(a.replaced), isItsValue)
			a.noteReplacedValues()
		}
		return // most events are duplicates, and the model is slow
	}
	a.known = withEvent(a.known, e)
	a.noteReplacedValues()
	current := a.lastDelivery(a.known)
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
func (a *AppliedEvents) hasHistory(events []model.Event) bool {
	return a.rules.BySequence || anyPair(events, func(e, other *model.Event) bool {
		followsClosing := a.rules.Lifecycle.Terminal(other.Status) && e.Status != other.Status && e.OccurredAt > other.OccurredAt
		return e.Correction != nil || followsClosing
	})
}

// lastDelivery returns the events from the start of the latest delivery.
func (a *AppliedEvents) lastDelivery(events []model.Event) []model.Event {
	starts := a.starts(events)
	if len(starts) == 0 {
		return events
	}
	start := starts[len(starts)-1].OccurredAt
	return slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return e.OccurredAt < start })
}

// starts returns the events that start another delivery. An event that yields starts none.
func (a *AppliedEvents) starts(events []model.Event) []model.Event {
	if len(events) == 0 {
		return nil
	}
	return a.rules.Starts(modelOf(a.rules, events).Events(events[0].DeliveryID))
}

// report returns the closed deliveries of one ID's events.
func (a *AppliedEvents) report(events []model.Event) []referencemodel.Reported {
	if len(events) == 0 {
		return nil
	}
	return modelOf(a.rules, events).Report(events[0].DeliveryID)
}

// sameReport reports whether two lists of closed deliveries agree in all that a [Report] compares.
func (a *AppliedEvents) sameReport(x, y []referencemodel.Reported) bool {
	return slices.EqualFunc(x, y, func(x, y referencemodel.Reported) bool { return LineOf(a.rules, x) == LineOf(a.rules, y) })
}

func (a *AppliedEvents) orderTime(e *model.Event) int64 {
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
