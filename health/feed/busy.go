package feed

import (
	"math/bits"
	"time"
)

// A feed is busy if three quarters of its slots have events. The ordinary pauses of any other feed are too long to
// wait for its next event. busy_test.go measures these values.

func isBusy(filled, length int64) bool { return 4*filled >= 3*length }

// usuallyBusy reports whether the baseline expects the next event within minutes of a time. That has two conditions:
//
//   - The feed usually has events in more than a third of the hour around that time.
//   - The feed is usually busy for two hours around that time, or around the start of the stretch.
//
// The start of the stretch counts too, so that a few empty slots in the compared weeks do not change the result in
// the middle of an outage.
func (s *stretch) usuallyBusy(at int64) bool {
	if s.usuallyFilled(at-hour/2, hour) <= hour/3 {
		return false
	}
	for _, around := range [...]int64{max(s.end, at-day), at} {
		for from := around - busyAround; from <= around; from += busyAround / 2 {
			if isBusy(s.usuallyFilled(from, busyAround), busyAround) {
				return true
			}
		}
	}
	return false
}

// usuallyFilled returns how much of a span of time usually lies in slots with events. The comparison follows the
// local time, as opening hours do. Otherwise a feed would be awaited for an hour after each change of daylight
// saving time.
func (s *stretch) usuallyFilled(from, length int64) int64 {
	offset := func(at int64) int64 {
		_, seconds := time.UnixMilli(at).In(s.zone).Zone()
		return int64(seconds) * second
	}
	return usual(s.periods, func(period int64) (sum int64) {
		period += offset(from-period) - offset(from)
		for at := from; at < from+length; at += slot {
			if s.expected(at, period) > 0 {
				sum += slot
			}
		}
		return sum
	})
}

// busyBefore returns for how long the feed had been busy at a time, up to maxInterruption. It needs no earlier days.
func (b *baseline) busyBefore(at int64) (longest int64) {
	var filled int64
	for length := slot; length <= maxInterruption; length += slot {
		if b.eventsAt(at-length+slot) > 0 {
			filled += slot
		}
		if isBusy(filled, length) {
			longest = length
		}
	}
	return longest
}

// regularlyBusy reports whether the feed is busy for at least three hours on at least every other day. A batch is
// shorter.
func (b *baseline) regularlyBusy() bool {
	var days int64
	for end := b.end; end > b.first; end -= day {
		busyHours := 0
		for at := end; at > end-day; at -= hour {
			if isBusy(int64(bits.OnesCount64(uint64(b.hourOf(at).slots)))*slot, hour) {
				busyHours++
			}
		}
		if busyHours >= 3 {
			days++
		}
	}
	return days > 0 && 2*days*day >= b.end-b.first
}
