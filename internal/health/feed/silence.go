package feed

import (
	"math/bits"
	"slices"
	"time"

	"deliverystat/codecs"
)

// A silence is unusual if one of three rules holds. A fixed duration would not do, and neither would a number of missed
// events, because a feed whose events come in clusters misses many in each ordinary gap. simulation_test.go measures these values.
const (
	// Any feed: the same stretch usually had events in so many slots, which is more than the hour by which daylight saving
	// time moves an opening. The minimum of events keeps a feed with a few a day quiet over a long weekend.
	missedSlots, missedEvents = 18, 25

	// A busy feed: usually no slot within busyAround of the start was empty.
	minSilence, busyAround = 25 * minute, 2 * hour

	// A daily batch, which fills few slots: the stretch usually had so many events, not counting a margin at each end.
	batchSilence, batchEvents, batchMargin = day, 100, 4 * hour
)

// window is the past of a feed up to a time, indexed by hour.
type window struct {
	end, base int64 // base is the number of the first hour
	first     int64
	periods   []int64
	step      int64
	hours     [pastHours + 1]struct{ events, slots, age int64 }
}

func (w *window) fill(f *codecs.Feed, end int64) {
	*w = window{end: end, base: end/hour - pastHours}
	for _, list := range [...][]codecs.Arrivals{f.Past, f.Recent} {
		for i := range list {
			if a := &list[i]; w.base <= a.Hour && a.Hour <= w.base+pastHours {
				h := &w.hours[a.Hour-w.base]
				h.events, h.slots, h.age = h.events+a.Events, h.slots|a.Slots, h.age+a.Age
			}
		}
	}
	w.first = w.begin()
	w.periods, w.step = periods(end, w.first, w.hasEvents)
}

// eventsAt returns the events in the slot of a time: 0, or an even share of those of its hour.
func (w *window) eventsAt(at int64) float64 {
	i := at/hour - w.base
	if i < 0 || i > pastHours || w.hours[i].slots&slotBit(at) == 0 {
		return 0
	}
	return float64(w.hours[i].events) / float64(bits.OnesCount64(uint64(w.hours[i].slots)))
}

// begin returns the first slot of the past. It skips a hundredth of the slots with events, or a few test events from before
// the feed went live would make empty days the measure.
func (w *window) begin() int64 {
	var total, seen int
	for i := range w.hours {
		total += bits.OnesCount64(uint64(w.hours[i].slots))
	}
	for i := range w.hours {
		if seen += bits.OnesCount64(uint64(w.hours[i].slots)); 100*seen > total {
			return (w.base+int64(i))*hour + int64(bits.TrailingZeros64(uint64(w.hours[i].slots)))*slot
		}
	}
	return w.end
}

// hasEvents reports whether any of the hours from one time to another had events.
func (w *window) hasEvents(from, to int64) bool {
	for i := max(0, from/hour-w.base); i <= to/hour-w.base; i++ {
		if w.hours[i].events > 0 {
			return true
		}
	}
	return false
}

// periods returns how long before a time the compared stretches begin: up to three steps of a week, or in the first week
// two or three of a day, or none. Steps without any event do not count. The past begins at first.
func periods(at, first int64, hasEvents func(from, to int64) bool) (all []int64, step int64) {
	if step = day; at-first >= week {
		step = week
	}
	for period := step; at-period >= first && len(all) < 3; period += step {
		if hasEvents(at-period, at-period+step) {
			all = append(all, period)
		}
	}
	if step == day && len(all) < 2 {
		return nil, step
	}
	return all, step
}

// usual returns the median of a measure over the periods; of two, the lower. So an outage in one of three changes nothing.
func usual[T int64 | float64](periods []int64, measure func(period int64) T) T {
	all := make([]T, 0, 3)
	for _, period := range periods {
		all = append(all, measure(period))
	}
	if slices.Sort(all); len(all) == 0 {
		return 0
	}
	return all[(len(all)-1)/2]
}

