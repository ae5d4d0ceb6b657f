package processors

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
)

// exception is a class of sets whose result may depend on the order of arrival. docs/reference/limits.md#order-of-events
// lists those that a user can avoid, and refers here for two kinds of ties:
//
//   - A delivery may keep only the sequence of its latest event. If a late delete, correction or closed_at needs an
//     earlier sequence, arrival order can change since or closed_at, or whether a removal holds against a final status.
//   - After an eviction, a reopening or a correction, arrival order breaks ties of time and status.
type exception struct {
	name    string
	aspects []string // that may differ
	applies func(s *counting.Settings, set []*sample) bool
}

var exceptions = []exception{
	{"a tombstone", aspects, hasTombstone},
	{"a moved row and another source", aspects, hasMoveBeforeUnsequencedEvent},
	{"a report that ties with a change", aspects, hasReportAtChangeAfterRemoval},
	{"a tie of regions", []string{aspectRegion}, hasTieOfRegions},
	{"a forgotten sequence", []string{aspectSince}, needsEarlierSequence},
}

// exceptionFor returns the name of the exception that allows an aspect of a set to differ, or "".
func exceptionFor(s *counting.Settings, set []*sample, aspect string) string {
	for _, e := range exceptions {
		if slices.Contains(e.aspects, aspect) && e.applies(s, set) {
			return e.name
		}
	}
	return ""
}

func hasPair(set []*sample, matches func(a, b *sample) bool) bool {
	return slices.ContainsFunc(set, func(a *sample) bool {
		return slices.ContainsFunc(set, func(b *sample) bool { return a != b && matches(a, b) })
	})
}

// isFollowed reports whether e is a real event with a sequence, and a later real event has the given property. A simple
// row keeps only the sequence of its latest event, so such a row can forget the sequence of e. Keeping all sequences
// would give every row of a change stream a history.
func isFollowed(set []*sample, e *sample, property func(later *sample) bool) bool {
	return e.Sequenced && e.Correction == nil && slices.ContainsFunc(set, func(later *sample) bool {
		return later.Correction == nil && later.OccurredAt > e.OccurredAt && property(later)
	})
}

func byAnyEvent(*sample) bool           { return true }
func byUnsequencedEvent(e *sample) bool { return !e.Sequenced }

// A tombstone has no event time, so only its place in the log can order it.
func hasTombstone(_ *counting.Settings, set []*sample) bool {
	return slices.ContainsFunc(set, func(e *sample) bool { return e.Correction != nil && e.Correction.Undated })
}

// isCleanupWithoutDelivery reports whether the delete of a closed row finds its delivery unknown, evicted or removed. Such
// a delete is ignored, or the cleanup of old rows would fill the table. Only those orders are exempt, not the whole set.
func (x *explorer) isCleanupWithoutDelivery(before storedState, next *sample) bool {
	if next.Correction == nil || next.Correction.Requires == "" {
		return false
	}
	if before.row == "" {
		return true
	}
	row, err := x.partition.decode([]byte(before.row))
	x.check(err)
	return x.partition.settings.RowState(row, before.stream).Removed
}

// A delete yields to an event of the same time if a higher sequence shows that the database row still exists. After an
// event without a sequence, a simple row has no sequence at all.
func hasMoveBeforeUnsequencedEvent(_ *counting.Settings, set []*sample) bool {
	return hasPair(set, func(deleted, tied *sample) bool {
		isHardDelete := deleted.Correction.FromStream() && !deleted.Correction.Marked()
		if !isHardDelete || tied.Correction != nil || tied.OccurredAt != deleted.OccurredAt {
			return false
		}
		return slices.ContainsFunc(set, func(change *sample) bool {
			return change.Sequence > deleted.Sequence && isFollowed(set, change, byUnsequencedEvent)
		})
	})
}

// If a closing is reported at exactly the time of another source's change, a sequence that may be forgotten decides the
// place of the closing. That changes the status only if a removal has a final status too.
func hasReportAtChangeAfterRemoval(s *counting.Settings, set []*sample) bool {
	hasFinalRemoval := slices.ContainsFunc(set, func(e *sample) bool {
		return e.Correction != nil && e.Correction.Kind == model.CorrectionRemove && s.Lifecycle.Final(e.Status)
	})
	return hasFinalRemoval && hasPair(set, func(closing, change *sample) bool {
		return closing.ReportedAt == change.OccurredAt && isFollowed(set, change, byAnyEvent)
	})
}

// Only their hashes order two events with one time, status and sequence. A history stores no hashes, because they
// would double the size of an ending.
func hasTieOfRegions(_ *counting.Settings, set []*sample) bool {
	return hasPair(set, func(a, b *sample) bool {
		first, second := a.Attributes[model.Region], b.Attributes[model.Region]
		disagree := first != "" && second != "" && first != second
		return disagree && a.OccurredAt == b.OccurredAt && a.Status == b.Status
	})
}

// The effect of a late delete, correction or report can depend on the order of earlier events, which a forgotten
// sequence would have decided.
func needsEarlierSequence(s *counting.Settings, set []*sample) bool {
	if !slices.ContainsFunc(set, func(e *sample) bool { return e.Correction != nil || e.ReportedAt != 0 }) {
		return false
	}
	hasDelete := slices.ContainsFunc(set, func(e *sample) bool { return e.Correction.FromStream() })
	return hasPair(set, func(e, other *sample) bool {
		tied := other.OccurredAt == e.OccurredAt || other.ReportedAt == e.OccurredAt
		return (tied || hasDelete && s.OrderBy == counting.BySequence) && isFollowed(set, e, byAnyEvent)
	})
}
