package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// Only the first and the latest promise and the latest start count. A row still keeps the first and the last event with
// each value, because a late closing can make any of them the first of a new delivery.

// maxScheduled bounds a schedule that is revised by every event, as an estimate is.
const maxScheduled = 16

func scheduledBy(e *model.Event) (scheduled model.Scheduled, some bool) {
	return model.Scheduled{
		PromisedBy: e.PromisedBy, StartsAt: e.StartsAt,
		OccurredAt: e.OccurredAt, Status: e.Status, Sequence: e.Sequence, ZeroSequence: e.Sequenced && e.Sequence == 0,
	}, e.PromisedBy != 0 || e.StartsAt != 0
}

// compareScheduled orders the events that have stated times. Of two events that only their IDs would order, the later
// time wins.
func (s *Settings) compareScheduled(a, b model.Scheduled) int {
	keyA, keyB := a.Key(), b.Key()
	return cmp.Or(s.compareOccurrence(&keyA, &keyB), cmp.Compare(a.PromisedBy, b.PromisedBy), cmp.Compare(a.StartsAt, b.StartsAt))
}

// withSchedule returns merged, which is row after e, with the schedule of both.
func (s *Settings) withSchedule(row, merged *model.Row, e *model.Event, buffer *MergeBuffer) *model.Row {
	var schedule model.Schedule
	if row != nil {
		schedule = row.Schedule
	}
	if added, some := scheduledBy(e); some {
		at := len(schedule)
		for at > 0 && s.compareScheduled(schedule[at-1], added) > 0 {
			at--
		}
		buffer.schedule = append(append(append(buffer.schedule[:0], schedule[:at]...), added), schedule[at:]...)
		schedule = pruned(buffer.schedule)
	}
	if merged == row {
		if slices.Equal(schedule, row.Schedule) {
			return row
		}
		buffer.row = *row
	}
	buffer.row.Schedule = schedule
	return &buffer.row
}

// pruned removes the entries of a sorted schedule that decide nothing, and then the oldest that do not count now.
func pruned(schedule model.Schedule) model.Schedule {
	schedule = slices.Compact(schedule)
	for i := len(schedule) - 2; i >= 0; i-- {
		e, before, after := &schedule[i], schedule[:i], schedule[i+1:]
		samePromise := func(other model.Scheduled) bool { return other.PromisedBy == e.PromisedBy }
		sameStart := func(other model.Scheduled) bool { return other.StartsAt == e.StartsAt }
		promiseIsRedundant := e.PromisedBy == 0 ||
			slices.ContainsFunc(before, samePromise) && slices.ContainsFunc(after, samePromise)
		if promiseIsRedundant && (e.StartsAt == 0 || slices.ContainsFunc(after, sameStart)) {
			schedule = slices.Delete(schedule, i, i+1)
		}
	}
	for i := 0; len(schedule) > maxScheduled; {
		e, before, after := &schedule[i], schedule[:i].Times(), schedule[i+1:].Times()
		isFirstOrLastPromise := e.PromisedBy != 0 && (before.PromisedBy == 0 || after.PromisedBy == 0)
		isLastStart := e.StartsAt != 0 && after.StartsAt == 0
		if isFirstOrLastPromise || isLastStart {
			i++
		} else {
			schedule = slices.Delete(schedule, i, i+1)
		}
	}
	return schedule
}

// splitSchedule returns the pruned schedules of the current delivery and of all earlier ones. starts are the order times at
// which the deliveries after the first one start, the latest first. earlier reuses the memory of h.schedule.
func (h *history) splitSchedule(starts []int64) (current, earlier model.Schedule) {
	slices.SortFunc(h.schedule, func(a, b model.Scheduled) int {
		return cmp.Or(h.comparePlaced(h.settings, h.eventOf(a), h.eventOf(b)), h.settings.compareScheduled(a, b))
	})
	if len(starts) == 0 {
		return pruned(append(current, h.schedule...)), h.schedule[:0]
	}
	earlier, current = h.cutSchedule(h.schedule, starts[0])
	var between model.Schedule
	for _, start := range starts[1:] {
		var ofDelivery model.Schedule
		earlier, ofDelivery = h.cutSchedule(earlier, start)
		between = append(pruned(ofDelivery), between...)
	}
	return pruned(current), append(pruned(earlier), between...)
}

// cutSchedule divides a schedule at an order time. before reuses its memory.
func (h *history) cutSchedule(schedule model.Schedule, at int64) (before, from model.Schedule) {
	before = schedule[:0]
	for _, e := range schedule {
		if h.orderTime(new(h.eventOf(e))) < at {
			before = append(before, e)
		} else {
			from = append(from, e)
		}
	}
	return before, from
}

// ActiveAt returns the time from which --abandon-after runs: the latest event time, or the start if that is later.
func ActiveAt(row *model.Row) int64 { return max(MaxEventTime(row), row.Schedule.Times().StartsAt) }

// LastEventAt returns the latest event time of a delivery, apart from a correction that only keeps it from being
// abandoned.
func LastEventAt(row *model.Row) int64 {
	if row.Corrections != "" {
		if c := row.Correction(); c != nil && !c.LastEventAt.IsZero() {
			return c.LastEventAt.UnixNano()
		}
	}
	return MaxEventTime(row)
}
