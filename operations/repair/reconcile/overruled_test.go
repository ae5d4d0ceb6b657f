package reconcile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnOverruledScanIsNoMissedEvent(t *testing.T) {
	const delivered = "a CREATED 09:00; a DELIVERED 10:00"
	for name, c := range map[string]struct{ profile, events, row string }{
		"after a protected outcome": {"protect: {DELIVERED: 1h}", delivered + "; a DELIVERING 10:30", "a DELIVERING 10:30"},
		"whose event is lost":       {"protect: {DELIVERED: 1h}", delivered, "a DELIVERING 10:30"},
		"after a final outcome":     {"final: [DELIVERED]", delivered + "; a DELIVERING 11:30", "a DELIVERING 11:30"},
	} {
		for _, flags := range []string{"", "--repair", "--repair --record"} {
			report := example{events: c.events, rows: c.row, flags: flags, profile: c.profile}.count(t).report()

			require.Len(t, report.Differences, 1, name)
			require.Equal(t, "overruled_scan", report.Differences[0].Cause, name)
			require.Zero(t, report.Remaining(), name)
			require.Equal(t, strings.HasPrefix(c.profile, "protect"), report.verdict().Protected == 1, name)
			require.Empty(t, report.verdict().Causes, "%s: the warning leaves it out", name)
		}
	}
}

func TestALostScanAfterTheProtectionIsRepaired(t *testing.T) {
	table := example{events: "a CREATED 09:00; a DELIVERED 10:00", rows: "a DELIVERING 11:30", flags: "--repair", profile: "protect: {DELIVERED: 1h}"}.count(t)
	require.Equal(t, "missed_event", table.report().Differences[0].Cause)

	table.apply()

	require.Empty(t, table.report().Differences)
}

// The correction is dated before the scan, which must stay overruled.
func TestARepairOfAProtectedOutcomeDoesNotApplyItsStrayScan(t *testing.T) {
	table := example{
		events: "a CREATED 09:00; a DELIVERED 10:00; a DELIVERING 10:30", rows: "a CANCELLED 10:10 closed_at=10:10",
		flags: "--repair", profile: "protect: {DELIVERED: 1h}",
	}.count(t)

	table.apply()

	require.Empty(t, table.report().Differences)
}

func TestAnExportedRatingIsAnIntendedDifference(t *testing.T) {
	const delivered = "a CREATED 09:00; a DELIVERED 10:00"
	for name, c := range map[string]struct{ profile, events, row string }{
		"with its event":      {"", delivered + "; a RATED 10:30", "a RATED 10:30"},
		"without an event":    {"", delivered, "a RATED 10:30"},
		"after the eviction":  {"", "a CREATED 09:00-3d; a DELIVERED 10:00-3d", "a RATED 10:30"},
		"within a protection": {"protect: {DELIVERED: 1h}", delivered + "; a RATED 10:30", "a RATED 10:30"},
		"after a final one":   {"final: [DELIVERED]", delivered + "; a RATED 11:30", "a RATED 11:30"},
	} {
		for _, flags := range []string{"", "--apply", "--repair", "--repair --record"} {
			report := example{events: c.events, rows: c.row, flags: flags, profile: c.profile}.count(t).report()

			require.Len(t, report.Differences, 1, name)
			require.Equal(t, "overruled_status", report.Differences[0].Cause, name)
			require.Equal(t, leftUnlisted, report.Differences[0].left, name)
			require.Zero(t, report.Remaining(), name)
			require.Zero(t, report.verdict().Protected, name)
			require.Empty(t, report.verdict().Causes, "%s: the warning leaves it out", name)
		}
	}
}

func TestAnUnlistedStatusThatNoOutcomeOverrulesRemainsADifference(t *testing.T) {
	for _, events := range []string{"a CREATED 09:00", "a CREATED 09:00; a DELIVERED 11:00", "a DELIVERED 10:00; a DELIVERING 10:10"} {
		report := example{events: events, rows: "a DISPUTED 10:30"}.count(t).report()

		require.Equal(t, 1, report.Remaining(), events)
		require.Equal(t, "unknown_status", report.Differences[0].Cause, events)
	}
}

func TestARepairKeepsWhatAReturnHasInherited(t *testing.T) {
	const events = "a CREATED 09:00-3d region=seoul order_id=O-1; a DELIVERED 10:00-3d; a RETURNING 10:00"
	for row, differences := range map[string]int{
		"a RETURNING 10:00":                           0,
		"a RETURNING 10:00 region=seoul order_id=O-1": 0,
		"a RETURNING 10:00 region=busan order_id=O-2": 1,
		"a RETURNED 11:00 region=seoul order_id=O-1":  1,
	} {
		table := example{events: events, rows: row, flags: "--repair"}.count(t)
		require.Len(t, table.report().Differences, differences, row)

		table.apply()

		require.Empty(t, table.report().Differences, row)
	}
}
