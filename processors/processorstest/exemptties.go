package processorstest

import (
	"slices"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// The exemptions for events whose times do not order them.

// Only their hashes order two events with one time, status and sequence. A history stores no hashes, because they
// would double the size of an ending.
func tieAboutDimension(a, b *model.Event) bool {
	return a.OccurredAt == b.OccurredAt && a.Status == b.Status && a.Sequence == b.Sequence && disagreeAboutDimension(a, b)
}

func (a *AppliedEvents) tiesAboutDimension(e *model.Event) bool {
	return anyEvent(a.known, func(other *model.Event) bool { return tieAboutDimension(other, e) })
}

func hasTieAboutDimension(_ *referencemodel.Rules, set []model.Event) bool {
	return anyPair(set, tieAboutDimension)
}

// splitsTie reports whether a sequence puts an event between two events with one time and status, and the first two of
// those three disagree about a dimension, or the second is a delete, or one of the three overrules the next. Events with one
// time and status are stored as one, so no event can be ordered between them.
func (a *AppliedEvents) splitsTie(e *model.Event) bool {
	events := withEvent(a.known, e)
	follows := func(later, earlier *model.Event) bool {
		return later.Sequence > earlier.Sequence && (a.rules.BySequence || later.OccurredAt == earlier.OccurredAt)
	}
	ties := func(a, b *model.Event) bool { return a.OccurredAt == b.OccurredAt && a.Status == b.Status }
	return anyPair(events, func(first, between *model.Event) bool {
		returns := func(last model.Event) bool { return ties(&last, first) && follows(&last, between) }
		leaves := follows(between, first) && !ties(between, first)
		isProtected := a.rules.Lifecycle.Protection(first.Status) > 0 || a.rules.Lifecycle.Protection(between.Status) > 0
		overrules := isProtected && a.orderTime(between) == a.orderTime(first)
		matters := disagreeAboutDimension(first, between) || between.Correction.FromStream() || overrules
		return leaves && matters && slices.ContainsFunc(events, returns)
	})
}

// correctsDroppedTie reports whether the effect of a correction depends on a dropped sequence, which orders two events
// of one time against their ranks.
func (a *AppliedEvents) correctsDroppedTie(e *model.Event) bool {
	all := withEvent(a.known, e)
	if !slices.ContainsFunc(all, func(o model.Event) bool { return o.Correction != nil }) {
		return false
	}
	return a.needsDroppedTie(all, func(byRank []model.Event) bool {
		want, got := deliveryOf(a.rules, all), deliveryOf(a.rules, byRank)
		return want.Status != got.Status || want.ClosedAt != got.ClosedAt
	})
}

// reportsDroppedTie reports whether such a sequence decides the outcome of an earlier delivery of the ID.
func (a *AppliedEvents) reportsDroppedTie(e *model.Event) bool {
	all := withEvent(a.known, e)
	return a.needsDroppedTie(all, func(byRank []model.Event) bool {
		return len(a.starts(all)) > 0 && !a.sameReport(a.report(all), a.report(byRank))
	})
}

// arrivesByDroppedTie reports whether such a sequence decides the arrival, but not the effect of a correction.
func (a *AppliedEvents) arrivesByDroppedTie(e *model.Event) bool {
	all := withEvent(a.known, e)
	return !a.correctsDroppedTie(e) && a.needsDroppedTie(all, func(byRank []model.Event) bool {
		return modelOf(a.rules, all).Arrival(e.DeliveryID).At != modelOf(a.rules, byRank).Arrival(e.DeliveryID).At
	})
}

// needsDroppedTie reports whether the result differs if the ranks order a tie whose sequence the row may have dropped.
func (a *AppliedEvents) needsDroppedTie(all []model.Event, differs func(byRank []model.Event) bool) bool {
	return anyPair(all, func(first, second *model.Event) bool {
		tied := first.OccurredAt == second.OccurredAt || a.orderTime(first) == a.orderTime(second)
		againstRank := tied && first.Sequence < second.Sequence && first.Status > second.Status
		if !againstRank || !slices.Contains(a.dropped, *second) {
			return false
		}
		byRank := slices.Clone(all)
		byRank[slices.Index(all, *first)].Sequence = second.Sequence
		byRank[slices.Index(all, *second)].Sequence = first.Sequence
		return differs(byRank)
	})
}

// hasTieAgainstRank reports whether sequences order two events of one time against their ranks. A simple row keeps that
// order only if both arrive before a later event.
func hasTieAgainstRank(rules *referencemodel.Rules, set []model.Event) bool {
	return !rules.BySequence && anyPair(set, func(a, b *model.Event) bool {
		return a.OccurredAt == b.OccurredAt && (a.Sequence < b.Sequence || !a.Sequenced && b.Sequenced) && a.Status > b.Status
	})
}

// The delete of a closed row is ignored if its delivery is unknown, evicted or removed. Otherwise the cleanup of old rows
// would fill the table.
func isCleanupWithoutDelivery(e *model.Event, hasDelivery bool) bool {
	return e.Correction != nil && e.Correction.Requires != "" && !hasDelivery
}

func anyEvent(events []model.Event, matches func(*model.Event) bool) bool {
	return slices.ContainsFunc(events, func(e model.Event) bool { return matches(&e) })
}

// isFollowed reports whether e is a real event with a sequence, and a later real event has the given property. A simple
// row keeps only the sequence of its latest event, so such a row can forget the sequence of e. Keeping all sequences
// would give every row of a change stream a history, which costs too much CPU time.
func isFollowed(set []model.Event, e *model.Event, property func(later *model.Event) bool) bool {
	return e.Sequenced && e.Correction == nil && anyEvent(set, func(later *model.Event) bool {
		return later.Correction == nil && later.OccurredAt > e.OccurredAt && property(later)
	})
}

func byAnyEvent(*model.Event) bool           { return true }
func byUnsequencedEvent(e *model.Event) bool { return !e.Sequenced }

// A tombstone has no event time, so only its place in the log can order it.
func hasTombstone(_ *referencemodel.Rules, set []model.Event) bool {
	return anyEvent(set, func(e *model.Event) bool { return e.Correction != nil && e.Correction.Undated })
}

// A delete yields to an event of the same time if a higher sequence shows that the database row still exists. After an
// event without a sequence, a simple row has no sequence at all.
func hasMoveBeforeUnsequencedEvent(rules *referencemodel.Rules, set []model.Event) bool {
	return anyPair(set, func(deleted, tied *model.Event) bool {
		isHardDelete := deleted.Correction.FromStream() && !deleted.Correction.Marked()
		if !isHardDelete || !rules.Lifecycle.Final(deleted.Status) || tied.Correction != nil || tied.OccurredAt != deleted.OccurredAt {
			return false
		}
		return anyEvent(set, func(change *model.Event) bool {
			return change.Sequence > deleted.Sequence && isFollowed(set, change, byUnsequencedEvent)
		})
	})
}

// If a closing is reported at exactly the time of another source's change, a sequence that may be forgotten decides the
// place of the closing. That changes the status only if a removal has a final status too.
func hasReportAtChangeAfterRemoval(s *referencemodel.Rules, set []model.Event) bool {
	hasFinalRemoval := anyEvent(set, func(e *model.Event) bool {
		return e.Correction != nil && e.Correction.Kind == model.CorrectionRemove && s.Lifecycle.Final(e.Status)
	})
	return hasFinalRemoval && anyPair(set, func(closing, change *model.Event) bool {
		return closing != change && closing.ReportedAt == change.OccurredAt && isFollowed(set, change, byAnyEvent)
	})
}

// The effect of a late delete, correction or report can depend on the order of earlier events, which a forgotten
// sequence would have decided.
func needsEarlierSequence(s *referencemodel.Rules, set []model.Event) bool {
	if !anyEvent(set, func(e *model.Event) bool { return e.Correction != nil || e.ReportedAt != 0 }) {
		return false
	}
	return !s.BySequence && anyPair(set, func(e, other *model.Event) bool {
		tied := other.OccurredAt == e.OccurredAt || other.ReportedAt == e.OccurredAt
		return e != other && tied && isFollowed(set, e, byAnyEvent)
	})
}
