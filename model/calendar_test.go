package model_test

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestACalendarStopsOnDaysOff(t *testing.T) {
	for _, c := range []struct {
		name, zone, from string
		after            time.Duration
		want             string
	}{
		{"a weekend", "Europe/Berlin", "2026-12-11T15:00:00+01:00", 24 * time.Hour, "2026-12-14T15:00:00+01:00"},
		{"a start on a day off", "Europe/Berlin", "2026-12-12T09:00:00+01:00", time.Hour, "2026-12-14T01:00:00+01:00"},
		{"an end at midnight is not exceeded before Monday", "Europe/Berlin", "2026-12-11T23:00:00+01:00", time.Hour, "2026-12-14T00:00:00+01:00"},
		{"a Sunday of 23 hours", "Europe/Berlin", "2027-03-26T15:00:00+01:00", 24 * time.Hour, "2027-03-29T15:00:00+02:00"},
		{"a Friday without midnight", "Africa/Cairo", "2027-04-29T12:00:00+02:00", 35 * time.Hour, "2027-05-03T00:00:00+03:00"},
	} {
		zone, err := time.LoadLocation(c.zone)
		require.NoError(t, err)
		from, err := time.Parse(time.RFC3339, c.from)
		require.NoError(t, err)
		calendar := model.NewCalendar(zone, func(date time.Time) bool { return date.Weekday() != time.Saturday && date.Weekday() != time.Sunday })
		end := calendar.Add(from.UnixNano(), c.after)
		require.Equal(t, c.want, time.Unix(0, end).In(zone).Format(time.RFC3339), c.name)
		require.GreaterOrEqual(t, from.UnixNano(), calendar.Sub(end, c.after), c.name)
		require.Less(t, from.UnixNano(), calendar.Sub(end+1, c.after), c.name)
	}
}

func TestStartOfDayWhereMidnightIsMissingOrRepeated(t *testing.T) {
	for name, starts := range map[string][]string{
		"America/Santiago": {"2026-09-06T01:00:00-03:00", "2027-04-04T00:00:00-04:00"},
		"America/Havana":   {"2026-11-01T00:00:00-04:00", "2027-03-14T01:00:00-04:00"},
		"Asia/Beirut":      {"2027-03-28T01:00:00+03:00"},
		"Atlantic/Azores":  {"2026-10-25T00:00:00Z"},
	} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		for _, want := range starts {
			date, err := time.Parse(time.DateOnly, want[:len(time.DateOnly)])
			require.NoError(t, err)
			require.Equal(t, want, model.StartOfDay(date, zone).Format(time.RFC3339), name)
		}
	}
}
