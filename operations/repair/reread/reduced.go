package reread

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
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
	x.CompleteFrom = t.completeFrom(x, before, after)
	for _, was := range before {
		if is := successorOf(was, after); is != nil && hidesSummary(was, t.known) && is.Partial() && !x.Completes(is) {
			x.staleSummary = x.staleSummary || x.readAnew || t.mayHaveLateCopy() || t.readsDifferently(spanOf(was))
		}
	}
	if overwritten := (span{t.known.ForgottenUntil + 1, before[0].OpenedAt() - 1}); !overwritten.has(x.CompleteFrom) {
		x.staleSummary = x.staleSummary || t.readsDifferently(overwritten)
	}
	return x.CompleteFrom != 0
}

// completeFrom returns the opening of the first delivery that has begun after all lost events, and of which the table may lack
// some. It returns 0 if there is none. before and after are the deliveries of the ID without and with the replacement.
func (t *retention) completeFrom(x *decision, before, after []*model.Row) int64 {
	if !t.scope.whole || len(x.Add) == 0 {
		return 0
	}
	outdated := t.outdatedTopics(allTimes())
	isReplaced := func(e tracedEvent) bool { return replacement.Is(e.entry.value) }
	if len(t.d.named) > 0 || slices.ContainsFunc(t.d.old, isReplaced) { // an earlier run has replaced the readings that showed which topics are outdated
		for _, e := range t.d.old {
			outdated = append(outdated, e.origin.topic)
		}
	}
	lostUntil := t.cutAt(outdated)
	for _, was := range before {
		lostUntil = max(lostUntil, lastOf(t.uncheckedTimes(was, outdated)))
	}
	if first := x.Add[0].OccurredAt; lostUntil == model.None && t.known.ForgottenUntil < first && first <= t.known.PartialUntil {
		return first
	}
	for _, is := range after {
		// An overwritten delivery may continue an abandoned one, and an earlier known one may consist of duplicates.
		wasRestored := func(e tracedEvent) bool { return e.OccurredAt == is.OpenedAt() && isReplaced(e) }
		wasOverwritten := counting.MaxEventTime(is) < before[0].OpenedAt() || slices.ContainsFunc(t.d.old, wasRestored)
		hasOpening := spanOf(t.known) == spanOf(is) || !wasOverwritten && opensWith(is, t.settings.Lifecycle.First())
		if hasOpening && lostUntil < is.OpenedAt() && is.OpenedAt() <= t.known.PartialUntil {
			return is.OpenedAt()
		}
	}
	return 0
}

// leaveRicherSummary withdraws the request for new summaries if that would replace the summary of a delivery with a reduced ending
// by a poorer one. It reports whether x has changed.
//
// Example: release 0.12.0 has taken a rating for a new delivery, which now joins the delivered one. That keeps its summary.
func (t *retention) leaveRicherSummary(x *decision) bool {
	closing := t.settings.RowState(x.after, counting.StreamTimeOf(t.checkpoint)).Closing()
	isSame := func(former model.Closing) bool { return t.settings.SameClosing(former, closing) }
	if !x.Summarize || !x.after.Partial() || !slices.ContainsFunc(x.hidden, isSame) {
		return false
	}
	x.Summarize, x.staleSummary = false, true
	return true
}

// hidesSummary reports whether the summary of one of the deliveries of a row may have values that the table lacks.
func hidesSummary(delivery, row *model.Row) bool {
	return counting.IsReduced(delivery) || delivery != row && delivery.Partial()
}

// readsDifferently reports whether the current profile finds other events or attributes within a span than the processors have.
func (t *retention) readsDifferently(within span) bool {
	return slices.ContainsFunc(t.d.old, func(old tracedEvent) bool {
		isConfirmed := func(fresh tracedEvent) bool { // an earlier replacement may have added the event with its right attributes
			hasItsAttributes := func(e tracedEvent) bool { return e.Hash == fresh.Hash && e.Attributes == fresh.Attributes }
			return fresh.Hash == old.Hash && slices.ContainsFunc(t.d.old, hasItsAttributes)
		}
		return within.has(old.OccurredAt) && t.scope.supersedes(&old) && !slices.ContainsFunc(t.d.fresh, isConfirmed)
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
