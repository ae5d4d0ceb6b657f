package processorstest

import (
	"cmp"
	"slices"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// The exemptions for what a table forgets, and for what the consumers' rule cannot express.

func (a *Arrivals) outlastsEndings(e *model.Event) bool {
	return slices.ContainsFunc(withEvent(a.known, e), func(o model.Event) bool {
		return o.OccurredAt <= a.streamTime-int64(a.rules.RememberEndings)
	})
}

// needsForgottenDelivery reports whether e has another effect on the counts without the earlier deliveries of its ID.
func (a *Arrivals) needsForgottenDelivery(e *model.Event) bool {
	return a.needsForgotten(e, a.countsDiffer)
}

// changesForgottenDelivery is needsForgottenDelivery for the report. A delivery that precedes an evicted one cannot be
// told from a forgotten one.
func (a *Arrivals) changesForgottenDelivery(e *model.Event) bool {
	// A replacement restores a forgotten delivery, and the opening of the new summary cancels the old one. That fails
	// only if the old one has a stated closing from long before its event.
	if a.rereading && a.evictedUntil != model.None && anyEvent(a.known, a.statesEarlyClosing) {
		return true
	}
	if a.looksForgotten(e) {
		return true
	}
	remembered := a.remembered()
	precedes := func(last int64) bool {
		return !anyEvent(remembered, func(other *model.Event) bool { return other.OccurredAt <= last })
	}
	if all := withEvent(remembered, e); a.evictedUntil != model.None && precedes(e.OccurredAt) && len(a.starts(all)) > 0 {
		if closed := a.report(all); len(closed) > 0 && precedes(closed[0].LastAt) && !slices.Contains(a.known, *e) {
			return true
		}
	}
	return a.needsForgotten(e, func(all, kept []model.Event) bool {
		forgotten := slices.DeleteFunc(slices.Clone(a.known), func(other model.Event) bool {
			return other != *e && slices.Contains(kept, other) || other == *e && slices.Contains(a.keptLast, other)
		})
		// The opening of a live delivery gets into the report without a further event, if the delivery is abandoned.
		whole, rest := deliveryOf(a.rules, all), deliveryOf(a.rules, kept)
		opensElsewhere := a.rules.AbandonAfter > 0 && len(whole.Timeline) > 0 && len(rest.Timeline) > 0 && firstTime(&whole) != firstTime(&rest)
		return len(forgotten) > 0 && (opensElsewhere || !a.sameReport(a.report(all), append(a.report(forgotten), a.report(kept)...)))
	})
}

// looksForgotten reports whether e precedes an evicted delivery by more than the allowed lateness, and changes the report
// although it leaves the current closing. While the ID has only an ending, needsEvictedValues applies instead.
func (a *Arrivals) looksForgotten(e *model.Event) bool {
	if a.rereading || after(e.OccurredAt, a.rules.Lateness) >= a.evictedFrom || slices.Contains(a.known, *e) {
		return false
	}
	all := withEvent(a.known, e)
	was, is := deliveryOf(a.rules, a.known), deliveryOf(a.rules, all)
	return !a.isEnding && was.ClosedAt == is.ClosedAt && !a.sameReport(a.reportNow(a.known), a.reportNow(all))
}

func (a *Arrivals) statesEarlyClosing(e *model.Event) bool {
	return e.Correction != nil && !e.Correction.ClosedAt.IsZero() && after(e.Correction.ClosedAt.UnixNano(), a.rules.Lateness) < e.OccurredAt
}

func (a *Arrivals) needsForgotten(e *model.Event, differ func(all, kept []model.Event) bool) bool {
	all := withEvent(a.known, e)
	differs := func(kept []model.Event) bool { return len(kept) < len(a.known) && differ(all, withEvent(kept, e)) }
	remembered := a.remembered()
	evictsNow := len(remembered) < len(a.kept)
	return differs(remembered) || evictsNow && differs(a.kept) || slices.ContainsFunc(a.keptOnce, differs)
}

// countsDiffer reports whether a part of the events of an ID gives other counts than all of them.
func (a *Arrivals) countsDiffer(all, kept []model.Event) bool {
	if len(kept) == len(all) {
		return false
	}
	want, got := deliveryOf(a.rules, all), deliveryOf(a.rules, kept)
	if want.Status != got.Status || want.ClosedAt != got.ClosedAt || want.ScheduleTimes != got.ScheduleTimes {
		return true
	}
	if id := all[0].DeliveryID; modelOf(a.rules, all).Arrival(id).At != modelOf(a.rules, kept).Arrival(id).At {
		return true
	}
	visible := !want.Closed || want.ClosedAt >= a.rules.ClosedSince(a.streamTime)
	return visible && a.rules.Counted(want).Dimensions != a.rules.Counted(got).Dimensions
}

// needsEvictedValues reports whether e changes an evicted delivery, or one before it, and leaves its outcome.
func (a *Arrivals) needsEvictedValues(e *model.Event) bool {
	return a.evictedUntil != model.None && a.needsSummaryAgain(e, func(d *referencemodel.Reported, earlier bool) bool {
		return firstTime(&d.Delivery) <= a.evictedUntil && (earlier || a.isEnding)
	})
}

// needsDisplacedAttributes is needsEvictedValues for a delivery that has kept no attribute, and is followed by one with
// attributes.
func (a *Arrivals) needsDisplacedAttributes(e *model.Event) bool {
	all := withEvent(a.known, e)
	return len(a.starts(all)) > 0 && a.needsSummaryAgain(e, func(d *referencemodel.Reported, _ bool) bool {
		isLater := func(other *model.Event) bool { return other.Attributes != "" && other.OccurredAt > d.LastAt }
		isKept := func(other *model.Event) bool {
			isOwn := firstTime(&d.Delivery) <= other.OccurredAt && other.OccurredAt <= d.LastAt
			return isOwn && other.Attributes != "" && !slices.Contains(a.replaced, value{other.Hash, attributes})
		}
		return anyEvent(all, isLater) && !anyEvent(a.known, isKept)
	})
}

// needsSummaryAgain reports whether e requires a new summary of a delivery that has lost values, although its outcome
// stays, and its closing moves by at most the allowed lateness.
func (a *Arrivals) needsSummaryAgain(e *model.Event, hasLostValues func(d *referencemodel.Reported, earlier bool) bool) bool {
	if a.rereading || slices.Contains(a.known, *e) {
		return false
	}
	all := withEvent(a.known, e)
	was, is := a.report(a.known), a.report(all)
	wasClosed, isClosed := deliveryOf(a.rules, a.known).Closed, deliveryOf(a.rules, all).Closed
	for j := range is {
		for k := range was {
			earlier := j+1 < len(is) || !isClosed || k+1 < len(was) || !wasClosed // before or after e
			if a.sameClosing(&was[k], &is[j]) && hasLostValues(&is[j], earlier) && !a.sameReport(was[:k+1], is[:j+1]) {
				return true
			}
		}
	}
	return false
}

func firstTime(d *model.Delivery) int64 {
	return slices.MinFunc(d.Timeline, func(a, b model.StatusTimes) int { return cmp.Compare(a.First, b.First) }).First
}

// opensTooSoon reports whether a delivery opens within the allowed lateness after the closing of the one before.
// The consumers' rule then takes the two for one.
func (a *Arrivals) opensTooSoon(e *model.Event) bool {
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
func (a *Arrivals) noteReplacedValues() {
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

func (a *Arrivals) replace(v value) {
	if !slices.Contains(a.replaced, v) {
		a.replaced = append(slices.Clip(a.replaced), v)
	}
}

// withoutReplaced returns all events after e, and the same without the values that the row may have dropped.
func (a *Arrivals) withoutReplaced(e *model.Event) (all, kept []model.Event) {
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
func (a *Arrivals) overrulesReplacingScan(e *model.Event) bool {
	if len(a.replaced) == 0 || a.rules.Lifecycle.LongestProtection() == 0 || a.rereading {
		return false
	}
	all, kept := a.withoutReplaced(e)
	return deliveryOf(a.rules, all).Dimensions != deliveryOf(a.rules, kept).Dimensions
}

// needsDroppedPromise reports whether the first promise of the current delivery is one that was dropped between two equal ones.
func (a *Arrivals) needsDroppedPromise(e *model.Event) bool {
	if len(a.replaced) == 0 || a.rereading {
		return false
	}
	all, kept := a.withoutReplaced(e)
	return len(a.starts(all)) > 0 && deliveryOf(a.rules, all).FirstPromisedBy != deliveryOf(a.rules, kept).FirstPromisedBy
}

// needsReplacedValue reports whether an earlier delivery needs a value that was replaced before e ended that delivery.
func (a *Arrivals) needsReplacedValue(e *model.Event) bool {
	if len(a.replaced) == 0 || a.rereading {
		return false
	}
	all, kept := a.withoutReplaced(e)
	return len(a.starts(all)) > 0 && !a.sameReport(a.report(all), a.report(kept))
}
