package model

import (
	"cmp"
	"slices"
	"time"
)

// Unreachable returns the names of the statuses with a threshold that is not below abandonAfter, so that a delivery without
// further events is abandoned before it is stuck. thresholds is l or l.Silence, and may be nil. An abandonAfter of 0 means never.
//
// Days off pause a threshold, but not the abandonment. So a threshold counts with the days off that it can include if it
// begins in the week after now.
func (l *Limits) Unreachable(thresholds *Limits, lifecycle *Lifecycle, abandonAfter time.Duration, now time.Time) (names []string) {
	if thresholds == nil || abandonAfter == 0 {
		return nil
	}
	longest := map[Status]time.Duration{}
	for status, after := range thresholds.Status {
		longest[status] = l.withDaysOff(after, nil, now)
	}
	for _, limit := range thresholds.Where {
		longest[limit.Status] = max(longest[limit.Status], l.withDaysOff(limit.After, &DimensionValue{Dimension: limit.Dimension, Value: limit.Value}, now))
	}
	for status := range Status(lifecycle.Len()) {
		if longest[status] >= abandonAfter {
			names = append(names, lifecycle.Name(status))
		}
	}
	return names
}

// withDaysOff returns the longest time that a threshold takes for the deliveries with a value, or for all if where is nil.
func (l *Limits) withDaysOff(after time.Duration, where *DimensionValue, now time.Time) time.Duration {
	var values [NumDimensions]string
	if where != nil {
		values[where.Dimension] = where.Value
	}
	calendars := []*Calendar{l.CalendarOf(&values)}
	for _, c := range l.Calendars {
		if c.Where != nil && (where == nil || c.Where.Dimension != where.Dimension) {
			calendars = append(calendars, c.Calendar)
		}
	}
	longest := after
	for _, c := range calendars {
		if c != nil && after > 0 {
			longest = max(longest, c.longest(after, now))
		}
	}
	return longest
}

// longest returns how long a working time takes at most if it begins in the week after now. That is from the start of a pause.
func (c *Calendar) longest(d time.Duration, now time.Time) time.Duration {
	from, to := now.UnixNano(), now.AddDate(0, 0, 7).UnixNano()
	longest := c.Add(from, d) - from
	first, _ := slices.BinarySearchFunc(c.pauses, from, func(p pause, t int64) int { return cmp.Compare(p.from, t) })
	for _, p := range c.pauses[first:] {
		if p.from > to {
			break
		}
		longest = max(longest, c.Add(p.from, d)-p.from)
	}
	return time.Duration(longest)
}
