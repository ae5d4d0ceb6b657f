package counting

import (
	"slices"
	"time"

	"deliverystat/model"
)

// ReuseRule says when a closed delivery's ID is used for a new one.
type ReuseRule struct {
	Lifecycle *model.Lifecycle
	Lateness  time.Duration // --allowed-lateness
}

// ReusableAfter returns the event time up to which every event still belongs to a delivery that closed at closedAt.
func (r ReuseRule) ReusableAfter(closedAt int64) int64 { return AddDuration(closedAt, r.Lateness) }

// StartsDelivery reports whether an event with a status and an event time starts a new delivery after a closing.
// The event must be later than the closing by more than the allowed lateness. Three kinds of events start no
// delivery even then, because they can follow a closing for weeks:
//
//   - An event that repeats the terminal status of the closing, such as DELIVERED again when the payment is settled.
//   - After a terminal status that the profile declares final, an event with any status but the first, such as a scan.
//   - After a failed attempt or a protected outcome, an event with a known status other than the first.
//
// An unknown status after a failed attempt starts a delivery only until later events say otherwise; see
// [Settings.startsDelivery].
//
// Example, with an allowed lateness of one hour: after DELIVERED at 10:00, ASSIGNED at 10:30 reopens the same delivery,
// and ASSIGNED at 11:30 starts a new one. DELIVERED at 11:30 starts none. If DELIVERED is final, only CREATED starts
// one at 11:30. After FAILED at 10:00, CREATED at 11:30 starts one, and ASSIGNED at 11:30 is a second attempt.
func (r ReuseRule) StartsDelivery(outcome model.Status, closedAt int64, status model.Status, occurredAt int64) bool {
	if status == outcome || occurredAt <= r.ReusableAfter(closedAt) {
		return false
	}
	switch l := r.Lifecycle; {
	case status == l.First():
		return true
	case l.Continues(outcome):
		return status == model.Unknown
	default:
		return !l.Final(outcome)
	}
}

// startsDelivery reports whether the first of some sorted events starts a new delivery after a closing. After a failed
// attempt, an unknown status may announce the next attempt, or may be a refund or the payment of a new order. So the
// next known status decides.
//
// Example, with an allowed lateness of one hour: after FAILED at 10:00, RESCHEDULED at 11:30 starts a new delivery. It
// continues the failed one once DELIVERING at 12:00 follows. After CREATED at 12:00, it stays a part of the new one.
func (s *Settings) startsDelivery(closing *model.OrderKey, events []model.OrderKey) bool {
	l, e := s.Lifecycle, &events[0]
	if !(ReuseRule{l, s.Lateness}).StartsDelivery(closing.Status, closing.OccurredAt, e.Status, e.OccurredAt) {
		return false
	}
	if !l.FailedAttempt(closing.Status) || !s.Has(ContinuedAttempts) {
		return true
	}
	known := slices.IndexFunc(events, func(next model.OrderKey) bool { return next.Status != model.Unknown })
	return known < 0 || events[known].Status == l.First()
}
