package counting

import (
	"cmp"

	"deliverystat/model"
)

// This file decides when a simple row must become one with a history. Its examples have an allowed lateness of one hour.

// needsHistory reports whether row is not simple after e. For example, a row with DELIVERED at 10:00 stays simple
// after PICKED_UP at 09:30. That row needs a history after PICKED_UP at 10:30, and after CANCELLED at any time.
func (s *Settings) needsHistory(row *model.Row, e *model.Event) bool {
	if row.History != "" || row.Corrections != "" || row.ForgottenUntil != 0 || row.PartialUntil != 0 {
		return true
	}
	if sequenceContradictsRank(e, &row.Latest) || s.repeatsProtectedOutcome(e, &row.Latest) {
		return true
	}
	if s.sequenceMayOverrule(row, e) {
		return true
	}
	// A simple row loses sequences, and the times then stand in for them; see sequence.go.
	if s.OrderBy == BySequence && sequenceContradictsTime(KeyOf(e), row.Latest) {
		return true
	}
	closing, closedAt, lastLive := model.Unknown, int64(0), e.OccurredAt
	if s.Lifecycle.Terminal(e.Status) {
		closing, closedAt, lastLive = e.Status, e.OccurredAt, model.None
	}
	for _, t := range row.Timeline {
		if t.Status == e.Status && (s.needsMiddleTime(t, e.OccurredAt) || s.mayCloseTwice(t, e.OccurredAt)) {
			return true
		}
		switch {
		case !s.Lifecycle.Terminal(t.Status):
			lastLive = max(lastLive, t.Last)
		case closing == model.Unknown:
			closing, closedAt = t.Status, t.First
		case closing == t.Status:
			closedAt = min(closedAt, t.First)
		default:
			return true
		}
	}
	// A live status can win a tie by its rank or its sequence, and is then overruled.
	mayOverrule := s.Lifecycle.Protection(closing) > 0 || s.Has(OverruledEvents) && (hasUnlisted(row, e) || s.Lifecycle.Final(closing))
	return closing != model.Unknown && (lastLive > closedAt || lastLive == closedAt && mayOverrule)
}

// sequenceContradictsRank reports whether two events have the same time, and their sequences order them against
// the ranks of their statuses. A timeline orders equal times by rank, so it would give the following stay to the
// wrong status. An example is PICKED_UP at 10:00 with sequence 1, and ASSIGNED at 10:00 with sequence 2.
func sequenceContradictsRank(e *model.Event, latest *model.OrderKey) bool {
	if e.OccurredAt != latest.OccurredAt || !e.Sequenced || !latest.Sequenced() {
		return false
	}
	return cmp.Compare(e.Sequence, latest.Sequence)*cmp.Compare(e.Status, latest.Status) < 0
}

// repeatsProtectedOutcome reports whether two events have one protected outcome at different times, and one has a sequence.
// A simple row would drop the sequence of the closing. A late scan with the time of the closing would then seem to follow it.
func (s *Settings) repeatsProtectedOutcome(e *model.Event, latest *model.OrderKey) bool {
	repeats := e.Status == latest.Status && e.OccurredAt != latest.OccurredAt
	hasSequence := e.Sequenced || latest.Sequenced()
	return repeats && hasSequence && s.Lifecycle.Protection(e.Status) > 0 && s.Has(ProtectedValues)
}

// sequenceMayOverrule reports whether a delivery has an unlisted status and a sequence. A simple row would drop the sequence
// of the event before that status. A late closing with the time of that event would then seem to follow it, and overrule the status.
func (s *Settings) sequenceMayOverrule(row *model.Row, e *model.Event) bool {
	return hasUnlisted(row, e) && (e.Sequenced || row.Latest.Sequenced()) && s.Has(OverruledEvents)
}

func hasUnlisted(row *model.Row, e *model.Event) bool {
	return e.Status == model.Unknown || row.Timeline[0].Status == model.Unknown
}

// needsMiddleTime reports whether occurredAt is a third time of a status, and the three times span more than the
// allowed lateness. A timeline has only the first and the last time, but the middle one can decide whether a late
// closing splits the delivery.
//
// Example: ASSIGNED is sent at 09:00, 09:50 and 10:40. After a late CANCELLED at 09:10, only the event of 09:50
// shows that the delivery was reopened, and that 10:40 starts no new one.
func (s *Settings) needsMiddleTime(t model.StatusTimes, occurredAt int64) bool {
	isThirdTime := t.First != t.Last && t.First != occurredAt && t.Last != occurredAt
	return isThirdTime && max(t.Last, occurredAt) > AddDuration(min(t.First, occurredAt), s.Lateness)
}

// mayCloseTwice reports whether occurredAt repeats a terminal status so much later or earlier that a late event can start
// a delivery in between. A simple row would have kept the dimensions of only one of the two.
//
// Example: FAILED at 10:00 has the region north, and FAILED at 13:00 has the region south. After a late CREATED at 12:00,
// the first delivery still has the region north.
func (s *Settings) mayCloseTwice(t model.StatusTimes, occurredAt int64) bool {
	return s.Lifecycle.Terminal(t.Status) && max(t.Last, occurredAt) > AddDuration(min(t.First, occurredAt), s.Lateness)
}
