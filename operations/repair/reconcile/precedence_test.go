package reconcile

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/terminal"
)

func TestNoUnattendedCommandUndoesANewerEvent(t *testing.T) {
	const attempts = "a DELIVERING 10:00 sequence=1; a FAILED 11:00 sequence=2; a DELIVERING 12:00"
	for name, c := range map[string]struct {
		events, row string
		resent      bool
	}{
		"a return":            {events: "a DELIVERED 11:00; a RETURNED 12:00", row: "a DELIVERED 11:00"},
		"a return after days": {events: "a DELIVERED 11:00-3d; a RETURNING 12:00", row: "a DELIVERED 11:00-3d"},
		"a reassignment":      {events: "a PICKED_UP 11:00; a ASSIGNED 12:00", row: "a PICKED_UP 11:00"},
		"a second attempt":    {events: attempts, row: "a FAILED 11:00"},
		"a new sequence":      {events: attempts + " sequence=3", row: "a FAILED 11:00 sequence=2"},
		"an old sequence":     {attempts + " sequence=1", "a FAILED 11:00 sequence=2", true},
		"a row updated since": {attempts, "a FAILED updated_at=13:00", true},
		"a lost outcome":      {"a CREATED 10:00; a ASSIGNED 12:00", "a CANCELLED 11:00", true},
	} {
		for flags, trusted := range map[string]bool{
			"--repair --record": false, "--apply": false,
			"--repair": true, "--apply --override=backwards": true, "--repair --record --override=age": true,
		} {
			table := example{events: c.events + current, rows: c.row + current, flags: flags}.count(t)
			before := table.state("a")

			table.apply()

			if trusted || c.resent {
				require.Empty(t, findings(table.report()), "%s, %s", name, flags)
				continue
			}
			require.Equal(t, before, table.state("a"), "%s, %s", name, flags)
			require.Equal(t, leftTrailing, table.report().Differences[0].left, "%s, %s", name, flags)
		}
	}
}

func TestAnOutcomeThatFinalOverrulesIsLeftOut(t *testing.T) {
	for events, row := range map[string]string{
		"a DELIVERED 10:00; a RETURNED 12:00":       "a RETURNED 12:00",
		"a DELIVERED 10:00; a RETURNED 10:00:20":    "a RETURNED 10:00:20",
		"a DELIVERED 10:00":                         "a RETURNED updated_at=12:00 closed_at=10:00",
		"a DELIVERED 10:00-3d; a RETURNED 12:00-3d": "a RETURNED 12:00-3d",
		"a DELIVERED 10:00-3d; a RETURNED 12:00":    "a RETURNED 12:00",
	} {
		for _, flags := range []string{"", "--repair", "--repair --record"} {
			x := example{events: events + current, rows: row + current, flags: flags, profile: "final: [DELIVERED]"}
			table := x.count(t)

			table.apply()

			r := table.report()
			require.NoError(t, r.Err(), x)
			require.Zero(t, r.verdict().Differences(), x)
			require.EqualValues(t, 1, r.verdict().LeftOut, x)
			var text strings.Builder
			require.NoError(t, r.Write(terminal.NewPrinter(&text), terminal.NewPrinter(io.Discard), "text", Sequel{}))
			require.Regexp(t, `0 different\n1 left out: .* add it to final in the profile`, text.String())
		}
	}

	advised := example{events: "a DELIVERED 10:00; a RETURNED 12:00", profile: "final: [DELIVERED, RETURNED]"}
	require.Equal(t, "RETURNED 12:00", advised.count(t).state("a"))
	misread := example{events: "a DELIVERED 10:00", rows: "a RETURNED 10:00", profile: "final: [DELIVERED]"}
	require.EqualValues(t, 1, misread.count(t).report().verdict().Differences())
}

func TestOnlyAnExportThatLacksSeveralStatusChangesIsStalled(t *testing.T) {
	const before = "3*a CREATED 10:00; 4*b CREATED 10:00; z CREATED 12:00:01; "
	for name, c := range map[string]struct {
		events, rows, flags string
		stalled             bool
	}{
		"later steps":            {events: "3*a ASSIGNED 13:00", stalled: true},
		"later closings":         {events: "3*a DELIVERED 13:00", stalled: true},
		"new deliveries":         {events: "3*c CREATED 13:00", stalled: true},
		"a quiet night":          {},
		"two changes":            {events: "2*a ASSIGNED 13:00"},
		"repeated statuses":      {events: "3*a CREATED 13:00", rows: "3*a CANCELLED 11:00"},
		"just after the row":     {events: "3*a ASSIGNED 12:00:50"},
		"after the query":        {events: "3*a ASSIGNED 20:00:30"},
		"closed by hand":         {events: "3*a CANCELLED 13:00 by=close"},
		"an export of live rows": {events: "3*c DELIVERED 13:00"},
		"rows keep their times":  {events: "3*a ASSIGNED 13:00; 4*b ASSIGNED 14:00", rows: "4*b ASSIGNED 10:00"},
		"the override":           {events: "3*a ASSIGNED 13:00", flags: "--override=age"},
	} {
		table := example{events: before + c.events, rows: before + c.rows, flags: "--record " + c.flags}.count(t)

		require.Equal(t, c.stalled, table.comparer().stall(table.options()) != nil, name)
	}
}
