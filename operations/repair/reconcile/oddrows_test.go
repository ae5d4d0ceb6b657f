package reconcile

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

func TestARowWithoutAUsableTimeIsPresentAndNotProved(t *testing.T) {
	for _, c := range []struct {
		event, row, notProved string
		coverage              comparison.Coverage
	}{
		{"a CREATED 10:00", "a CREATED", "stuck", comparison.CoversCounts},
		{"a CREATED 10:00", "a DELIVERED 10:00-4400d", "live", comparison.CoversLittle},
		{"a FAILED 12:00", "a FAILED updated_at=0000-00-00", "closed", comparison.CoversCounts},
		{"a ASSIGNED 10:00", "a CREATED 11:00; a ASSIGNED", "stuck", comparison.CoversCounts},
		{"", "a CREATED", "live", comparison.CoversLittle},
	} {
		table := example{
			events: c.event + "; b CREATED 10:00", rows: c.row + "; b FAILED 11:00", flags: "--remove-missing",
		}.count(t)
		before := table.state("a")
		verdict := table.report().verdict()
		named := strings.Contains(strings.Join(table.report().Notes, "\n"), "1 row without a usable time, such as a:")
		require.Equal(t, c.notProved == "live", named, c.row)

		table.apply()

		require.Equal(t, int64(1), verdict.Differences(), c.row)
		require.Equal(t, []string{c.notProved}, verdict.NotProved, c.row)
		isWronglyLive := c.notProved == "live" && c.event != ""
		require.Equal(t, isWronglyLive, slices.Contains(verdict.Contradicted, "a"), c.row)
		require.Contains(t, verdict.Contradicted, "b")
		require.Equal(t, c.coverage, verdict.Coverage, c.row)
		require.Equal(t, []string{before, "FAILED 11:00"}, []string{table.state("a"), table.state("b")}, c.row)
	}
}

// In Berlin, 02:30 on 26 October 2025 was at 00:30 and at 01:30 UTC.
func TestATimeInTheRepeatedHourIsNotProved(t *testing.T) {
	table := example{
		events: "12*a DELIVERED 01:30-25d promised_by=01:10-25d; b CREATED 01:30-25d; c CREATED 23:00-26d",
		zone:   "Europe/Berlin", month: true,
	}.count(t)
	table.csv = "delivery_id,status,occurred_at,closed_at,promised_by,region\n" +
		"b,CREATED,2025-10-26 02:30:00,,,\nc,ASSIGNED,2025-10-26 02:30:00,,,\n"
	for _, id := range exampleIDs("12*a") {
		table.csv += id + ",DELIVERED,2025-10-26 02:30:00,2025-10-26 02:30:00,2025-10-26 02:10:00,\n"
	}

	require.Empty(t, table.refusals())
	require.Equal(t, "other_status missed_event", findings(table.report()), "of c")
	require.Subset(t, table.report().unproved, []string{"closed", "on_time", "stuck"})

	table.csv = strings.ReplaceAll(table.csv, "02:10:00,\n", "02:10:00,seoul\n")
	table.apply()
	require.Equal(t, "DELIVERED 01:30", table.state("a0"), "after its region was corrected")

	table.csv = strings.ReplaceAll(table.csv, "02:30:00,,", "02:30:00+02,,")
	require.Equal(t, "other_since status_time", findings(table.report()), "of b, whose time has an offset")
}

func TestOnlyAnExplicitTimeMovesTheStartOfAStatusLater(t *testing.T) {
	for row, want := range map[string]string{
		"15:00":                   "12:00",
		"09:00":                   "09:00",
		"15:00 region=seoul":      "12:00",
		"15:00 updated_at=16:00":  "15:00",
		"status_changed_at=15:00": "15:00",
		"status_changed_at=15:00 updated_at=16:00": "15:00",
		"payment_status_at=15:00 updated_at=16:00": "12:00",
	} {
		table := example{events: "a PICKED_UP 12:00", rows: "a PICKED_UP " + row}.count(t)

		table.apply()

		require.Equal(t, "PICKED_UP "+want, table.state("a"), row)
	}
	r := example{events: "a PICKED_UP 12:00", rows: "a PICKED_UP 15:00"}.count(t).report()
	require.NoError(t, r.Err())
	require.Contains(t, r.NotProved[0], "export updated_at too, or name it status_changed_at")
}

func TestASlightlyLaterClosingIsNotProvedAndNotApplied(t *testing.T) {
	for _, c := range []struct{ row, found, notProved, closed string }{
		{"closed_at=14:45", "", "closed on_time", "13:50"},
		{"closed_at=13:58", "", "closed", "13:50"},
		{"closed_at=14:45 region=seoul", "other_attributes event_attributes", "", "13:50"},
		{"closed_at=14:46", "other_closed_at event_time", "", "14:46"},
	} {
		table := example{
			events: "a DELIVERED 13:50 promised_by=14:00", rows: "a DELIVERED updated_at=15:00 promised_by=14:00 " + c.row,
		}.count(t)
		require.Equal(t, c.found, findings(table.report()), c.row)
		require.Equal(t, c.notProved, strings.Join(table.report().unproved, " "), c.row)

		table.apply()

		require.Equal(t, "DELIVERED "+c.closed, table.state("a"), c.row)
		require.Empty(t, findings(table.report()), c.row)
	}
}

func TestACorrectionKeepsTheBlanksOfAGroup(t *testing.T) {
	table := example{
		events: "a CREATED 10:00 region=west··; b CREATED 10:00 region=east; d CREATED 10:00 region=east·",
		rows:   "a ASSIGNED 11:00 region=west; b ASSIGNED 11:00 region=east; c CREATED 11:00 region=west; d FAILED 11:00 region=east",
	}.count(t)

	table.apply()

	require.Empty(t, findings(table.report()))
	for id, want := range map[string]string{"a": "west  ", "b": "east", "c": "west  ", "d": "east "} {
		require.Equal(t, want, table.partitions[partitionOf(id)].Row(id).Dimensions[model.Region].Value, id)
	}
}

func TestAnExportStartsNoGroupWithADamagedValue(t *testing.T) {
	const rows = "delivery_id,status,occurred_at,region\n" +
		"a,CREATED,2025-10-26T10:00:00Z,west\nc,CREATED,2025-10-26T10:00:00Z,w\nb,ASSIGNED,2025-10-26T11:00:00Z,"
	for cell, want := range map[string]string{
		"we": "süd", "su\u0308d\n": "süd", "we\n": "we", "west": "west", "w": "w", "north": "north",
	} {
		table := example{events: "a CREATED 10:00-25d region=west; b CREATED 10:00-25d region=süd", month: true}.count(t)
		table.csv = rows + cell

		table.apply()

		row := table.partitions[partitionOf("b")].Row("b")
		require.Equal(t, want, row.Dimensions[model.Region].Value, "%q", cell)
		require.Equal(t, "ASSIGNED", model.BuiltinLifecycle().Name(row.Latest.Status), "%q", cell)
	}
}
