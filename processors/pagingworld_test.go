package processors_test

import (
	"slices"
	"time"

	"deliverystat/processors/processorstest/companytest"
)

// The days on which something happens to a company, counted from a Monday without any history.
const (
	pagingJunkDay     = 8
	pagingBacklogDay  = 10
	pagingLossDay     = 15
	pagingNewHoursDay = 21
)

const (
	pagingOutage    = 2 * time.Hour
	pagingEarlierBy = 3 * time.Hour
	pagingJunk      = 5
)

// pagingCompany is a company with its rules.
type pagingCompany struct {
	name       string
	company    func() *companytest.Company
	perDay     int
	stuckAfter time.Duration // of working time
	lasting    time.Duration // a condition that holds for so long must be paged
	round      time.Duration
}

// The shop has 1.3 events a minute while it is open, the small shop 0.6, the parcels 1.9, and the meals 5.
var (
	pagingMeals     = pagingCompany{"meals", companytest.Meals, 800, 40 * time.Minute, 10 * time.Minute, 3 * time.Minute}
	pagingShop      = pagingCompany{"shop", companytest.Meals, 210, 40 * time.Minute, 10 * time.Minute, 3 * time.Minute}
	pagingSmallShop = pagingCompany{"small shop", companytest.Meals, 100, 40 * time.Minute, 10 * time.Minute, 3 * time.Minute}
	pagingParcels   = pagingCompany{"parcels", companytest.Parcels, 300, 30 * time.Hour, time.Hour, 15 * time.Minute}
)

// pagingWorld is the month of a company. It is the oracle, so it uses no code of the product.
type pagingWorld struct {
	*companytest.World
	pagingCompany

	start, end, lossAt, backlogAt time.Time
	records                       []fakeRecord
	mishaps                       companytest.Mishaps
	carrier                       pagingCarrier
}

// newPagingWorld simulates a month in which a share of single events is lost.
func newPagingWorld(c pagingCompany, seed uint64, lost float64) *pagingWorld {
	company := c.company()
	w := &pagingWorld{pagingCompany: c, start: time.Date(2026, time.November, 2, 0, 0, 0, 0, company.Zone)}
	w.end = w.start.AddDate(0, 0, monthDays)
	company.NewHoursFrom = w.start.AddDate(0, 0, pagingNewHoursDay)
	company.EarlierBy = pagingEarlierBy
	w.World = company.Simulate(companytest.Options{
		End: w.end, Days: monthDays, PerDay: c.perDay, Seed: seed, Lost: lost, Repeated: 0.01, Delayed: 0.05,
	})
	daytime := func(day int) time.Time {
		return w.start.AddDate(0, 0, day).Add(12*time.Hour + time.Duration(seed*47%180)*time.Minute)
	}
	w.lossAt = daytime(pagingLossDay)
	for range pagingJunk {
		w.records = append(w.records, fakeRecord{key: "test", value: []byte("test"), timestamp: daytime(pagingJunkDay)})
	}
	w.backlogAt = daytime(pagingBacklogDay)
	for _, r := range w.History() {
		if isInOutage(r.Timestamp, w.backlogAt) {
			r.Timestamp = w.backlogAt.Add(pagingOutage)
		}
		if !isInOutage(r.Timestamp, w.lossAt) {
			w.records = append(w.records, fakeRecord{key: r.Key, value: r.Value, timestamp: r.Timestamp})
		}
	}
	slices.SortStableFunc(w.records, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
	slices.SortFunc(w.Deliveries, func(a, b *companytest.Delivery) int { return a.Steps[0].At.Compare(b.Steps[0].At) })
	return w
}

// withMishaps adds bursts of lost events, and a replica that stalls.
func (w *pagingWorld) withMishaps() *pagingWorld {
	w.mishaps = w.Mishaps()
	w.records = slices.DeleteFunc(w.records, func(r fakeRecord) bool {
		_, lost := w.mishaps.Bursts.At(r.timestamp)
		return lost
	})
	return w
}

// explainsAlert reports whether the source has really stopped at a time, or closes early for the first time.
func (w *pagingWorld) explainsAlert(at time.Time) bool {
	for _, recently := range []time.Time{at, at.Add(-alertAfter)} {
		if isInOutage(recently, w.lossAt) || isInOutage(recently, w.backlogAt) || w.carrier.isDown(recently) {
			return true
		}
	}
	return w.dayOf(at.Add(-w.Opens)) == pagingNewHoursDay && !w.IsOpen(at)
}

func isInOutage(at, began time.Time) bool { return !at.Before(began) && at.Sub(began) < pagingOutage }

func (w *pagingWorld) dayOf(at time.Time) int { return int(at.Sub(w.start) / (24 * time.Hour)) }

// conditionsOf returns when a delivery is stuck or overdue within the month.
func (w *pagingWorld) conditionsOf(d *companytest.Delivery) (all []trueCondition) {
	add := func(c trueCondition) {
		if c.to.After(w.end) {
			c.to = w.end
		}
		if c.from.Before(c.to) {
			all = append(all, c)
		}
	}
	last := len(d.Steps) - 1
	for i, step := range d.Steps[:last] {
		add(trueCondition{"stuck", step.Status, w.stuckFrom(step.At), d.Steps[i+1].At})
	}
	add(trueCondition{"overdue", "", d.PromisedBy, d.Steps[last].At})
	return all
}

// stuckFrom returns when a status that began on a working day has lasted too long. The month has no change of
// daylight saving time.
func (w *pagingWorld) stuckFrom(entered time.Time) time.Time {
	due := entered.Add(w.stuckAfter)
	for day := w.dayOf(entered); day <= w.dayOf(due); day++ {
		if slices.Contains(w.DaysOff, w.start.AddDate(0, 0, day).Weekday()) {
			due = due.Add(24 * time.Hour)
		}
	}
	return due
}
