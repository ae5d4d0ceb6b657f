package counting

import (
	"cmp"
	"math"
	"time"

	"deliverystat/model"
)

// AddDuration adds d to the time t. None stays None. The sum does not overflow, however
// absurd the timestamp of a record is.
func AddDuration(t int64, d time.Duration) int64 {
	switch sum := t + int64(d); {
	case t == model.None:
		return model.None
	case d > 0 && sum < t:
		return math.MaxInt64
	default:
		return sum
	}
}

// OrderTime returns the time by which an event is ordered: its event time, plus the
// terminal skew if its status is terminal.
func (s *Settings) OrderTime(occurredAt int64, status model.Status) int64 {
	if s.Lifecycle.Terminal(status) {
		return AddDuration(occurredAt, s.TerminalSkew)
	}
	return occurredAt
}

// Compare orders two events of one delivery by event time, or first by sequence with [BySequence].
// It returns a negative number if a is older, and 0 if a and b are the same event. The order is total,
// down to a hash of the content, so the latest event does not depend on the order of arrival.
//
// If two events have the same time, their sequences decide, then the ranks of their
// statuses. A final status is newer than any other.
func (s *Settings) Compare(a, b *model.OrderKey) int {
	if final := s.Lifecycle.Final(a.Status); final != s.Lifecycle.Final(b.Status) {
		if final {
			return 1
		}
		return -1
	}
	return s.compareOccurrence(a, b)
}

// compareOccurrence is Compare without the precedence of final statuses.
func (s *Settings) compareOccurrence(a, b *model.OrderKey) int {
	if s.OrderBy == BySequence {
		if c := compareSequence(a, b); c != 0 {
			return c
		}
	}
	if c := cmp.Compare(s.OrderTime(a.OccurredAt, a.Status), s.OrderTime(b.OccurredAt, b.Status)); c != 0 {
		return c
	}
	if c := compareSequence(a, b); c != 0 {
		return c
	}
	if c := cmp.Compare(a.Status, b.Status); c != 0 {
		return c
	}
	if c := cmp.Compare(a.EventID, b.EventID); c != 0 {
		return c
	}
	return cmp.Compare(a.Hash, b.Hash)
}

// compareSequence compares the sequences of a and b. An event without a sequence is the lowest.
func compareSequence(a, b *model.OrderKey) int {
	if a.Sequenced() != b.Sequenced() {
		if a.Sequenced() {
			return 1
		}
		return -1
	}
	return cmp.Compare(a.Sequence, b.Sequence)
}

// KeyOf returns the key by which e is ordered.
func KeyOf(e *model.Event) model.OrderKey {
	return model.OrderKey{
		OccurredAt:   e.OccurredAt,
		Status:       e.Status,
		ZeroSequence: e.Sequenced && e.Sequence == 0,
		Sequence:     e.Sequence,
		EventID:      e.EventID,
		Hash:         e.Hash,
	}
}

// MaxEventTime returns the latest event time in row.
func MaxEventTime(row *model.Row) int64 {
	latest := int64(model.None)
	for i := range row.Timeline {
		latest = max(latest, row.Timeline[i].Last)
	}
	return latest
}

// GreatestOrderTime returns the latest order time of all events in row. When the row is
// evicted, the eviction watermark rises to it.
func (s *Settings) GreatestOrderTime(row *model.Row) int64 {
	latest := int64(model.None)
	for i := range row.Timeline {
		t := &row.Timeline[i]
		latest = max(latest, s.OrderTime(t.Last, t.Status))
	}
	return latest
}

// CompareToLatest is the event-time comparison: only an event that is newer than the latest event of
// the row sets the status, whichever arrives first. [Settings.Compare] breaks ties.
func (s *Settings) CompareToLatest(row *model.Row, e *model.Event) Result {
	if row == nil {
		return Applied
	}
	key := KeyOf(e)
	switch order := s.Compare(&key, &row.Latest); {
	case order > 0:
		return Applied
	case order < 0:
		return Stale // it can still add to the timeline and the dimensions
	default:
		return Duplicate
	}
}
