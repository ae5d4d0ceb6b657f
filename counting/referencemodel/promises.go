package referencemodel

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/model"
)

// schedule returns the promises and the start of the current delivery, whose events are given.
func (r *Rules) schedule(events []model.Event) (times model.ScheduleTimes) {
	// inOrder returns the times that events have stated. They take the place of the event ID and the hash.
	inOrder := func(of func(*model.Event) int64) (all []int64) {
		stating := slices.DeleteFunc(slices.Clone(events), func(e model.Event) bool { return of(&e) == 0 })
		slices.SortFunc(stating, func(a, b model.Event) int {
			a.EventID, a.Hash, b.EventID, b.Hash = "", 0, "", 0
			return cmp.Or(r.compareOccurrence(new(keyOf(&a)), new(keyOf(&b))), cmp.Compare(a.PromisedBy, b.PromisedBy), cmp.Compare(a.StartsAt, b.StartsAt))
		})
		for i := range stating {
			all = append(all, of(&stating[i]))
		}
		return all
	}
	if promises := inOrder(func(e *model.Event) int64 { return e.PromisedBy }); promises != nil {
		times.FirstPromisedBy, times.PromisedBy = promises[0], promises[len(promises)-1]
	}
	if starts := inOrder(func(e *model.Event) int64 { return e.StartsAt }); starts != nil {
		times.StartsAt = starts[len(starts)-1]
	}
	return times
}

// Stays returns when each stay of an ID's current delivery began. It does not model corrections.
func (u *Unbounded) Stays(id string) (stays []model.StatusStart) {
	events := slices.Clone(u.Rules.current(u.Events(id)))
	slices.SortFunc(events, func(a, b model.Event) int {
		return cmp.Or(cmp.Compare(a.OccurredAt, b.OccurredAt), cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Status, b.Status))
	})
	newest := u.Rules.latest(events)
	since := u.Rules.since(newest, events)
	for i, e := range events {
		if slices.ContainsFunc(events[i+1:], func(o model.Event) bool { return o.OccurredAt == e.OccurredAt && o.Status == e.Status }) {
			continue // the last of the events with one time and status stands for all
		}
		earlier := e.OccurredAt < since || e.OccurredAt == since && e.Status != newest.Status
		if earlier && (stays == nil || stays[len(stays)-1].Status != e.Status) {
			stays = append(stays, model.StatusStart{Status: e.Status, Since: e.OccurredAt})
		}
	}
	stays = append(stays, model.StatusStart{Status: newest.Status, Since: since})
	if d, _ := u.Delivery(id); d.Status != newest.Status {
		stays = append(stays, model.StatusStart{Status: d.Status, Since: d.ClosedAt})
	}
	return stays
}

// Desk holds the rules by which one delivery is judged. A duration of 0 is no rule.
type Desk struct {
	StuckAfter, SilentAfter, AtRiskWithin time.Duration

	Zone    *time.Location
	Working func(local time.Time) bool // whether that day counts; nil if all do
}

// Verdicts are what the rules of a [Desk] say about a delivery.
type Verdicts struct{ Stuck, Overdue, AtRisk, OnTime, Late bool }

// Judge returns the verdicts on the current delivery of an ID at the time now. It does not model corrections.
func (u *Unbounded) Judge(id string, desk Desk, now int64) (v Verdicts) {
	d, _ := u.Delivery(id)
	arrival := u.Arrival(id)
	judged := d.FirstPromisedBy != 0 && arrival.At != 0 && !arrival.Guessed
	v.OnTime, v.Late = judged && arrival.At <= d.FirstPromisedBy, judged && arrival.At > d.FirstPromisedBy
	if d.Closed {
		return v
	}
	exceeds := func(from int64, threshold time.Duration) bool {
		return threshold > 0 && desk.exceeds(max(from, d.StartsAt), now, threshold)
	}
	v.Stuck = exceeds(d.Since, desk.StuckAfter) || exceeds(lastEventTime(u.Rules.current(u.Events(id))), desk.SilentAfter)
	owed := d.PromisedBy != 0 && arrival.At == 0 && !arrival.Returning
	v.Overdue = owed && now > d.PromisedBy
	v.AtRisk = owed && !v.Overdue && desk.AtRiskWithin > 0 && d.PromisedBy-now <= int64(desk.AtRiskWithin)
	return v
}

// exceeds adds up the working time between two times by quarter hours, of which every day in every zone consists.
func (desk Desk) exceeds(from, to int64, threshold time.Duration) bool {
	const step = int64(15 * time.Minute)
	left := int64(threshold)
	for from < to && left >= 0 {
		next := min(to, from-from%step+step)
		if desk.Working == nil || desk.Working(time.Unix(0, from).In(desk.Zone)) {
			left -= next - from
		}
		from = next
	}
	return left < 0
}
