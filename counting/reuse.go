package counting

import (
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