// silentSince returns the time from which events are missing: that of the last record, or an earlier one while the events
// are older than they usually are at that time of day.
func silentSince(f *codecs.Feed) int64 {
	var w window
	w.fill(f, f.Last)
	var greatest int64
	for _, period := range w.periods {
		greatest = max(greatest, w.ageAt(f.Last-period))
	}
	age := -usual(w.periods, func(period int64) int64 { // negated, because of two periods the higher age is the cautious one
		if w.eventsAt(f.Last-period) == 0 { // it may have been a holiday
			return -greatest
		}
		return -w.ageAt(f.Last - period)
	})
	// The margin is for rejected events, which lower the mean.
	if age += age / 4; age >= maxAge {
		return f.Last
	}
	return min(f.Last, f.Newest+age)
}

// ageAt returns the greatest mean age of the last few hours with events. The hour of that time alone may be mostly after an
// opening, or be another one with daylight saving time.
func (w *window) ageAt(at int64) (greatest int64) {
	for i, left := at/hour+1-w.base, 4; i >= 0 && left > 0; i-- {
		if h := &w.hours[i]; h.events > 0 {
			greatest, left = max(greatest, h.age/h.events*second), left-1
		}
	}
	return greatest
}

// Known reports whether f has enough of a past to be judged.
func Known(f *codecs.Feed) bool {
	var w window
	w.fill(f, silentSince(f))
	return len(w.periods) > 0
}

// MayBeSilent is the part of [Silent] that needs no past.
func MayBeSilent(f *codecs.Feed, at time.Time) bool {
	return f.Last != 0 && at.UnixMilli()-f.Newest >= minSilence
}

// Silent reports whether f has unusually long been without recent events at a time, which may be zero. A time is only
// compared with one that is the same kind of day in the calendar, which may be nil.
func Silent(f *codecs.Feed, at time.Time, calendar *codecs.Calendar) bool {
	if !MayBeSilent(f, at) {
		return false
	}
	s := stretch{now: at.UnixMilli(), calendar: calendar}
	s.fill(f, silentSince(f))
	return s.now-s.end >= minSilence && usual(s.periods, func(period int64) int64 {
		if s.wasBusy(period) || s.misses(period) {
			return 1
		}
		return 0
	}) > 0
}

// stretch is the time from the end of a window until now.
type stretch struct {
	window
	now      int64
	calendar *codecs.Calendar
}

// expected returns the events in the slot of then, to be compared with the time at. If only at is a day off, none are
// expected. If only then was, another week takes its place, or in the first week another day.
func (s *stretch) expected(at, then int64) float64 {
	off := isDayOff(s.calendar, nanos(at))
	for _, step := range [...]int64{-s.step, s.step} {
		for other := then; s.first <= other && other <= s.end; other += step {
			if isDayOff(s.calendar, nanos(other)) == off {
				return s.eventsAt(other)
			} else if off {
				return 0
			}
		}
	}
	return 0
}

// wasBusy reports whether no slot was empty around the start of the stretch, one period earlier.
func (s *stretch) wasBusy(period int64) bool {
	for at := max(s.end-busyAround, s.first+period); at <= s.end+busyAround; at += slot {
		if s.expected(at, at-period) == 0 {
			return false
		}
	}
	return true
}

// misses reports whether the stretch has missed too much of what one period earlier had. A stretch that is
// longer than the period repeats it.
func (s *stretch) misses(period int64) bool {
	var slots int
	var events, inner float64
	for at := (s.end/slot + 1) * slot; at <= min(s.now, s.end+pastHours*hour); at += slot {
		n := s.expected(at, s.end-period+(at-s.end)%period)
		if n == 0 {
			continue
		}
		if slots, events = slots+1, events+n; s.end+batchMargin <= at && at <= s.now-batchMargin {
			inner += n
		}
		if slots >= missedSlots && events >= missedEvents || s.now-s.end >= batchSilence && inner >= batchEvents {
			return true
		}
	}
	return false
}
