package reread

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
)

// A reduced ending, as release 0.12.0 has left it, does not show what its summary says. That summary may lack a late event,
// or have a misread attribute. So a run writes the ending and the summary anew if it has all events of the delivery, and
// otherwise leaves the summary.

// completeReduced tells the processors from when on the replacement has all events, if the table may lack some of those.
// It reports whether x has changed.
func (t *retention) completeReduced(x *decision) bool {
	if t.known.PartialUntil == 0 {
		return false
	}
	before, after := t.settings.Deliveries(t.known), t.settings.Deliveries(x.after)
	x.CompleteFrom = t.completeFrom(before, after)
	for _, was := range before {
		switch is := successorOf(was, after); {
		case !hidesSummary(was, t.known) || is == nil:
		case x.Completes(is):
			x.completes = true
		case x.readAnew || t.mayHaveLateCopy() || t.readsDifferently(x, was):
			x.staleSummary = true
		}
	}
	return x.CompleteFrom != 0
}

// completeFrom returns the opening of the first partial delivery that has begun after all lost events, or 0. before and after
// are the deliveries of the ID without and with the replacement.
func (t *retention) completeFrom(before, after []*model.Row) int64 {
	lostUntil := t.cutAt()
	for _, was := range before {
		lostUntil = max(lostUntil, t.lastLost(was))
	}
	for _, is := range after {
		isKnown := slices.ContainsFunc(before, func(was *model.Row) bool { return spanOf(was) == spanOf(is) })
		hasOpening := lostUntil == model.None || isKnown || opensWith(is, t.settings.Lifecycle.First())
		if t.scope.whole && hasOpening && is.OpenedAt() > lostUntil && is.Partial() {
			return is.OpenedAt()
		}
	}
	return 0
}

// hidesSummary reports whether the summary of one of the deliveries of a row may have values that the table lacks.
func hidesSummary(delivery, row *model.Row) bool {
	return counting.IsReduced(delivery) || delivery != row && delivery.Partial()
}

// readsDifferently reports whether the current profile finds other events or attributes of a delivery than the processors have.
func (t *retention) readsDifferently(x *decision, known *model.Row) bool {
	superseded, span := t.d.superseded(t.scope), spanOf(known)
	return slices.ContainsFunc(t.d.old, func(old tracedEvent) bool {
		isSame := func(e model.Event) bool { return e.Hash == old.Hash && e.Attributes == old.Attributes }
		return span.has(old.OccurredAt) && superseded[old.key()] && !slices.ContainsFunc(x.Add, isSame)
	})
}

// mayHaveLateCopy reports whether the ID has an event within the offsets of the warning summaries_incomplete.
func (t *retention) mayHaveLateCopy() bool {
	incidents := t.checkpoint.Incidents
	i := slices.IndexFunc(incidents, func(in model.Incident) bool { return in.Cause == model.CauseLateCopy })
	return i >= 0 && slices.ContainsFunc(t.d.fresh, func(e tracedEvent) bool {
		return e.origin.partition == t.d.partition && incidents[i].From <= e.origin.offset && e.origin.offset < incidents[i].To
	})
}
