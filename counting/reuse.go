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
// For an unknown status, the next listed one decides; see [history.effectOn].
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

// effectOn reports whether the first of some sorted events starts a new delivery after a closing, which may be nil. waits
// means that it is an unlisted status which leaves the closing in place. Such a status may be a rating, may announce the next
// attempt, or may be the payment of a new order. So it acts as the next listed status would at its time.
//
// Example, with an allowed lateness of one hour: after FAILED at 10:00, RESCHEDULED at 11:30 changes nothing. It reopens the
// delivery once DELIVERING at 12:00 follows. After CREATED at 12:00, it is the opening of a new delivery. RESCHEDULED at
// 10:30 would not keep CREATED from starting one.
func (h *history) effectOn(closing *model.OrderKey, events []model.OrderKey) (starts, waits bool) {
	if closing == nil {
		return false, false
	}
	s, e := h.settings, &events[0]
	startsAs := func(status model.Status, at int64) bool {
		return ReuseRule{s.Lifecycle, s.Lateness}.StartsDelivery(closing.Status, closing.OccurredAt, status, at)
	}
	starts = startsAs(e.Status, e.OccurredAt)
	if !h.isUnlisted(*e) {
		return starts, false
	}
	var next *model.OrderKey
	if i := slices.IndexFunc(events, func(e model.OrderKey) bool { return !h.isUnlisted(e) }); i >= 0 {
		next = &events[i]
	}
	switch {
	case !s.Has(OverruledEvents) || !h.isOutcome(*closing):
		continues := s.Lifecycle.FailedAttempt(closing.Status) && s.Has(ContinuedAttempts) && next != nil && next.Status != s.Lifecycle.First()
		return starts && !continues, false
	case next == nil || next.Status == closing.Status || s.Lifecycle.Final(closing.Status):
		return false, true
	case startsAs(next.Status, e.OccurredAt):
		return true, false
	}
	return false, next.Status == s.Lifecycle.First() && startsAs(next.Status, next.OccurredAt)
}
