package model

import (
	"sort"
	"time"
)

// Calendar is a clock that stops on non-working days. A day runs from midnight to midnight in the
// calendar's time zone, so it has 23 or 25 hours when daylight saving time changes. The nil Calendar never stops.
// A Calendar is immutable. Its times are Unix nanoseconds.
type Calendar struct {
	pauses []pause // ascending, and not adjacent
}

// pause is a run of non-working days.
type pause struct {
	from, to int64
	paused   int64 // the length of this pause and all earlier ones
}

// A calendar covers these years: no event time is earlier, and no threshold ends later.
const firstCalendarYear, lastCalendarYear = 2015, 2100

// NewCalendar returns the calendar of a time zone. working reports whether a date, given as its
// midnight in UTC, is a working day.
func NewCalendar(zone *time.Location, working func(date time.Time) bool) *Calendar {
	c, paused := &Calendar{}, int64(0)
	for date := time.Date(firstCalendarYear, time.January, 1, 0, 0, 0, 0, time.UTC); date.Year() <= lastCalendarYear; date = date.Add(24 * time.Hour) {
		if working(date) {
			continue
		}
		from, to := StartOfDay(date, zone).UnixNano(), StartOfDay(date.Add(24*time.Hour), zone).UnixNano()
		if paused += to - from; len(c.pauses) > 0 && c.pauses[len(c.pauses)-1].to == from {
			from, c.pauses = c.pauses[len(c.pauses)-1].from, c.pauses[:len(c.pauses)-1]
		}
		c.pauses = append(c.pauses, pause{from, to, paused})
	}
	return c
}

// StartOfDay returns the first instant in zone of the calendar date that date has in its own zone. Where
// daylight saving time changes at midnight, that time of day is missing or occurs twice.
func StartOfDay(date time.Time, zone *time.Location) time.Time {
	year, month, day := date.Date()
	t := time.Date(year, month, day, 0, 0, 0, 0, zone)
	changed, next := t.ZoneBounds()
	if t.Day() != day {
		if t.Hour() == 0 { // the zone has skipped the whole day
			return t
		}
		return next
	}
	if before := changed.Add(-time.Nanosecond); !changed.IsZero() && before.Day() == day && t.Sub(changed) < 24*time.Hour {
		_, offset := before.Zone()
		return time.Date(year, month, day, 0, 0, 0, 0, time.FixedZone("", offset)).In(zone)
	}
	return t
}

// reading returns what the clock shows at t.
func (c *Calendar) reading(t int64) int64 {
	n := sort.Search(len(c.pauses), func(i int) bool { return c.pauses[i].from > t })
	if n == 0 {
		return t
	}
	return max(t, c.pauses[n-1].to) - c.pauses[n-1].paused
}

// timeOf returns when the clock shows a reading: the last such time, or else the first.
func (c *Calendar) timeOf(reading int64, last bool) int64 {
	n := sort.Search(len(c.pauses), func(i int) bool {
		stopped := c.pauses[i].to - c.pauses[i].paused
		return stopped > reading || stopped == reading && !last
	})
	if n == 0 {
		return reading
	}
	return reading + c.pauses[n-1].paused
}

// Add returns the time after which more than d of working time has passed since t.
func (c *Calendar) Add(t int64, d time.Duration) int64 {
	if c == nil {
		return t + int64(d)
	}
	return c.timeOf(c.reading(t)+int64(d), true)
}

// Sub returns the time before which more than d of working time remained until t. So
// x < c.Sub(t, d) exactly if c.Add(x, d) < t.
func (c *Calendar) Sub(t int64, d time.Duration) int64 {
	if c == nil {
		return t - int64(d)
	}
	return c.timeOf(c.reading(t)-int64(d), false)
}
