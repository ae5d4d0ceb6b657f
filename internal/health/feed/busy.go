package feed

import (
	"math/bits"
	"time"
)

// A feed is busy if three quarters of its slots have events. Otherwise its ordinary gaps are too long to wait for its next
// event. busy_test.go measures these values.

func isBusy(filled, length int64) bool { return 4*filled >= 3*length }

// usuallyBusy reports whether the past expects the next event within minutes at a time.
//
// The feed must not usually be quiet in the hour around that time, and must usually be busy for two hours. The second is also
// judged where the stretch begins, because the result must not change during an outage only because the compared weeks had a
// few empty slots.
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

// usuallyFilled returns how much of a length of time is usually in slots with events. Opening hours follow the local time, or
// a feed would be awaited for an hour after daylight saving time has changed.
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
func (w *window) busyBefore(at int64) (longest int64) {
	var filled int64
	for length := slot; length <= maxInterruption; length += slot {
		if w.eventsAt(at-length+slot) > 0 {
			filled += slot
		}
		if isBusy(filled, length) {
			longest = length
		}
	}
	return longest
}

// regularlyBusy reports whether the feed is busy for at least three hours on at least every other day. A batch is shorter.
func (w *window) regularlyBusy() bool {
	var days int64
	for end := w.end; end > w.first; end -= day {
		busyHours := 0
		for at := end; at > end-day; at -= hour {
			if isBusy(int64(bits.OnesCount64(uint64(w.hourOf(at).slots)))*slot, hour) {
				busyHours++
			}
		}
		if busyHours >= 3 {
			days++
		}
	}
	return days > 0 && 2*days*day >= w.end-w.first
}
