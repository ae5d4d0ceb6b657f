package feed

import (
	"math/bits"
	"slices"
	"time"

	"deliverystat/codecs"
)

// window is the past of a feed up to a time, indexed by hour.
type window struct {
	end, base int64 // base is the number of the first hour
	first     int64
	periods   []int64
	step      int64
	events    int64 // of all hours
	active    int64 // hours with events
	hours     [pastHours + 1]pastHour
}

// pastHour has the fields of [codecs.Arrivals] that tell when a feed sends.
type pastHour struct{ events, slots, age, late, live, last, newest int64 }

func (w *window) fill(f *codecs.Feed, end int64) {
	*w = window{end: end, base: end/hour - pastHours}
	for _, list := range [...][]codecs.Arrivals{f.Past, f.Recent} {
		for i := range list {
			if a := &list[i]; w.base <= a.Hour && a.Hour <= w.base+pastHours {
				h := &w.hours[a.Hour-w.base]
				h.events, h.slots, h.age = h.events+a.Events, h.slots|a.Slots, h.age+a.Age
				h.late, h.live = h.late+a.Late, max(h.live, a.Live)
				h.last, h.newest = max(h.last, a.Last), max(h.newest, a.Newest)
			}
		}
	}
	for i := range w.hours {
		w.events, w.active = w.events+w.hours[i].events, w.active+min(1, w.hours[i].events)
	}
	w.first = w.begin()
	w.periods, w.step = periods(end, w.first, w.hasEvents)
}

// hourOf returns the hour that contains a time. An hour outside the window is empty.
func (w *window) hourOf(at int64) pastHour {
	i := at/hour - w.base
	if i < 0 || i > pastHours {
		return pastHour{}
	}
	return w.hours[i]
}

// eventsAt returns the events in the slot of a time: 0, or an even share of those of its hour.
func (w *window) eventsAt(at int64) float64 {
	h := w.hourOf(at)
	if h.slots&slotBit(at) == 0 {
		return 0
	}
	return float64(h.events) / float64(bits.OnesCount64(uint64(h.slots)))
}

// begin returns the first slot of the past. It skips a hundredth of the slots with events, or a few test events from before
// the feed went live would make empty days the measure.
func (w *window) begin() int64 {
	var total, seen int
	for i := range w.hours {
		total += bits.OnesCount64(uint64(w.hours[i].slots))
	}
	for i := range w.hours {
		seen += bits.OnesCount64(uint64(w.hours[i].slots))
		if 100*seen > total {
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
	step = day
	if at-first >= week {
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
	slices.Sort(all)
	if len(all) == 0 {
		return 0
	}
	return all[(len(all)-1)/2]
}

// Known reports whether f has enough of a past to be compared with.
func Known(f *codecs.Feed) bool {
	var w window
	w.fill(f, silentSince(f))
	return len(w.periods) > 0
}

// stretch is the time from the end of a window until now.
type stretch struct {
	feed     *codecs.Feed
	now      int64
	zone     *time.Location // of the opening hours
	calendar *codecs.Calendar
	closed   []closedHours
	behind   bool // the last records have older events than usual, as those of a backlog do
	window        // last, so that the garbage collector need not scan its hours
}

func newStretch(f *codecs.Feed, from int64, to time.Time, calendar *codecs.Calendar) *stretch {
	s := &stretch{feed: f, now: to.UnixMilli(), zone: to.Location(), calendar: calendar}
	s.fill(f, from)
	return s
}

// expected returns the events that the slot of a time had one period earlier. A stretch that is longer than the period
// repeats it. If only the time itself is on a day off, no events are expected. If only the earlier one was, another week takes
// its place, or in the first week another day.
func (s *stretch) expected(at, period int64) float64 {
	if s.isClosed(at) {
		return 0
	}
	then := at - period
	if at > s.end {
		then = s.end - period + (at-s.end)%period
	}
	off := isDayOff(s.calendar, nanos(at))
	for _, step := range [...]int64{-s.step, s.step} {
		for other := then; s.first <= other && other <= s.end; other += step {
			if isDayOff(s.calendar, nanos(other)) == off {
				return s.expectedFrom(other, at)
			} else if off {
				return 0
			}
		}
	}
	return 0
}

// expectedFrom returns the events that the slot of an earlier time leads one to expect at a later time. There are none if events
// of that age would now be from a day off, and were not then: a nightly batch has nothing to send after a holiday.
func (s *stretch) expectedFrom(then, at int64) float64 {
	events := s.eventsAt(then)
	if events == 0 {
		return s.backlogAt(then)
	}
	h := s.hourOf(then)
	age := h.age / h.events * second
	if age >= hour && isDayOff(s.calendar, nanos(at-age)) && !isDayOff(s.calendar, nanos(then-age)) {
		return 0
	}
	return events
}

// backlogAt returns the events of an empty slot that have come later as a backlog, so that an outage is not taken for a closing.
// Late events are a backlog if there are far more than in that hour of the days around it, which rules out pollers and batches.
func (w *window) backlogAt(at int64) float64 {
	const slots = hour / slot
	late := w.hourOf(at).late
	if late < slots || late <= backlogOf*max(w.hourOf(at-day).late, w.hourOf(at+day).late) {
		return 0
	}
	if backlogOf*late*w.active < w.events { // a few late phones
		return 0
	}
	return float64(late) / float64(slots)
}
