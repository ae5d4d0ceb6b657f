package processors_test

import (
	"slices"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// limit is a case in which the manual does not promise the result of the unbounded model.
type limit struct {
	name    string
	applies func(a *arrivals, e *model.Event) bool // to the next event of an ID
}

// limits are all that these tests exclude, except that the generator stays below 16 repeats of a status and 64 event
// times of an ID, which is what a row keeps. The first is in docs/how-it-works/counting.md#endings, and the others are
// in docs/reference/limits.md#order-of-events.
var limits = []limit{
	{"older than the endings", (*arrivals).outlastsEndings},
	{"tie of attributes", (*arrivals).tiesAboutAttribute},
	{"event within a tie", (*arrivals).splitsTie},
	{"dropped sequence and a wrong clock", (*arrivals).contradictsDroppedSequence},
	{"dropped sequence and a correction", (*arrivals).correctsDroppedTie},
	{"delete and a wrong clock", (*arrivals).contradictsDelete},
	{"forgotten delivery of a reused ID", (*arrivals).needsForgottenDelivery},
}

// covered returns the scenario without the events to which a limit applies, and the names of those limits.
func (sc scenario) covered() (_ scenario, applied map[string]bool) {
	rules := versionOf(sc.settings)
	ids, steps, streamTime := map[string]*arrivals{}, sc.steps, int64(model.None)
	sc.steps, applied = nil, map[string]bool{}
	for _, st := range steps {
		e := st.event
		if ids[e.DeliveryID] == nil {
			ids[e.DeliveryID] = &arrivals{rules: &rules}
		}
		a := ids[e.DeliveryID]
		a.streamTime = max(streamTime, e.OccurredAt)
		i := slices.IndexFunc(limits, func(l limit) bool { return l.applies(a, e) })
		if i >= 0 {
			applied[limits[i].name] = true
			continue
		}
		a.add(e)
		sc.steps, streamTime = append(sc.steps, st), a.streamTime
	}
	return sc, applied
}

// arrivals are the events of one ID.
type arrivals struct {
	rules      *referencemodel.Rules
	streamTime int64 // with the next event
	known      []model.Event
	kept       []model.Event   // without those that a replaced ending may have lost
	keptLast   []model.Event   // those of the latest delivery
	keptOnce   [][]model.Event // earlier values of kept with the later events, in case no ending was replaced since
	dropped    []model.Event   // those whose sequences a row may have dropped
}

func (a *arrivals) add(e *model.Event) {
	kept := a.remembered()
	if len(kept) == len(a.kept) && slices.Contains(kept, *e) {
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
func (a *arrivals) hasHistory(events []model.Event) bool {
	return anyPair(events, func(e, other *model.Event) bool {
		followsClosing := a.rules.Lifecycle.Terminal(other.Status) && e.Status != other.Status && e.OccurredAt > other.OccurredAt
		return e.Correction != nil || followsClosing || a.rules.BySequence && clockIsWrong(e, other)
	})
}

// lastDelivery returns the events from the start of the latest delivery.
func (a *arrivals) lastDelivery(events []model.Event) []model.Event {
	starts := a.rules.Starts(modelOf(a.rules, events).Events(events[0].DeliveryID)) // an event that yields starts none
	if len(starts) == 0 {
		return events
	}
	start := starts[len(starts)-1].OccurredAt
	return slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return e.OccurredAt < start })
}

// remembered returns the events that the row and the ending are sure to reflect. The ending of a reused ID replaces that
// of its earlier deliveries.
func (a *arrivals) remembered() []model.Event {
	if len(a.keptLast) == len(a.kept) {
		return a.kept
	}
	d := deliveryOf(a.rules, a.kept)
	if d.Closed && d.ClosedAt+int64(a.rules.Lateness) < a.streamTime {
		return a.keptLast
	}
	return a.kept
}

func (a *arrivals) outlastsEndings(e *model.Event) bool {
	return slices.ContainsFunc(withEvent(a.known, e), func(o model.Event) bool {
		return o.OccurredAt <= a.streamTime-int64(a.rules.RememberEndings)
	})
}

// Histories and endings have no event ID or hash to order events that differ only in their attributes.
func (a *arrivals) tiesAboutAttribute(e *model.Event) bool {
	return slices.ContainsFunc(a.known, func(o model.Event) bool {
		return o.OccurredAt == e.OccurredAt && o.Status == e.Status && o.Sequence == e.Sequence && disagreeAboutAttribute(&o, e)
	})
}

// splitsTie reports whether a sequence puts an event between two events with one time and status, and the first two of
// those three disagree about an attribute. Events with one time and status are stored as one, so no event can be
// ordered between them.
func (a *arrivals) splitsTie(e *model.Event) bool {
	events := withEvent(a.known, e)
	follows := func(later, earlier *model.Event) bool {
		return later.Sequence > earlier.Sequence && (a.rules.BySequence || later.OccurredAt == earlier.OccurredAt)
	}
	ties := func(a, b *model.Event) bool { return a.OccurredAt == b.OccurredAt && a.Status == b.Status }
	return anyPair(events, func(first, between *model.Event) bool {
		returns := func(last model.Event) bool { return ties(&last, first) && follows(&last, between) }
		leaves := follows(between, first) && !ties(between, first)
		return leaves && disagreeAboutAttribute(first, between) && slices.ContainsFunc(events, returns)
	})
}

// contradictsDroppedSequence reports whether e is delayed, and its time contradicts a sequence that the row has dropped.
// The same holds for the events of an earlier delivery that e joins to the row. An event that is not delayed follows
// all known events, so their sequences are not needed.
func (a *arrivals) contradictsDroppedSequence(e *model.Event) bool {
	delayed := slices.ContainsFunc(a.known, func(o model.Event) bool { return o.Sequence > e.Sequence })
	if !a.rules.BySequence || !delayed || slices.Contains(a.known, *e) {
		return false
	}
	contradicts := func(added model.Event) bool {
		return slices.ContainsFunc(a.dropped, func(o model.Event) bool { return clockIsWrong(&added, &o) || clockIsWrong(&o, &added) })
	}
	before := a.lastDelivery(a.known)
	joinsAndContradicts := func(o model.Event) bool { return !slices.Contains(before, o) && contradicts(o) }
	return contradicts(*e) || slices.ContainsFunc(a.lastDelivery(withEvent(a.known, e)), joinsAndContradicts)
}

// correctsDroppedTie reports whether the effect of a correction depends on a dropped sequence, which orders two events
// of one time against their ranks.
func (a *arrivals) correctsDroppedTie(e *model.Event) bool {
	all := withEvent(a.known, e)
	if !slices.ContainsFunc(all, func(o model.Event) bool { return o.Correction != nil }) {
		return false
	}
	return anyPair(all, func(first, second *model.Event) bool {
		againstRank := first.OccurredAt == second.OccurredAt && first.Sequence < second.Sequence && first.Status > second.Status
		if !againstRank || !slices.Contains(a.dropped, *second) {
			return false
		}
		byRank := slices.Clone(all)
		byRank[slices.Index(all, *first)].Sequence = second.Sequence
		byRank[slices.Index(all, *second)].Sequence = first.Sequence
		want, got := deliveryOf(a.rules, all), deliveryOf(a.rules, byRank)
		return want.Status != got.Status || want.ClosedAt != got.ClosedAt
	})
}

// contradictsDelete reports whether e arrives after a delete that follows e by its sequence, but has an earlier time.
func (a *arrivals) contradictsDelete(e *model.Event) bool {
	return a.rules.BySequence && !slices.Contains(a.known, *e) && slices.ContainsFunc(a.known, func(o model.Event) bool {
		return o.Correction.FromStream() && clockIsWrong(e, &o)
	})
}

// needsForgottenDelivery reports whether e has another effect without the earlier deliveries of its ID.
func (a *arrivals) needsForgottenDelivery(e *model.Event) bool {
	all := withEvent(a.known, e)
	differs := func(kept []model.Event) bool { return a.countsDiffer(all, withEvent(kept, e)) }
	remembered := a.remembered()
	evictsNow := len(remembered) < len(a.kept)
	return differs(remembered) || evictsNow && differs(a.kept) || slices.ContainsFunc(a.keptOnce, differs)
}

// countsDiffer reports whether a part of the events of an ID gives other counts than all of them.
func (a *arrivals) countsDiffer(all, kept []model.Event) bool {
	if len(kept) == len(all) {
		return false
	}
	want, got := deliveryOf(a.rules, all), deliveryOf(a.rules, kept)
	if want.Status != got.Status || want.ClosedAt != got.ClosedAt || want.ScheduleTimes != got.ScheduleTimes {
		return true
	}
	visible := !want.Closed || want.ClosedAt >= a.rules.ClosedSince(a.streamTime)
	return visible && a.rules.Counted(want).Attributes != a.rules.Counted(got).Attributes
}

// clockIsWrong reports whether a precedes b by its sequence, but has the later time.
func clockIsWrong(a, b *model.Event) bool {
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

// disagreeAboutAttribute reports whether two events have different values of one attribute. An absent value is no value.
func disagreeAboutAttribute(a, b *model.Event) bool {
	for i, value := range &a.Attributes {
		if other := b.Attributes[i]; value != "" && other != "" && value != other {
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
	d, _ := modelOf(rules, events).Delivery(events[0].DeliveryID)
	return d
}
