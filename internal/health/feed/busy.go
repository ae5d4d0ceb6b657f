package feed

import (
	"time"

	"deliverystat/codecs"
)

// Busy reports whether the next event of f is to be expected within minutes at a time. busy_test.go measures its values.
//
// The feed must not usually be quiet in the hour around that time, and must usually fill three quarters of the slots of two
// hours, or else its ordinary gaps are long. The second is also judged at its newest event, because the result must not
// change during an outage only because the compared weeks had a few empty slots. Opening hours follow the zone of at, or
// the feed would be awaited for an hour a day after daylight saving time has changed.
func Busy(f *codecs.Feed, at time.Time, calendar *codecs.Calendar) bool {
	s := stretch{now: at.UnixMilli(), calendar: calendar}
	s.fill(f, s.now)
	_, offset := at.Zone()
	for i, period := range s.periods {
		_, then := at.Add(-time.Duration(nanos(period))).Zone()
		s.periods[i] += int64(then-offset) * second
	}
	if s.filled(s.now-hour/2, hour) <= hour/3 {
		return false
	}
	for _, around := range [...]int64{max(f.Newest, s.now-day), s.now} {
		for from := around - busyAround; from <= around; from += busyAround / 2 {
			if s.filled(from, busyAround) >= busyAround*3/4 {
				return true
			}
		}
	}
	return false
}

// filled returns how much of a length of time is usually in slots with events.
func (s *stretch) filled(from, length int64) int64 {
	return usual(s.periods, func(period int64) (sum int64) {
		for at := from; at < from+length; at += slot {
			if s.expected(at, at-period) > 0 {
				sum += slot
			}
		}
		return sum
	})
}
