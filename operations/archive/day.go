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
