package archive

import (
	"fmt"
	"strings"
	"time"
)

// Day is a day in UTC, counted from 1970.
type Day int64

// DayOf returns the day of an instant.
func DayOf(t time.Time) Day {
	return Day(t.Truncate(24*time.Hour).Unix() / 86400)
}

// ParseDay parses the format of [Day.String].
func ParseDay(s string) (Day, error) {
	t, err := time.Parse(time.DateOnly, s)
	if err != nil {
		return 0, fmt.Errorf("want a day such as 2026-11-30, got %q", s)
	}
	return DayOf(t), nil
}

// Start returns the first instant of the day.
func (d Day) Start() time.Time { return time.Unix(int64(d)*86400, 0).UTC() }

// String implements fmt.Stringer: 2026-11-30.
func (d Day) String() string { return d.Start().Format(time.DateOnly) }

// firstDay returns the day of the oldest record, and false if there is none.
func firstDay(starts []logStart) (first Day, found bool) {
	for _, b := range starts {
		if d := DayOf(b.first); !b.first.IsZero() && (!found || d < first) {
			first, found = d, true
		}
	}
	return first, found
}

// firstCompleteDay returns the first day of which retention cannot have deleted a record. retention is 0 if it
// is unknown.
func firstCompleteDay(starts []logStart, retention time.Duration, now time.Time) Day {
	firstComplete := Day(0)
	for _, b := range starts {
		switch {
		case b.oldest == 0: // nothing was deleted
		case b.first.IsZero(): // an idle partition whose records have all expired
			firstComplete = max(firstComplete, DayOf(now.Add(-retention))+1)
		default: // deleted records may be from the same day
			firstComplete = max(firstComplete, DayOf(b.first)+1)
		}
	}
	return firstComplete
}

// ranges formats sorted days: "2026-12-01, 2026-12-04 to 2026-12-09".
func ranges(days []Day) string {
	var runs []string
	for i := 0; i < len(days); {
		j := i
		for j+1 < len(days) && days[j+1] == days[j]+1 {
			j++
		}
		text := days[i].String()
		if j > i {
			text += " to " + days[j].String()
		}
		runs = append(runs, text)
		i = j + 1
	}
	return strings.Join(runs, ", ")
}

// discontinuities describes each partition in which the second of two consecutive days does not begin where
// the first ends.
func discontinuities(first, second *Extent) []string {
	var found []string
	if first == nil || !first.sameLog(second) {
		return nil
	}
	for p := range min(len(first.Spans), len(second.Spans)) {
		if till, from := first.Spans[p].Till, second.Spans[p].From; till != from {
			found = append(found, fmt.Sprintf("partition %d ends at offset %d and continues at %d", p, till, from))
		}
	}
	return found
}

// stillInLog reports whether a log still has any record of an object.
func stillInLog(starts []logStart, e *Extent) bool {
	for p := range min(len(starts), len(e.Spans)) {
		if starts[p].oldest < e.Spans[p].Till {
			return true
		}
	}
	return false
}
