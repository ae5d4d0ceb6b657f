package processorstest

import (
	"slices"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// ModelCoverage selects the records of an arbitrary input for which a [referencemodel.Model] gives every result
// and row exactly. The zero value is ready to use.
type ModelCoverage struct {
	admitted map[string][]model.Event
}

// Admit reports whether e may be the next record of m.
func (c *ModelCoverage) Admit(m *referencemodel.Model, entry referencemodel.Entry) bool {
	e := entry.Event
	if e == nil {
		return true
	}
	if c.admitted == nil {
		c.admitted = map[string][]model.Event{}
	}
	if promotes(&m.Rules, c.admitted[e.DeliveryID], e) || slices.ContainsFunc(c.admitted[e.DeliveryID], func(other model.Event) bool {
		return disagree(&m.Rules, &other, e) || disagree(&m.Rules, e, &other) || other.OccurredAt == e.OccurredAt && other.Status == e.Status && other != *e
	}) {
		return false
	}
	if ExemptRowValues(m.Rules, pointersTo(withEvent(c.admitted[e.DeliveryID], e)))[e.DeliveryID] {
		return false
	}
	c.admitted[e.DeliveryID] = append(c.admitted[e.DeliveryID], *e)
	return true
}

// ExemptRowValues returns the IDs to which an exemption for [RowValues] applies in any of some orders of arrival.
func ExemptRowValues(rules referencemodel.Rules, orders ...[]*model.Event) map[string]bool {
	rules.Dimensions = nil
	for d := range model.NumDimensions {
		rules.Dimensions = append(rules.Dimensions, d)
	}
	exempt := map[string]bool{}
	if !mayOverrule(&rules, slices.Concat(orders...)) { // only overruled events have an exemption, and the model is slow
		return exempt
	}
	exemptions := Exemptions()
	for _, events := range orders {
		ids := map[string]*AppliedEvents{}
		for _, e := range events {
			if ids[e.DeliveryID] == nil {
				ids[e.DeliveryID] = NewAppliedEvents(&rules)
			}
			if ids[e.DeliveryID].Add(NextEvent{Event: numbered(&rules, *e), StreamTime: model.None}, RowValues, exemptions) != nil {
				exempt[e.DeliveryID] = true
			}
		}
	}
	return exempt
}

// mayOverrule reports whether a closing can overrule one of the events.
func mayOverrule(rules *referencemodel.Rules, events []*model.Event) bool {
	hasUnlisted := slices.ContainsFunc(events, func(e *model.Event) bool { return e.Status == model.Unknown })
	return hasUnlisted || rules.Lifecycle.LongestProtection() > 0 || rules.Lifecycle.HasFinal()
}

// numbered gives e a sequence, without which the reference model may reject it. A row orders such an event before all others.
func numbered(rules *referencemodel.Rules, e model.Event) *model.Event {
	if !rules.BySequence {
		return &e
	}
	if e.Sequenced {
		e.Sequence++
	} else {
		e.Sequence, e.Sequenced = 0, true
	}
	return &e
}

func pointersTo(events []model.Event) (all []*model.Event) {
	for i := range events {
		all = append(all, &events[i])
	}
	return all
}

// EventsOf returns the events among some entries.
func EventsOf(entries []referencemodel.Entry) (events []*model.Event) {
	for _, entry := range entries {
		if entry.Event != nil {
			events = append(events, entry.Event)
		}
	}
	return events
}

// Unambiguous returns the events that a history orders as the events themselves are ordered.
func Unambiguous(rules referencemodel.Rules, events []*model.Event) []*model.Event {
	reference, coverage := referencemodel.New(rules), ModelCoverage{}
	return slices.DeleteFunc(events, func(e *model.Event) bool { return !coverage.Admit(reference, referencemodel.Entry{Event: e}) })
}

// disagree reports whether the sequences put a before b, but the event times or the order times after it.
func disagree(r *referencemodel.Rules, a, b *model.Event) bool {
	orderTime := func(e *model.Event) int64 {
		if r.Lifecycle.Terminal(e.Status) {
			return e.OccurredAt + int64(r.TerminalSkew)
		}
		return e.OccurredAt
	}
	before := a.Sequence < b.Sequence || !a.Sequenced && b.Sequenced
	return r.BySequence && before && (a.OccurredAt > b.OccurredAt || orderTime(a) > orderTime(b))
}

// promotes reports whether e starts a delivery among events that a final status has outranked. A row has
// kept neither their event IDs nor their raw statuses.
func promotes(r *referencemodel.Rules, known []model.Event, e *model.Event) bool {
	starts := r.Starts(append(slices.Clip(known), *e))
	if len(starts) == 0 || slices.Equal(starts, r.Starts(known)) {
		return false
	}
	return slices.ContainsFunc(known, func(o model.Event) bool { return r.Lifecycle.Final(o.Status) }) &&
		slices.ContainsFunc(known, func(o model.Event) bool { return o.OccurredAt >= starts[len(starts)-1].OccurredAt })
}
