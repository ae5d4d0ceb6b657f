package reconcile

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/internal/terminal"
)

func TestEachDifferenceHasItsCauseAndItsCorrection(t *testing.T) {
	const older = "old DELIVERED 09:00; " // shows that the export has closed rows
	for name, c := range map[string]struct {
		events, rows, flags string
		found, corrected    string
	}{
		"never seen": {
			rows: "a ASSIGNED 19:00", found: "missing never_seen", corrected: "ASSIGNED 19:00",
		},
		"never seen, and closed": {
			rows:  "a DELIVERED updated_at=19:00 closed_at=18:00",
			found: "missing never_seen", corrected: "DELIVERED 18:00",
		},
		"a lost step": {
			events: "a CREATED 18:00", rows: "a ASSIGNED 19:00",
			found: "other_status missed_event", corrected: "ASSIGNED 19:00",
		},
		"a lost step within the minute of an event": {
			events: "a CREATED 18:00:40", rows: "a ASSIGNED 18:00",
			found: "other_status missed_event", corrected: "ASSIGNED 18:00",
		},
		"a lost closing": {
			events: "a PICKED_UP 10:00", rows: "a DELIVERED updated_at=12:00 closed_at=11:00",
			found: "other_status missed_event", corrected: "DELIVERED 11:00",
		},
		"a lost closing without its time": {
			events: "a CREATED 09:00; a PICKED_UP 10:00", rows: "a DELIVERED updated_at=12:00",
			found: "other_status missed_event", corrected: "DELIVERED 10:00",
		},
		"another outcome without its time": {
			events: "a DELIVERED 10:00", rows: "a RETURNED updated_at=12:00",
			found: "other_status missed_event", corrected: "RETURNED 10:00",
		},
		"a lost reopening": {
			events: "a FAILED 10:00", rows: "a PICKED_UP 12:00",
			found: "other_status missed_event", corrected: "PICKED_UP 12:00",
		},
		"abandoned": {
			events: "a ASSIGNED 10:00-7d", rows: "a ASSIGNED 10:00-7d",
			found: "missing abandoned", corrected: "ASSIGNED 10:00",
		},
		"closed by hand": {
			events: "a ASSIGNED 10:00; a CANCELLED 12:00 by=close", rows: "a DELIVERED 13:00",
			found: "other_status closed_by_hand", corrected: "DELIVERED 13:00",
		},
		"removed by hand": {
			events: "a CREATED 10:00; a CREATED 12:00 by=remove", rows: "a ASSIGNED 11:00",
			found: "missing removed", corrected: "ASSIGNED 11:00",
		},
		"marked as removed": {
			events: "a CREATED 10:00", rows: "a CREATED 11:00 removed=true", flags: "--partial",
			found: "live_only_here marked_removed",
		},
		"closed, and marked as removed": {
			events: "a DELIVERED 10:00", rows: "a DELIVERED 11:00 removed=true",
			found: "closed_only_here marked_removed",
		},
		"absent, to be closed": {
			events: older + "a CREATED 10:00", rows: older, flags: "--close-missing",
			found: "live_only_here missed_event", corrected: "CANCELLED 10:00",
		},
		"absent, to be removed": {
			events: older + "a CREATED 10:00", rows: older, flags: "--remove-missing",
			found: "live_only_here missed_event",
		},
		"closed and absent": {
			events: older + "a DELIVERED 10:00; z DELIVERED 11:00", rows: older + "z DELIVERED 11:00",
			flags: "--remove-missing", found: "closed_only_here not_exported",
		},
		"closed by hand and absent": {
			events: older + "a CREATED 10:00; a CANCELLED 12:00 by=close", rows: older, flags: "--remove-missing",
			found: "closed_only_here not_exported",
		},
		"closed on the day before": {
			events: "a DELIVERED 00:10", rows: "a DELIVERED updated_at=00:10 closed_at=23:50-1d",
			found: "other_closed_at event_time", corrected: "DELIVERED 23:50",
		},
		"closed on the day before, without closed_at": {
			events: "a DELIVERED 00:10", rows: "a DELIVERED 23:50-1d",
			found: "other_closed_at event_time", corrected: "DELIVERED 23:50",
		},
		"last updated on the day before": {
			events: "a DELIVERED 00:10", rows: "a DELIVERED updated_at=23:50-1d",
			found: "other_closed_at event_time", corrected: "DELIVERED 23:50",
		},
		"a resent event": {
			events: "a DELIVERED 10:00; a ASSIGNED 12:00" + current, rows: "a DELIVERED updated_at=10:00" + current,
			flags: "--repair", found: "other_status newer_event", corrected: "DELIVERED 10:00",
		},
		"closed hours earlier on the same day": {
			events: "a DELIVERED 14:00", rows: "a DELIVERED 14:00 closed_at=11:00", corrected: "DELIVERED 11:00",
		},
		"closed a little earlier": {
			events: "a DELIVERED 14:00", rows: "a DELIVERED 14:00 closed_at=13:05", corrected: "DELIVERED 14:00",
		},
		"an earlier start of the status": {
			events: "a ASSIGNED 14:00", rows: "a ASSIGNED 12:00",
			found: "other_since status_time", corrected: "ASSIGNED 12:00",
		},
		"another region": {
			events: "a ASSIGNED 14:00 region=seoul", rows: "a ASSIGNED updated_at=15:00 region=busan",
			found: "other_attributes event_attributes", corrected: "ASSIGNED 14:00",
		},
		"a region that no event has": {
			events: "a DELIVERED 14:00", rows: "a DELIVERED updated_at=15:00 region=busan",
			found: "other_attributes event_attributes", corrected: "DELIVERED 14:00",
		},
		"another promise": {
			events: "a ASSIGNED 14:00 promised_by=21:00", rows: "a ASSIGNED 14:00 promised_by=21:01",
			found: "other_schedule event_schedule", corrected: "ASSIGNED 14:00",
		},
	} {
		t.Run(name, func(t *testing.T) {
			table := example{events: c.events, rows: c.rows, flags: c.flags}.count(t)
			require.Equal(t, c.found, findings(table.report()))

			table.apply()

			require.Equal(t, c.corrected, table.state("a"))
			require.Empty(t, findings(table.report()))
		})
	}
}

