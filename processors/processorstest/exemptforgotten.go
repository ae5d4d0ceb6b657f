package processorstest

import (
	"cmp"
	"slices"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// The exemptions for what a table forgets, and for what the consumers' rule cannot express.

func (a *AppliedEvents) outlastsEndings(e *model.Event) bool {
	return slices.ContainsFunc(withEvent(a.known, e), func(o model.Event) bool {
		return o.OccurredAt <= a.streamTime-int64(a.rules.RememberEndings)
	})
}

func firstTime(d *model.Delivery) int64 {
	return slices.MinFunc(d.Timeline, func(a, b model.StatusTimes) int { return cmp.Compare(a.First, b.First) }).First
}

// opensTooSoon reports whether a delivery opens within the allowed lateness after the closing of the one before.
// The consumers' rule then takes the two for one.
func (a *AppliedEvents) opensTooSoon(e *model.Event) bool {
	all := withEvent(a.known, e)
	if len(a.starts(all)) == 0 {
		return false
	}
	closed := a.report(all)
	if d := deliveryOf(a.rules, all); !d.Closed && len(d.Timeline) > 0 {
		closed = append(closed, referencemodel.Reported{OpenedAt: firstTime(&d)})
	}
	for i := 1; i < len(closed); i++ {
		if closed[i].OpenedAt <= after(closed[i-1].ClosedAt, a.rules.Lateness) {
			return true
		}
	}
	return false
}

// value is a dimension of an event, its promise or its attributes.
type value struct {
	hash      uint64
	dimension model.Dimension // or one of the constants below
}

const (
	promise = model.NumDimensions + iota
	attributes
)

const keptPromises = 16

// noteReplacedValues notes the values that a row need not keep. A dimension is replaced by a later value of its delivery,
// unless a closing makes room for a new delivery between the two. So is an attribute, in the order of the event times. A promise
// is dropped between two equal ones, and between any two if the ID has more promises and starts than a row keeps.
func (a *AppliedEvents) noteReplacedValues() {
	l, starts := a.rules.Lifecycle, a.starts(a.known)
	gone := a.replaced // those replace no further value
	together := func(first, second *model.Event) bool {
		return first != second && a.orderTime(first) <= a.orderTime(second) && !anyEvent(starts, func(start *model.Event) bool {
			return a.orderTime(first) < a.orderTime(start) && a.orderTime(start) <= a.orderTime(second)
		})
	}
	promisesEarlier := func(first, second *model.Event) bool {
		if a.rules.BySequence {
			return first.Sequence <= second.Sequence && (together(first, second) || together(second, first))
		}
		return together(first, second)
	}
	// A row need not have the closings of the deliveries before that of e.
	mayEndBetween := func(e *model.Event, from, to int64) bool {
		return anyEvent(a.known, func(closing *model.Event) bool {
			last, isKnown := after(closing.OccurredAt, a.rules.Lateness), a.orderTime(e) <= a.orderTime(closing) || together(closing, e)
			return l.Terminal(closing.Status) && isKnown && from <= last && last < to
		})
	}
	counted := modelOf(a.rules, a.known).Events(a.known[0].DeliveryID) // a closing that yields overrules nothing
	scheduled := slices.DeleteFunc(slices.Clone(a.known), func(e model.Event) bool { return e.PromisedBy == 0 && e.StartsAt == 0 })
	for i := range a.known {
		e := &a.known[i]
		var promisedBefore, promisedAfter bool
		for j := range a.known {
			other := &a.known[j]
			if e.PromisedBy != 0 && other.PromisedBy != 0 && (e.PromisedBy == other.PromisedBy || len(scheduled) > keptPromises) {
				promisedBefore, promisedAfter = promisedBefore || promisesEarlier(other, e), promisedAfter || promisesEarlier(e, other)
			}
			bothHaveAttributes := e != other && e.Attributes != "" && other.Attributes != ""
			if bothHaveAttributes && e.OccurredAt <= other.OccurredAt && !mayEndBetween(e, e.OccurredAt, other.OccurredAt) {
				a.replace(value{e.Hash, attributes})
			}
			for d := range model.NumDimensions {
				both := e.Dimensions[d] != "" && other.Dimensions[d] != "" && !slices.Contains(gone, value{other.Hash, d})
				if both && together(e, other) && !mayEndBetween(e, a.orderTime(e), a.orderTime(other)) && a.rules.Replaces(counted, other, e) {
					a.replace(value{e.Hash, d})
				}
			}
		}
		if promisedBefore && promisedAfter {
			a.replace(value{e.Hash, promise})
		}
	}
}

func (a *AppliedEvents) replace(v value) {
	if !slices.Contains(a.replaced, v) {
		a.replaced = append(slices.Clip(a.replaced), v)
	}
}

// withoutReplaced returns all events after e, and the same without the values that the row may have dropped.
func (a *AppliedEvents) withoutReplaced(e *model.Event) (all, kept []model.Event) {
	all = withEvent(a.known, e)
	kept = slices.Clone(all)
	for _, v := range a.replaced {
		switch i := slices.IndexFunc(kept, func(other model.Event) bool { return other.Hash == v.hash }); {
		case i < 0, v.hash == e.Hash: // a duplicate brings its values back
		case v.dimension == attributes:
			kept[i].Attributes = ""
		case v.dimension == promise:
			kept[i].PromisedBy = 0
		default:
			kept[i].Dimensions[v.dimension] = ""
		}
	}
	return all, kept
}

// overrulesReplacingScan reports whether the current delivery needs a value that a scan had replaced before e overruled it.
func (a *AppliedEvents) overrulesReplacingScan(e *model.Event) bool {
	if len(a.replaced) == 0 || !mayOverrule(a.rules, pointersTo(a.known)) || a.rereading {
		return false
	}
	all, kept := a.withoutReplaced(e)
	whole, rest := deliveryOf(a.rules, all), deliveryOf(a.rules, kept)
	return whole.Dimensions != rest.Dimensions || modelOf(a.rules, all).Attributes(e.DeliveryID) != modelOf(a.rules, kept).Attributes(e.DeliveryID)
}

// hasReplacingScanAfterFinal reports whether the region of an event after a final status can replace another one before
// that status arrives.
func hasReplacingScanAfterFinal(rules *referencemodel.Rules, set []model.Event) bool {
	hasRegion := func(e *model.Event) bool { return e.Dimensions[model.Region] != "" && !rules.Lifecycle.Final(e.Status) }
	return anyEvent(set, func(scan *model.Event) bool {
		isFinal := func(e *model.Event) bool { return rules.Lifecycle.Final(e.Status) && e.OccurredAt <= scan.OccurredAt }
		isReplaced := func(e *model.Event) bool {
			return hasRegion(e) && e.OccurredAt <= scan.OccurredAt && e.Dimensions[model.Region] != scan.Dimensions[model.Region]
		}
		return hasRegion(scan) && anyEvent(set, isFinal) && anyEvent(set, isReplaced)
	})
}

// needsDroppedPromise reports whether the first promise of the current delivery is one that was dropped between two equal ones.
func (a *AppliedEvents) needsDroppedPromise(e *model.Event) bool {
	if len(a.replaced) == 0 || a.rereading {
		return false
	}
	all, kept := a.withoutReplaced(e)
	return len(a.starts(all)) > 0 && deliveryOf(a.rules, all).FirstPromisedBy != deliveryOf(a.rules, kept).FirstPromisedBy
}

// needsReplacedValue reports whether an earlier delivery needs a value that was replaced before e ended that delivery.
func (a *AppliedEvents) needsReplacedValue(e *model.Event) bool {
	if len(a.replaced) == 0 || a.rereading {
		return false
	}
	all, kept := a.withoutReplaced(e)
	return len(a.starts(all)) > 0 && !a.sameReport(a.report(all), a.report(kept))
}
