package feed

import (
	"math/bits"
	"slices"
	"time"

	"deliverystat/model"
)

// baseline is what a feed has sent in the weeks before a time, indexed by hour.
type baseline struct {
	end, base int64   // end is that time, and base is the number of the first hour
	first     int64   // the time at which the feed began; see [baseline.begin]
	periods   []int64 // how far back the compared times are; see [periods]
	step      int64   // the distance between the periods: a day or a week
	events    int64   // the events of all hours
	active    int64   // the number of hours with events
	hours     [baselineHours + 1]baselineHour
}

// baselineHour has the fields of [model.Traffic] that tell when a feed sends.
type baselineHour struct{ events, slots, age, late, live, last, newest int64 }

func (b *baseline) fill(f *model.Feed, end int64) {
	*b = baseline{end: end, base: end/hour - baselineHours}
	for _, list := range [...][]model.Traffic{f.Past, f.Recent} {
		for i := range list {
			if a := &list[i]; b.base <= a.Hour && a.Hour <= b.base+baselineHours {
				h := &b.hours[a.Hour-b.base]
				h.events, h.slots, h.age = h.events+a.Events, h.slots|a.Slots, h.age+a.Age
				h.late, h.live = h.late+a.Late, max(h.live, a.Live)
				h.last, h.newest = max(h.last, a.Last), max(h.newest, a.Newest)
			}
		}
	}
	for i := range b.hours {
		b.events, b.active = b.events+b.hours[i].events, b.active+min(1, b.hours[i].events)
	}
	b.first = b.begin()
	b.periods, b.step = periods(end, b.first, b.hasEvents)
}

// hourOf returns the hour that contains a time. An hour outside the baseline is empty.
func (b *baseline) hourOf(at int64) baselineHour {
	i := at/hour - b.base
	if i < 0 || i > baselineHours {
		return baselineHour{}
	}
	return b.hours[i]
}

// eventsAt returns the events in the slot of a time: 0, or an even share of those of its hour.
func (b *baseline) eventsAt(at int64) float64 {
	h := b.hourOf(at)
	if h.slots&slotBit(at) == 0 {
		return 0
	}
	return float64(h.events) / float64(bits.OnesCount64(uint64(h.slots)))
}

// begin returns the slot in which the baseline begins. It skips the first hundredth of the slots with events.
// Otherwise a few test events from before the feed went live would make empty days look usual.
func (b *baseline) begin() int64 {
	var total, seen int
	for i := range b.hours {
		total += bits.OnesCount64(uint64(b.hours[i].slots))
	}
	for i := range b.hours {
		seen += bits.OnesCount64(uint64(b.hours[i].slots))
		if 100*seen > total {
			return (b.base+int64(i))*hour + int64(bits.TrailingZeros64(uint64(b.hours[i].slots)))*slot
		}
	}
	return b.end
}

// hasEvents reports whether any of the hours from one time to another had events.
func (b *baseline) hasEvents(from, to int64) bool {
	for i := max(0, from/hour-b.base); i <= to/hour-b.base; i++ {
		if b.hours[i].events > 0 {
			return true
		}
	}
	return false
}

// periods returns the distances from the time at to the earlier times that it is compared with. first is the time
// at which the baseline begins.
//
// With a baseline of at least a week, the result has up to three multiples of a week. With a shorter one, the result
// has two or three multiples of a day, or is empty. A week or a day without any event is skipped.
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

// usual returns the median of a measure over the periods, and the lower value if there are two. So an outage in one
// of three periods does not change the result.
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

// Known reports whether the baseline of f is long enough for a comparison.
func Known(f *model.Feed) bool {
	var b baseline
	b.fill(f, silentSince(f))
	return len(b.periods) > 0
}

// stretch is the pause that is being judged: the time from the end of a baseline until now.
type stretch struct {
	feed     *model.Feed
	now      int64
	zone     *time.Location // of the opening hours
	calendar *model.Calendar
	closed   []closedHours
	behind   bool // the last records have older events than usual, as those of a backlog do
	baseline      // last, so that the garbage collector need not scan its hours
}

func newStretch(f *model.Feed, from int64, to time.Time, calendar *model.Calendar) *stretch {
	s := &stretch{feed: f, now: to.UnixMilli(), zone: to.Location(), calendar: calendar}
	s.fill(f, from)
	return s
}

// expected returns how many events the slot of a time had one period earlier. If the stretch is longer than the
// period, the last period of the baseline is repeated.
//
// If the time is on a day off and the earlier time was not, no events are expected. If only the earlier time was on
// a day off, another week takes its place, or another day while the baseline is shorter than a week.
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

// expectedFrom returns the events to expect at the time at, given the slot of the earlier time then. A feed of old
// events is expected to send nothing if those events would now come from a day off, and came from a working day
// then. For example, a nightly batch has nothing to send after a holiday.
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

// backlogAt returns the events of an empty slot that have arrived later as a backlog. Counting those keeps an outage
// from being taken for closed hours. Late events are a backlog only if there are far more than in the same hour of
// the day before and the day after. That excludes pollers and batches, whose events are always late.
func (b *baseline) backlogAt(at int64) float64 {
	const slots = hour / slot
	late := b.hourOf(at).late
	if late < slots || late <= backlogOf*max(b.hourOf(at-day).late, b.hourOf(at+day).late) {
		return 0
	}
	if backlogOf*late*b.active < b.events { // a few late phones
		return 0
	}
	return float64(late) / float64(slots)
}
