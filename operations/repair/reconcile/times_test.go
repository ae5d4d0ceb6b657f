package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Midnight is at 15:00 UTC in Seoul, and at 05:00 UTC in New York.
func TestWhichClosingTimesDiffer(t *testing.T) {
	for name, c := range map[string]struct {
		event, row, zone string
		differs          bool
	}{
		"the same day":             {"DELIVERED 15:10", "DELIVERED 14:50", "UTC", false},
		"two days in Seoul":        {"DELIVERED 15:10", "DELIVERED 14:50", "Asia/Seoul", true},
		"two days in New York":     {"DELIVERED 05:10", "DELIVERED 04:50", "America/New_York", true},
		"two days in UTC":          {"DELIVERED 00:10", "DELIVERED 23:50-1d", "UTC", true},
		"the same day in Seoul":    {"DELIVERED 00:10", "DELIVERED 23:50-1d", "Asia/Seoul", false},
		"a minute earlier":         {"DELIVERED 00:00:30", "DELIVERED 23:59:30-1d", "UTC", false},
		"a minute later":           {"DELIVERED 23:59:30-1d", "DELIVERED 01:00:01 closed_at=00:00:30", "UTC", false},
		"hours later":              {"DELIVERED 23:00-1d", "DELIVERED 03:00 closed_at=02:00", "UTC", true},
		"perhaps a later update":   {"DELIVERED 23:00-1d", "DELIVERED 02:00", "UTC", false},
		"a later update":           {"DELIVERED 23:00-1d", "DELIVERED updated_at=02:00", "UTC", false},
		"only the event is recent": {"DELIVERED 20:10-1d", "DELIVERED 19:50-1d", "UTC", true},
		"only the row is on time":  {"DELIVERED 14:20 promised_by=14:00", "DELIVERED 14:00", "UTC", true},
		"both are on time":         {"DELIVERED 14:20 promised_by=14:20", "DELIVERED 14:00", "UTC", false},
		"both are late":            {"DELIVERED 14:20 promised_by=13:00", "DELIVERED 14:00", "UTC", false},
		"neither on time nor late": {"CANCELLED 14:20 promised_by=14:10", "CANCELLED 14:00", "UTC", false},
	} {
		want := ""
		if c.differs {
			want = "other_closed_at event_time"
		}

		r := example{events: "a " + c.event, rows: "a " + c.row, zone: c.zone}.count(t).report()

		require.Equal(t, want, findings(r), name)
	}
}

// A delivery is stuck if it was picked up before 18:00.
func TestWhichStartsOfALiveStatusDiffer(t *testing.T) {
	for name, c := range map[string]struct {
		event, row string
		differs    bool
	}{
		"stuck by one time":        {"18:10", "17:50", true},
		"within a minute":          {"18:00:30", "17:59:30", false},
		"stuck by neither":         {"18:20", "18:00", false},
		"stuck by both":            {"12:55", "12:00", false},
		"over 55 minutes apart":    {"12:56", "12:00", true},
		"only a last update":       {"12:00", "updated_at=19:00", false},
		"the time of a repetition": {"12:00; a PICKED_UP 19:00", "19:00", false},
		"scheduled for later":      {"18:10 starts_at=19:00", "17:50 starts_at=19:00", false},
	} {
		want := ""
		if c.differs {
			want = "other_since status_time"
		}

		r := example{events: "a PICKED_UP " + c.event, rows: "a PICKED_UP " + c.row}.count(t).report()

		require.Equal(t, want, findings(r), name)
	}
}

// It is 20:00, and the file was saved at 19:00.
func TestWhenAnExportWasTaken(t *testing.T) {
	now := exampleTime(t, "20:00")
	saved := exampleTime(t, "19:00")
	for _, c := range []struct{ flag, newestRow, want string }{
		{"", "18:00", "18:00"},
		{"", "19:30", "19:00"},
		{" NOW ", "18:00", "19:00"},
		{"5m", "18:00", "19:55"},
		{"-5m", "18:00", "19:55"},
		{"2025-11-20T20:00:30Z", "18:00", "20:00:30"},
		{"2025-11-21 03:30:00+09", "18:00", "18:30"},
	} {
		asOf, err := ParseAsOf(c.flag, now, saved)
		require.NoError(t, err, c.flag)
		o := Options{AsOf: asOf, Saved: saved}

		got := o.asOf(exampleTime(t, c.newestRow).UnixNano())

		require.Equal(t, exampleTime(t, c.want), time.Unix(0, got).UTC(), "%+v", c)
	}
	for flag, reason := range map[string]string{
		"2025-11-20T20:02:00Z": "in the future",
		"1970-01-01T00:00:00Z": "before 2015",
		"2025-11-20 18:00":     "with a zone",
	} {
		_, err := ParseAsOf(flag, now, saved)
		require.ErrorContains(t, err, reason)
	}
}
