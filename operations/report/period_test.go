package report_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/timeparse"
	"deliverystat/operations/report"
)

func TestLastMonthIsThatOfTheZone(t *testing.T) {
	for _, c := range []struct{ now, zone, from, to, text string }{
		{"2026-12-31T15:00:00Z", "UTC", "2026-11-01T00:00:00Z", "2026-12-01T00:00:00Z", "In November 2026 (UTC)"},
		{"2026-12-31T15:00:00Z", "Asia/Seoul", "2026-12-01T00:00:00+09:00", "2027-01-01T00:00:00+09:00", "In December 2026 (Asia/Seoul)"},
		{"2027-03-31T12:00:00Z", "UTC", "2027-02-01T00:00:00Z", "2027-03-01T00:00:00Z", "In February 2027 (UTC)"},
		// That month had no first midnight.
		{"2023-11-15T12:00:00Z", "America/Asuncion", "2023-10-01T01:00:00-03:00", "2023-11-01T00:00:00-03:00", "In October 2023 (America/Asuncion)"},
	} {
		now, err := time.Parse(time.RFC3339, c.now)
		require.NoError(t, err)

		got := report.LastMonth(now, timeparse.Zone(c.zone))

		require.Equal(t, []string{c.from, c.to, c.text}, []string{got.From.Format(time.RFC3339), got.To.Format(time.RFC3339), got.String()})
	}
}
