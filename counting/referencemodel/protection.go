package referencemodel

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// author says who has written an event, as far as a protection depends on that.
type author uint8

const (
	byProducer   author = iota
	byCorrection        // sets a status
	byRemoval           // a removal, or the delete of a database row
)

func authorOf(e *model.Event) author {
	switch c := e.Correction; {
	case c != nil && (c.Kind == model.CorrectionRemove || c.DeletedRow != ""):
		return byRemoval
	case c.Recorded():
		return byCorrection
	}
	return byProducer
}

// overruled reports whether e sets no status, given the events of its delivery.
func (r *Rules) overruled(events []key, e *key) bool {
	return r.protected(events, e) || r.onlyFollowsOutcome(events, e)
}

// onlySupplies reports whether e replaces no value of its delivery.
func (r *Rules) onlySupplies(events []key, e *key) bool {
	isEarlierFinal := func(other key) bool {
		return r.final(other.status) && r.compareOccurrence(&other, e) < 0
	}
	return r.overruled(events, e) || e.author == byProducer && !r.final(e.status) && slices.ContainsFunc(events, isEarlierFinal)
}

func (k *key) isUnlisted() bool { return k.status == model.Unknown && k.author == byProducer }

func (r *Rules) isOutcome(e *key) bool {
	return r.Lifecycle.Terminal(e.status) && !e.removal
}

// onlyFollowsOutcome reports whether e is unlisted, the last listed status before it is an outcome, and the next one is no other.
func (r *Rules) onlyFollowsOutcome(events []key, e *key) bool {
	if !e.isUnlisted() {
		return false
	}
	var last, next *key
	for i := range events {
		switch other := &events[i]; {
		case other.isUnlisted() || r.protected(events, other):
		case r.compareOccurrence(other, e) < 0:
			if last == nil || r.compareOccurrence(other, last) > 0 {
				last = other
			}
		case next == nil || r.compareOccurrence(other, next) < 0:
			next = other
		}
	}
	return last != nil && r.isOutcome(last) && (next == nil || next.status == last.status)
}

// protected reports whether e is a live event within the protection of an outcome among the events of its delivery.
func (r *Rules) protected(events []key, e *key) bool {
	if r.Lifecycle.LongestProtection() == 0 || r.Lifecycle.Terminal(e.status) || e.author != byProducer {
		return false
	}
	inTime := func(a, b key) int {
		return cmp.Or(cmp.Compare(r.skewed(a.at, a.status), r.skewed(b.at, b.status)), r.compareOccurrence(&a, &b))
	}
	deciding := make([]key, 0, 4) // to sort all events for each of them would take most of the properties' time
	for i := range events {
		other := &events[i]
		mayDecide := r.Lifecycle.Protection(other.status) > 0 || other.author == byCorrection
		if mayDecide && other.author != byRemoval && inTime(*other, *e) < 0 {
			deciding = append(deciding, *other)
		}
	}
	slices.SortFunc(deciding, inTime)
	until := int64(model.None)
	for _, earlier := range deciding {
		switch period := r.Lifecycle.Protection(earlier.status); {
		case period > 0:
			until = max(until, earlier.at+int64(period))
		case !r.Lifecycle.Terminal(earlier.status):
			until = model.None
		}
	}
	return e.at <= until
}

// effective returns the events of a delivery that are not overruled.
func (r *Rules) effective(events []key) []key {
	return slices.DeleteFunc(slices.Clone(events), func(e key) bool { return r.overruled(events, &e) })
}

// suppliesFirst reports whether the value of the overruled event a counts, and not that of the overruled event b.
// Of the events with one time and status, the newest stands for all.
func (r *Rules) suppliesFirst(a, b *key) bool {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.status, b.status), r.compareKeys(b, a)) < 0
}

// Replaces reports whether the values of e take precedence over those of other, which belongs to the same delivery. events
// are those of their ID.
func (r *Rules) Replaces(events []model.Event, e, other *model.Event) bool {
	keys := keysOf(events)
	for _, start := range r.Starts(events) {
		follows := r.orderTime(e) >= r.orderTime(&start)
		keys = slices.DeleteFunc(keys, func(k key) bool { return r.skewed(k.at, k.status) >= r.orderTime(&start) != follows })
	}
	if r.onlySupplies(keys, new(keyOf(e))) {
		return false
	}
	return r.onlySupplies(keys, new(keyOf(other))) || r.compare(e, other) > 0
}
