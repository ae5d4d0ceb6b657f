package feed

import (
	"slices"
	"time"

	"deliverystat/model"
)

// The events of some feeds are always old, for example those of a poller. Such a feed is behind only as far as its
// events are older than usual.

// silentSince returns the time from which events are missing: that of the last record, or an earlier one while the
// events are older than they usually are at that time of day.
func silentSince(f *model.Feed) int64 {
	var b baseline
	b.fill(f, f.Last)
	var greatest int64
	for _, period := range b.periods {
		greatest = max(greatest, b.ageAt(f.Last-period))
	}
	// The ages are negated so that usual takes the higher of two, which is the cautious choice.
	age := -usual(b.periods, func(period int64) int64 {
		if b.eventsAt(f.Last-period) == 0 { // it may have been a holiday
			return -greatest
		}
		return -b.ageAt(f.Last - period)
	})
	// The margin is for rejected events, which lower the mean.
	age += age / 4
	if age >= maxAge {
		return f.Last
	}
	return min(f.Last, f.Newest+age)
}

// ageAt returns the greatest mean age of the last few hours with events. The hour of the time alone is not enough:
// most of that hour may lie after an opening, or daylight saving time may have shifted the hours.
func (b *baseline) ageAt(at int64) (greatest int64) {
	for i, left := at/hour+1-b.base, 4; i >= 0 && left > 0; i-- {
		if h := &b.hours[i]; h.events > 0 {
			greatest, left = max(greatest, h.age/h.events*second), left-1
		}
	}
	return greatest
}

// completeUntil returns the time up to which a feed has sent what it usually has sent by then. The baseline must end
// near the last record of the feed. Rejected events have no event time, so they do not advance the result.
func (b *baseline) completeUntil(f *model.Feed) int64 {
	return min(f.Last, f.Newest-f.Unproved+b.usualAge())
}

// usualAge returns how old the newest event usually is at the end of the baseline. Unlike [silentSince], usualAge must
// not err towards a high age, or notifications would be sent ahead of a backlog. So it does not use the mean age,
// which a few late events raise.
func (b *baseline) usualAge() int64 {
	age, _ := b.medianAge(b.ageStep(), 0)
	return age
}

// ageStep is a day if possible, because the age can depend on the time of day, as when devices upload at night.
func (b *baseline) ageStep() int64 {
	if len(b.periods) == 0 {
		return hour
	}
	return day
}

// medianAge returns the median age of the newest event of earlier hours that have at least so many events.
func (b *baseline) medianAge(step, minEvents int64) (age int64, found bool) {
	var ages []int64
	for at := b.end - step; at/hour >= b.base; at -= step {
		h := b.hourOf(at)
		switch {
		case h.events < minEvents:
		case h.newest != 0:
			ages = append(ages, h.last-h.newest)
		case h.last == 0 && h.events > 0: // the stored hour has only the mean
			ages = append(ages, h.age/h.events*second)
		}
	}
	if len(ages) == 0 {
		return 0, false
	}
	slices.Sort(ages)
	return ages[(len(ages)-1)/2], true
}

// Lag returns how far a feed is always behind, and whether the feed is busy on most days. Quiet hours do not count: if
// only a few late phones report at night, no current events are on their way.
func Lag(f *model.Feed) (lag time.Duration, busy bool) {
	const quietOf = 4 // a quiet hour has less than a quarter of the mean
	var b baseline
	b.fill(f, f.Last)
	minEvents := b.events / max(1, b.active) / quietOf
	age, found := b.medianAge(b.ageStep(), minEvents)
	if !found {
		age, _ = b.medianAge(hour, minEvents)
	}
	present := f.Last - (f.Newest - f.Unproved) // it is lower as soon as the producer has become faster
	return time.Duration(nanos(max(0, min(age, present)))), b.regularlyBusy()
}
