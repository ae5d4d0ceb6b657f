package processors_test

import (
	"time"

	"deliverystat/processors/processorstest/companytest"
)

// The database is the oracle of the month. It has the true times of all events, and applies the rules as the manual states
// them. It must use no code of the product.

// The rules of the desk. Food is delivered on every day, and the stuck threshold of a parcel stops on holidays.
const (
	foodStuckAfter    = 30 * time.Minute
	parcelStuckAfter  = 4 * time.Hour
	monthAtRiskWithin = 10 * time.Minute
)

// trueDelivery is a delivery as it has happened. Its last step closes it.
type trueDelivery struct {
	id, source, service string
	promise             time.Time // zero if it has none
	steps               companytest.Journey
}

// trueCondition holds from one time to another. Only stuck has a status.
type trueCondition struct {
	kind, status string
	from, to     time.Time
}

func (d *trueDelivery) closedAt() time.Time { return d.steps[len(d.steps)-1].At }

func (d *trueDelivery) conditions() (all []trueCondition) {
	add := func(c trueCondition) {
		if c.from.Before(c.to) {
			all = append(all, c)
		}
	}
	for i, step := range d.steps[:len(d.steps)-1] {
		add(trueCondition{"stuck", step.Status, d.stuckFrom(step.At), d.steps[i+1].At})
	}
	if d.promise.IsZero() {
		return all
	}
	atRiskUntil := d.promise
	if d.closedAt().Before(atRiskUntil) {
		atRiskUntil = d.closedAt()
	}
	add(trueCondition{"at_risk", "", d.promise.Add(-monthAtRiskWithin), atRiskUntil})
	add(trueCondition{"overdue", "", d.promise, d.closedAt()})
	return all
}

// stuckFrom returns when the delivery is stuck in a status that it has entered at a time. No two holidays are adjacent.
func (d *trueDelivery) stuckFrom(entered time.Time) time.Time {
	if d.service == "food" {
		return entered.Add(foodStuckAfter)
	}
	due := entered.Add(parcelStuckAfter)
	switch {
	case isMonthHoliday(entered):
		return monthTime(monthDayOf(entered)+1, 0).Add(parcelStuckAfter)
	case isMonthHoliday(due):
		return due.Add(24 * time.Hour)
	default:
		return due
	}
}

// matches reports whether a notification of this kind, about a delivery in this status, concerns c.
func (c trueCondition) matches(kind, status string) bool {
	return c.kind == kind && (c.status == "" || c.status == status)
}

// had reports whether the delivery had a condition at a time.
func (d *trueDelivery) had(kind, status string, at time.Time) bool {
	for _, c := range d.conditions() {
		if c.matches(kind, status) && !at.Before(c.from) && !at.After(c.to) {
			return true
		}
	}
	return false
}
