package timeparse

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

func TestLocalTimesFollowTheRulesOfLate2026(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ zone, local, want string }{
		{"America/Vancouver", "2026-12-21 19:00:30", "2026-12-22T02:00:30Z"},
		{"America/Vancouver", "2025-12-21 19:00:30", "2025-12-22T03:00:30Z"},
		{"America/Edmonton", "2026-12-21 12:00:00", "2026-12-21T18:00:00Z"},
		{"America/Inuvik", "2026-12-21 12:00:00", "2026-12-21T18:00:00Z"},
		{"America/Winnipeg", "2026-12-21 12:00:00", "2026-12-21T17:00:00Z"},
		{"America/Havana", "2026-12-21 12:00:00", "2026-12-21T16:00:00Z"},
		{"Africa/Casablanca", "2026-12-21 12:00:00", "2026-12-21T12:00:00Z"},
		{"Africa/El_Aaiun", "2026-12-21 12:00:00", "2026-12-21T12:00:00Z"},
		// A producer with older rules still prints the abbreviation that the zone has given up, and means its offset.
		{"America/Vancouver", "2026-12-21 19:00:30 PST", "2026-12-22T03:00:30Z"},
		{"America/Winnipeg", "2027-07-21 12:00:00 CDT", "2027-07-21T17:00:00Z"},
		{"America/Winnipeg", "2027-12-21 12:00:00 CST", "2027-12-21T18:00:00Z"},
	} {
		nanos, problem := Parser{Zone: Zone(c.zone)}.Parse(jsonvalue.Value{Kind: gjson.String, Text: c.local})

		require.Empty(t, problem, c)
		require.Equal(t, c.want, time.Unix(0, nanos).UTC().Format(time.RFC3339), c)
	}
}

func TestZoneDatabaseNamesTheEmbeddedRelease(t *testing.T) {
	t.Parallel()
	require.Equal(t, ZoneDatabase, zoneArchive().Comment)
	require.Greater(t, len(zoneArchive().File), 500)
	for _, file := range zoneArchive().File {
		require.NotNil(t, Zone(file.Name), file.Name)
	}
}