func TestSomeDifferencesAreLeftAsTheyAre(t *testing.T) {
	for found, x := range map[string]example{
		"other_status newer_event":    {events: "a PICKED_UP 12:00", rows: "a CREATED 10:00"},
		"other_status unknown_status": {events: "a CREATED 10:00", rows: "a AT_HUB 12:00"},
		"live_only_here missed_event": {events: "a CREATED 10:00; b CREATED 11:00", rows: "b CREATED 11:00"},
		"closed_only_here not_exported": {
			events: "a DELIVERED 12:00; b DELIVERED 11:00", rows: "b DELIVERED 11:00", flags: "--close-missing",
		},
	} {
		table := x.count(t)
		before := table.state("a")

		table.apply()

		require.Equal(t, before, table.state("a"), found)
		require.Equal(t, found, findings(table.report()))
		require.Error(t, table.report().Err(), found)
	}
}

func TestWhatIsNoDifference(t *testing.T) {
	const older = "old DELIVERED 09:00; "
	for name, x := range map[string]example{
		"absent from a partial export": {events: older + "a CREATED 10:00", rows: older, flags: "--partial"},
		"closed before the oldest row": {events: older + "a DELIVERED 08:00", rows: older},
		"closed with the oldest row":   {events: older + "a DELIVERED 09:00:30", rows: older},
		"an export of live rows":       {events: "a DELIVERED 12:00; b CREATED 10:00", rows: "b CREATED 10:00"},
		"abandoned and absent":         {events: "a CREATED 10:00-7d;" + older, rows: older},
		"closed by hand and absent":    {events: older + "a CREATED 10:00; a CANCELLED 12:00 by=close", rows: older},
		"an outcome that no row has":   {events: older + "11*a CANCELLED 12:00", rows: older},
		"older than the endings":       {rows: "a DELIVERED 10:00-40d"},
		"unknown, and not dated":       {rows: "a DELIVERED updated_at=10:00"},
		"an empty cell": {
			events: "a CREATED 10:00 region=seoul promised_by=21:00", rows: "a CREATED 10:00",
		},
		"an attribute without counts": {events: "a CREATED 10:00", rows: "a CREATED 10:00 order_id=O-1"},
		"an older row of the same ID": {events: "a ASSIGNED 11:00", rows: "a ASSIGNED 11:00; a CREATED 10:00"},
		"the same unknown status":     {events: "a AT_HUB 11:00", rows: "a at_hub 11:00"},
		"a promise without seconds": {
			events: "a CREATED 10:00 promised_by=21:00:59", rows: "a CREATED 10:00 promised_by=21:00",
		},
		"the start of a closed delivery": {
			events: "a DELIVERED 10:00 starts_at=08:00", rows: "a DELIVERED 10:00 starts_at=09:00",
		},
		"closed before the window": {
			events: "a DELIVERED 19:45-1d region=seoul promised_by=21:00-1d",
			rows:   "a DELIVERED 19:45-2d region=busan promised_by=22:00-1d",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := x.count(t).report()

			require.Empty(t, findings(r))
			require.NoError(t, r.Err())
		})
	}
	tooFewForAFilter := example{events: older + "10*a CANCELLED 12:00; b CANCELLED 08:00", rows: older}
	require.Len(t, tooFewForAFilter.count(t).report().Differences, 10)
}

