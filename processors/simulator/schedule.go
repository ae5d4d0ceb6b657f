package simulator

import (
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/model"
)

// Schedules are the shares of deliveries, from 0 to 1, with each feature. The zero value changes no record.
type Schedules struct {
	Promised   float64 // have a promised time; most keep it, and some revise it
	Scheduled  float64 // have a start time, before which nothing happens
	Reassigned float64 // are dropped by their first courier, so that CREATED and ASSIGNED recur
}

// The shares of promises that are too early to be kept, and of those that are revised.
const (
	tightShare   = 0.08
	revisedShare = 0.1
)

// schedule holds the times of a delivery, in Unix nanoseconds; 0 for none.
type schedule struct {
	start, promise, revised int64
	revisedAt               int32 // the number of the first event with the revised promise
}

// addTo adds to an event the start if it is the first one, and the current promise.
func (s *schedule) addTo(e *model.Event, number int32) {
	if e.PromisedBy = s.promise; s.revised != 0 && number >= s.revisedAt {
		e.PromisedBy = s.revised
	}
	if number == 1 {
		e.StartsAt = s.start
	}
}

// promiseAt sets the promise. A revision postpones it by delay.
func (s *schedule) promiseAt(r *rand.Rand, at int64, delay time.Duration) {
	if s.promise = at / second * second; r.Float64() < revisedShare {
		s.revised, s.revisedAt = s.promise+int64(delay)/second*second, 2+r.Int32N(3)
	}
}

// happens draws whether something with this probability happens. It draws nothing for 0.
func happens(r *rand.Rand, share float64) bool { return share > 0 && r.Float64() < share }

// between draws a duration from low to high times unit.
func between(r *rand.Rand, low, high float64, unit time.Duration) int64 {
	return int64((low + (high-low)*r.Float64()) * float64(unit))
}

// reassign returns path, or a copy that goes through its first two statuses twice.
func (s Schedules) reassign(r *rand.Rand, path []model.Status) []model.Status {
	if len(path) > 2 && happens(r, s.Reassigned) {
		return slices.Concat(path[:2], path)
	}
	return path
}

// plan returns the schedule of a delivery whose events are known.
func (m *Market) plan(r *rand.Rand, steps []step) (s schedule) {
	o := &m.options
	first, last := steps[0], steps[len(steps)-1]
	end := last.at // when it is delivered, or may be at the earliest
	if !o.Rules.Lifecycle.Terminal(last.status) {
		end = o.End.UnixNano()
	}
	if happens(r, o.Schedules.Scheduled) {
		if len(steps) == 1 {
			end += between(r, 1, 24, time.Hour)
			s.start = end / second * second
		} else {
			s.start = max(first.at, steps[1].at/second*second)
		}
	}
	if happens(r, o.Schedules.Promised) {
		at := end + between(r, 1, 45, time.Minute)
		if begin := max(first.at, s.start); r.Float64() < tightShare {
			at = begin + between(r, 0.5, 1, time.Duration(end-begin))
		}
		s.promiseAt(r, at, 15*time.Minute)
	}
	return s
}

// plan returns the schedule of a delivery that is created at now. Most promises leave it much more time
// than it takes, so that they are not at risk from the start.
func (v *Live) plan(now int64) (s schedule) {
	lifetime := v.options.Lifetime
	if happens(v.r, v.options.Schedules.Scheduled) {
		now += min(between(v.r, 10, 80, lifetime), int64(model.MaxStartAhead/2))
		s.start = now / second * second
	}
	if happens(v.r, v.options.Schedules.Promised) {
		allowed := between(v.r, 30, 50, lifetime)
		if v.r.Float64() < tightShare {
			allowed = between(v.r, 0.5, 1, lifetime)
		}
		s.promiseAt(v.r, now+allowed, 10*lifetime)
	}
	return s
}
