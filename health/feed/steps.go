package feed

import (
	"slices"

	"deliverystat/health/handover"
	"deliverystat/model"
)

// A field often comes with a later status, such as the assignment of a courier. A delivery that is still waiting for
// that status does not lack the field. So the recorder learns which status supplies each field, and compares the gains
// of the field with the deliveries that have reached that status.

// Change is what an event has done to its delivery.
type Change struct {
	Gained Fields
	// From and To are the statuses of a delivery that has moved on. Both are 0 otherwise, and From is 0 for a new
	// delivery.
	From, To model.Status

	Handovers handover.Observed
}

// SetStep sets the statuses of c, given the rows before and after the event. The first is nil for a new delivery. A
// delivery that has failed has not moved on, because it may end before any status.
func (c *Change) SetStep(before, after *model.Row, l *model.Lifecycle) {
	var from model.Status
	if before != nil {
		from = before.Latest.Status
	}
	if after == nil || after.Latest.Status <= from {
		return
	}
	to := after.Latest.Status
	if !l.Terminal(to) || l.Successful(to) {
		c.From, c.To = from, to
	}
}

// CountChange adds c to the activity of its hour.
func CountChange(a *model.Activity, c Change) {
	CountGains(&a.Traffic, c.Gained)
	for _, h := range c.Handovers {
		if h.Count != 0 {
			a.Handovers = handover.Add(a.Handovers, h)
		}
	}
	if c.To == 0 {
		return
	}
	i := slices.IndexFunc(a.Steps, func(s model.Step) bool { return s.From == int64(c.From) && s.To == int64(c.To) })
	if i < 0 {
		i, a.Steps = len(a.Steps), append(a.Steps, model.Step{From: int64(c.From), To: int64(c.To)})
	}
	a.Steps[i].Count++
	for field := 0; c.From != 0 && field < numFields; field++ {
		a.Steps[i].Gained[field] += int64(c.Gained >> field & 1)
	}
}

// NoteSteps learns from the steps of an activity, and sets Waiting in its traffic, which is to be added next.
func (r *Recorder) NoteSteps(a *model.Traffic, steps []model.Step) {
	for field := range numFields {
		otherGains := a.Gained[field]
		for i := range steps {
			r.vote(field, steps[i].To, steps[i].Gained[field])
			otherGains -= steps[i].Gained[field]
		}
		r.vote(field, 0, otherGains)
		a.Waiting[field] = 0
		supplying := r.feed.Steps[field]
		if supplying != 0 {
			a.Waiting[field] = a.Deliveries - reaching(steps, supplying)
		}
	}
}

// reaching returns the deliveries that have entered a status, or have skipped it.
func reaching(steps []model.Step, status int64) (n int64) {
	for i := range steps {
		if steps[i].From < status && status <= steps[i].To {
			n += steps[i].Count
		}
	}
	return n
}

// maxLead lets the vote follow a producer that moves a field to another status.
const maxLead = 1000

// vote is a Boyer-Moore majority vote for the status that supplies a field.
func (r *Recorder) vote(field int, status, votes int64) {
	leader, lead := &r.feed.Steps[field], &r.feed.Leads[field]
	switch {
	case votes <= 0:
	case status == *leader:
		*lead = min(maxLead, *lead+votes)
	case votes > *lead:
		*leader, *lead = status, min(maxLead, votes-*lead)
	default:
		*lead -= votes
	}
}