func TestTheCountsOfAReportAddUp(t *testing.T) {
	r := example{
		events: "4*same CREATED 10:00; 2*moved PICKED_UP 20:00:05; recent PICKED_UP 19:59:55;" +
			"3*lost CREATED 10:00; absent PICKED_UP 19:59:50; shifted DELIVERED 14:00",
		rows: "4*same CREATED 10:00; 2*moved CREATED 10:00; recent CREATED 10:00;" +
			"3*lost DELIVERED 11:00; shifted DELIVERED 12:00; 2*new IN_TRANSIT 12:00; 6*old FAILED 10:00-40d",
	}.count(t).report()

	require.Equal(t, []Count{
		{Status: "CREATED", Export: 7, Table: 7, Moved: -3, Difference: 3},
		{Status: "PICKED_UP", Table: 4, Moved: 3, Difference: 1},
		{Status: "DELIVERING", Export: 2, Difference: -2},
		{Status: "DELIVERED", Export: 4, Table: 1, Difference: -3},
	}, r.Counts)
	require.Equal(t, []int{5, 2, 1, 6}, []int{r.Equal, r.Moved, r.TooRecent, r.NotCompared})
	require.Equal(t, []Alias{{Name: "IN_TRANSIT", Status: "DELIVERING", Rows: 2}}, r.Aliases)
	require.Equal(t, 6, r.Remaining())
}

func TestADifferenceShowsBothValues(t *testing.T) {
	for detail, x := range map[string]example{
		`region "busan", deliverystat "seoul"`: {events: "a CREATED 10:00 region=seoul", rows: "a CREATED 10:00 region=busan"},
		"since 2025-11-20T08:00:00Z, deliverystat 2025-11-20T10:00:00Z": {
			events: "a CREATED 10:00; a CREATED 11:00", rows: "a CREATED 08:00",
		},
		`closed at 2025-11-19T23:00:00Z, deliverystat 2025-11-20T10:00:00Z; region "busan", deliverystat ""`: {
			events: "a DELIVERED 10:00; a DELIVERED 11:00", rows: "a DELIVERED 12:00 closed_at=23:00-1d region=busan",
		},
		"promised_by 2025-11-20T22:00:00Z, deliverystat 2025-11-20T21:00:00Z": {
			events: "a CREATED 10:00 promised_by=21:00", rows: "a CREATED 10:00 promised_by=22:00",
		},
	} {
		differences := x.count(t).report().Differences

		require.Len(t, differences, 1, detail)
		require.Equal(t, detail, differences[0].Detail)
	}
}

