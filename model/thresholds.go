package model

import (
	"math"
	"slices"
	"strings"
	"time"
)

// Limits are the stuck thresholds: how long a delivery may stay in a live status. They must not
// change once in use.
type Limits struct {
	// Status holds the default threshold of each status. A missing entry or 0 means none.
	Status map[Status]time.Duration
	// Where holds thresholds for single dimension values. The last matching one applies.
	Where []ValueLimit

	// Silence holds, in its Status and Where, how long a delivery may be without an event before it is stuck too; nil: for ever.
	Silence *Limits
	// AtRisk holds, likewise, for how long before its promised time a delivery is at risk; nil: never.
	AtRisk *Limits
	// Calendars are the working days by which the stuck and silence thresholds count. The last matching one applies.
	Calendars []ValueCalendar
}

// ValueCalendar is the calendar of the deliveries with one dimension value, matched case-insensitively.
type ValueCalendar struct {
	Where    *DimensionValue // nil: all deliveries
	Calendar *Calendar
}

// ValueLimit is the threshold of a status for one dimension value. People type the value, so it is
// matched case-insensitively.
type ValueLimit struct {
	Status    Status
	Dimension Dimension
	Value     string
	After     time.Duration // 0: none
}

// Of returns the threshold of a status for a delivery with these dimensions, or 0 for none.
func (l *Limits) Of(status Status, dimensions *[NumDimensions]string) time.Duration {
	if l == nil {
		return 0
	}
	for i := len(l.Where) - 1; i >= 0; i-- {
		if w := &l.Where[i]; w.Status == status && strings.EqualFold(dimensions[w.Dimension], w.Value) {
			return w.After
		}
	}
	return l.Status[status]
}

// CalendarOf returns the calendar of a delivery with these dimensions, which is nil if all days count.
func (l *Limits) CalendarOf(dimensions *[NumDimensions]string) *Calendar {
	for _, c := range slices.Backward(l.Calendars) {
		if c.Where == nil || strings.EqualFold(dimensions[c.Where.Dimension], c.Where.Value) {
			return c.Calendar
		}
	}
	return nil
}

// StuckAt returns the time after which a live delivery is stuck, or math.MaxInt64 for never. It has waited in its status since
// waiting, and has been silent since active; neither is before its start.
func (l *Limits) StuckAt(status Status, dimensions *[NumDimensions]string, waiting, active int64) int64 {
	at, calendar := int64(math.MaxInt64), l.CalendarOf(dimensions)
	if after := l.Of(status, dimensions); after > 0 {
		at = calendar.Add(waiting, after)
	}
	if after := l.Silence.Of(status, dimensions); after > 0 {
		at = min(at, calendar.Add(active, after))
	}
	return at
}

// Punctuality returns how a delivery stands with its promise at the time now.
func (l *Limits) Punctuality(d *Delivery, now int64) Punctuality {
	switch margin := l.AtRisk.Of(d.Status, &d.Dimensions); {
	case d.Closed || d.PromisedBy == 0 || !d.Arrival.Awaited():
		return d.Punctuality
	case d.PromisedBy < now:
		return Overdue
	case margin > 0 && d.PromisedBy-now <= int64(margin):
		return AtRisk
	}
	return NotJudged
}

// Least returns the minimum threshold of a status, or 0 for none, and whether it applies to all
// deliveries.
func (l *Limits) Least(status Status) (minAfter time.Duration, same bool) {
	if l == nil {
		return 0, true
	}
	minAfter, same = l.Status[status], true
	for _, w := range l.Where {
		if w.Status != status || w.After == minAfter {
			continue
		}
		same = false
		if minAfter == 0 || w.After != 0 && w.After < minAfter {
			minAfter = w.After
		}
	}
	return minAfter, same
}
