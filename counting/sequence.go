package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// A history is sorted by time, because only the times can tell the deliveries of a reused ID apart: their sequences may
// begin again. With [BySequence], the sequences correct that order within one delivery.
//
// Example: a phone's clock is behind, so DELIVERED with sequence 3 has the time 10:00, and DELIVERING with sequence 2
// has 10:01. DELIVERING does not reopen the delivery, which closed at 10:00.

// keepsSequences reports whether every row has a history. A simple row keeps only the sequence of its latest event, so a
// delayed event with a wrong time could not be ordered. Where the times order the events, sequences only break ties,
// which is not worth the CPU time of a history. Older input is replayed without the rule, as it was counted.
func (s *Settings) keepsSequences() bool { return s.OrderBy == BySequence && s.Has(KeptSequences) }

// sequenceContradictsTime reports whether the sequences of two events order them against their times. An example is
// DELIVERED at 10:00 with sequence 1, and PICKED_UP at 09:59 with sequence 2.
func sequenceContradictsTime(a, b model.OrderKey) bool {
	if !a.Sequenced() || !b.Sequenced() {
		return false
	}
	return cmp.Compare(a.Sequence, b.Sequence)*cmp.Compare(a.OccurredAt, b.OccurredAt) < 0
}

// firstSuccessor returns the index of the first event that follows e by its sequence although its time is earlier, or
// -1. The allowed lateness bounds the error of a clock. Beyond it, the lower sequence of e is that of a reused ID.
func (s *Settings) firstSuccessor(events []model.OrderKey, e *model.OrderKey) int {
	if s.OrderBy != BySequence {
		return -1
	}
	for i := range events {
		other := &events[i]
		follows := other.Sequence > e.Sequence && sequenceContradictsTime(*other, *e)
		if follows && e.OccurredAt <= AddDuration(other.OccurredAt, s.Lateness) {
			return i
		}
	}
	return -1
}

// cannotReopen reports whether e is a live event that precedes a closing or its repeat by its sequence. However late its
// time, it does not set the status, so the lifecycle's first status must still start a new delivery. closing may be nil, and
// earlier are the events of the delivery before e.
//
// Example: FAILED at 10:00 has sequence 5, and ASSIGNED at 13:00 has sequence 2. CREATED at 14:00 starts a new delivery.
func (s *Settings) cannotReopen(e, closing *model.OrderKey, earlier []model.OrderKey) bool {
	if closing == nil || !s.keepsSequences() || s.Lifecycle.Terminal(e.Status) || !e.Sequenced() {
		return false
	}
	return slices.ContainsFunc(earlier, func(other model.OrderKey) bool {
		return other.Status == closing.Status && other.Sequence > e.Sequence
	})
}

// reorders reports whether [Settings.inSequence] changes the order of sorted events.
func (s *Settings) reorders(events []model.OrderKey) bool {
	for i := range events {
		if s.firstSuccessor(events[:i], &events[i]) >= 0 {
			return true
		}
	}
	return false
}

// inSequence returns the sorted events of one delivery, with each event moved before its first successor.
//
// A row that was stored as a simple one has only the sequence of its latest event, and its other events precede that
// event. So the events without a sequence stay before an event that moves.
//
// Example: a simple row has PICKED_UP at 10:01, and DELIVERING at 10:02 with sequence 3. After DELIVERED at 10:00 with
// sequence 4, both events move before DELIVERED.
func (s *Settings) inSequence(events []model.OrderKey) []model.OrderKey {
	if !s.reorders(events) {
		return events
	}
	ordered := slices.Clone(events)
	for i := range ordered {
		to := s.firstSuccessor(ordered[:i], &ordered[i])
		if to < 0 {
			continue
		}
		successorAt := ordered[to].OccurredAt
		for from := to + 1; from <= i; from++ {
			e := ordered[from]
			if from == i || !e.Sequenced() && e.OccurredAt > successorAt {
				copy(ordered[to+1:], ordered[to:from])
				ordered[to] = e
				to++
			}
		}
	}
	return ordered
}

// closingInSequence returns the event that has closed a delivery with these sorted events, or nil. Among repeats of the
// outcome, that is the event with the earliest time, as in [history.since].
func (s *Settings) closingInSequence(events []model.OrderKey) (closing *model.OrderKey) {
	if !slices.ContainsFunc(events, func(e model.OrderKey) bool { return s.Lifecycle.Terminal(e.Status) }) {
		return nil // saves the ordering for a live delivery with many events
	}
	ordered := s.inSequence(events)
	for i := range ordered {
		e := &ordered[i]
		closing = closingAfter(s.Lifecycle, closing, e)
		if closing != nil && e.Status == closing.Status && e.OccurredAt < closing.OccurredAt {
			closing = e
		}
	}
	return closing
}