// The first export has corrected a delivery that was picked up at 10:00. Midnight is at 15:00.
func TestALaterExportReplacesOnlyAClosingTimeThatWasEstimated(t *testing.T) {
	for name, c := range map[string]struct{ first, flags, found, state string }{
		"undated":           {"a DELIVERED updated_at=17:00", "", "other_closed_at event_time", "DELIVERED 16:00"},
		"dated":             {"a DELIVERED 11:00", "", "", "DELIVERED 11:00"},
		"closed as missing": {"", "--close-missing", "other_status closed_as_missing", "DELIVERED 16:00"},
	} {
		table := example{events: "a PICKED_UP 10:00", rows: c.first, flags: c.flags, zone: "Asia/Seoul"}.count(t)
		table.apply()
		table.rows = "a DELIVERED 16:00"
		table.asOf = exampleTime(t, "20:01")

		require.Equal(t, c.found, findings(table.report()), name)
		table.apply()
		require.Equal(t, c.state, table.state("a"), name)
	}
}

func TestAnExportDoesNotUndoALaterCorrection(t *testing.T) {
	table := example{events: "a CREATED 10:00", rows: "a PICKED_UP 11:00"}.count(t)
	table.apply()
	table.rows = "a CREATED 10:00"
	table.asOf = exampleTime(t, "19:00")

	table.apply()

	require.Equal(t, "PICKED_UP 11:00", table.state("a"))
	require.Equal(t, 1, table.report().Moved)
}

func TestACorrectedStepEndsTheSilenceOfADelivery(t *testing.T) {
	table := example{events: "a CREATED 10:00", rows: "a ASSIGNED updated_at=19:00"}.count(t)

	table.apply()

	row := table.partitions[partitionOf("a")].Row("a")
	require.Equal(t, exampleTime(t, "19:00").UnixNano(), counting.LastEventAt(row))
}

func TestAReportSaysWhyRowsWereNotCompared(t *testing.T) {
	r := example{rows: "3*old DELIVERED 10:00-40d; 2*undated DELIVERED updated_at=10:00"}.count(t).report()
	var text strings.Builder

	require.NoError(t, r.Write(terminal.NewPrinter(&text), terminal.NewPrinter(io.Discard), "text", Sequel{}))

	require.Contains(t, text.String(), "3 closed rows not compared, because they may have ended too long ago")
	require.Contains(t, text.String(), "2 closed rows not compared, because deliverystat lacks them")
	require.Empty(t, r.Notes)
}

func TestTheNotesOfAReport(t *testing.T) {
	for note, x := range map[string]example{
		"the export has no rows": {events: "a DELIVERED 10:00"},
		`such as "a", differ by about an hour`: {
			events: "a DELIVERED 14:00", rows: "a DELIVERED 14:00 closed_at=11:00",
		},
		"has changes until 2025-11-20T20:30:00Z": {rows: "a CREATED 20:30; b CREATED 10:00"},
	} {
		notes := x.count(t).report().Notes

		require.Len(t, notes, 1, note)
		require.Contains(t, notes[0], note)
	}
}

func TestEachCorrectionOfARunHasItsOwnTimes(t *testing.T) {
	table := example{
		events: "a CREATED 09:00; a ASSIGNED 14:00; b CREATED 10:00; c DELIVERED 12:00:40",
		rows:   "a CREATED 14:00; b ASSIGNED 16:00; c PICKED_UP 12:00; d CREATED 17:00",
	}.count(t)

	table.apply()

	for id, want := range map[string]string{
		"a": "CREATED 14:00", "b": "ASSIGNED 16:00", "c": "PICKED_UP 12:00", "d": "CREATED 17:00",
	} {
		require.Equal(t, want, table.state(id), id)
	}
}

func TestWhatTheDeskHasEndedDoesNotShowThatAQueryOmitsAnOutcome(t *testing.T) {
	for _, byHand := range []string{
		"11*b CREATED 10:00; 11*b CANCELLED 11:00 by=close", "11*b CANCELLED 10:00; 11*b CANCELLED 11:00 by=remove",
	} {
		x := example{events: "old DELIVERED 09:00; a CANCELLED 12:00;" + byHand, rows: "old DELIVERED 09:00"}

		require.Equal(t, "closed_only_here not_exported", findings(x.count(t).report()), byHand)
	}
}
