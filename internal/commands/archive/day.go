package archive

import (
	"fmt"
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
