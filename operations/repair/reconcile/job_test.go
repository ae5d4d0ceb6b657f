package reconcile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

// The job runs at 19:45 and 20:00. Few deliveries are live, and 400 closed two days ago, before a day off.
func TestBeyondASmallShareAJobCorrectsOnlyWhatLooksLikeALoss(t *testing.T) {
	const (
		business  = "; 400*done DELIVERED 10:00-2d" + current
		underWay  = "20*a PICKED_UP 19:10; 10*b PICKED_UP 19:20"
		allDay    = "4*a PICKED_UP 11:00; 4*b PICKED_UP 14:00; 4*c PICKED_UP 17:00"
		scattered = "4*a DELIVERED 11:20; 4*b DELIVERED 14:20; 4*c DELIVERED 17:20"
	)
	for name, c := range map[string]struct {
		events, rows string
		corrected    int
	}{
		"a burst":               {spread("PICKED_UP", 0), spread("DELIVERED", 22), 30},
		"a burst of new orders": {"", spread("CREATED", 22), 30},
		"lost first events":     {"30*a ASSIGNED 19:30", "30*a ASSIGNED 19:30 region=seoul", 30},
		"the losses of a day":   {allDay, scattered, 12},
		"beside deleted rows":   {"14*gone CREATED 10:00; 2*a PICKED_UP 19:10", "2*a CANCELLED 19:10", 2},

		"two statements":        {underWay, "20*a DELIVERED 19:22; 10*b DELIVERED 19:42", 0},
		"an import of orders":   {"", "30*a CREATED 19:30", 0},
		"a filled column":       {"30*a ASSIGNED 19:00", "30*a ASSIGNED updated_at=19:30 region=seoul", 0},
		"another database":      {"40*gone CREATED 10:00", "6*test CREATED 19:30", 0},
		"and other regions":     {"40*a CREATED 10:00", "40*a CREATED 10:00 region=seoul; 6*test CREATED 19:30", 0},
		"too large a burst":     {"110*a PICKED_UP 19:10", "110*a DELIVERED 19:30", 0},
		"too many have stopped": {"20*a PICKED_UP 11:00; 20*b PICKED_UP 14:00", "20*a FAILED 12:00; 20*b FAILED 15:00", 0},
		"a renamed field":       {"30*a CREATED 19:30", "30*a CREATED 19:30 region=seoul", 0},
		"a wrong status":        {underWay, "20*a DELIVERED 19:10; 10*b DELIVERED 19:20", 0},
		"and touched rows":      {underWay, "20*a DELIVERED 19:30; 10*b DELIVERED 19:20", 0},
		"and the query's time":  {underWay, "20*a DELIVERED 19:59; 10*b DELIVERED 19:59", 0},
		"and stopped events":    {allDay, "4*a DELIVERED 11:00; 4*b DELIVERED 14:00; 4*c DELIVERED 17:00", 0},
		"and slow commits":      {"20*a PICKED_UP 19:30; 10*b PICKED_UP 19:50", "20*a FAILED 19:33; 10*b FAILED 19:53", 0},
		"swapped statuses":      {"8*a ASSIGNED 19:10; 8*b PICKED_UP 19:10", "8*a PICKED_UP 19:10; 8*b ASSIGNED 19:10", 0},
	} {
		table := example{events: c.events + business, rows: c.rows + business, flags: "--repair --record"}.count(t)

		report, previous := table.secondRun()

		require.Equal(t, c.corrected, report.having(func(d *Difference) bool { return d.left == "" }), name)
		if c.corrected == 0 {
			require.NotNil(t, comparison.Next(previous, report.verdict()).Warning, name)
		}
	}
}

// With such a flag, the deliveries that the export lacks are no longer left from the start.
func TestAJobThatEndsMissingDeliveriesTakesNothingFromAnotherDatabase(t *testing.T) {
	const business = "; 500*live CREATED 12:00" + current
	for _, flag := range []string{"--remove-missing", "--close-missing"} {
		for lacking, corrected := range map[int]int{26: 6, 27: 0} {
			table := example{
				events: fmt.Sprint(lacking, "*gone CREATED 10:00", business), rows: "6*test CREATED 19:30" + business,
				flags: "--repair --record " + flag,
			}.count(t)

			report, _ := table.secondRun()

			require.Equal(t, corrected, report.having(func(d *Difference) bool { return d.left == "" }), "%s, %d", flag, lacking)
		}
	}
}

// The business closes 60 deliveries a minute, and the export has whole minutes. The last 20 minutes are lost.
func TestAJobHealsALargeLossAtOnceIfEventsHaveShownThatPace(t *testing.T) {
	const newest = "; z CREATED 19:59"
	closings := func(from, to int, fields string) string {
		var all []string
		for minute := from; minute < to; minute++ {
			all = append(all, fmt.Sprintf("60*m%d- DELIVERED %02d:%02d %s", minute, 17+minute/60, minute%60, fields))
		}
		return strings.Join(all, "; ")
	}
	underWay := strings.ReplaceAll(closings(120, 140, ""), "DELIVERED 19", "PICKED_UP 18")
	for origin, corrected := range map[string]int{"": 1200, "by=reconcile": 0} {
		table := example{
			events: closings(0, 120, origin) + "; " + underWay + newest, rows: closings(0, 140, "") + newest, flags: "--repair --record",
		}.count(t)

		report, _ := table.secondRun()

		require.Len(t, report.Differences, 1200)
		require.Equal(t, corrected, report.having(func(d *Difference) bool { return d.left == "" }), origin)
	}
}

func TestTheRestOfARefusedStatementIsNoSmallShare(t *testing.T) {
	const business = "; 500*live CREATED 12:00" + current
	table := example{events: "12*a PICKED_UP 19:00" + business, rows: "12*a CANCELLED 19:30" + business, flags: "--repair --record"}.count(t)
	report, previous := table.secondRun()
	require.Empty(t, report.Differences[0].left)

	previous.Suspect = true
	table.comparer().limitJob(report, previous)

	require.Equal(t, 12, report.having(func(d *Difference) bool { return d.left == leftLargeShare }))
}

// The row of b follows its event too closely to show a step. Without that row, the statement would be too small to refuse.
func TestARowJustAfterItsEventBelongsToARefusedStatement(t *testing.T) {
	const business = "; 500*live CREATED 12:00" + current
	table := example{
		events: "9*a PICKED_UP 19:00; b PICKED_UP 19:29" + business, rows: "9*a CANCELLED 19:30; b CANCELLED 19:30" + business,
		flags: "--repair --record",
	}.count(t)
	report, previous := table.secondRun()

	previous.Suspect = true
	table.comparer().limitJob(report, previous)

	require.Equal(t, 10, report.having(func(d *Difference) bool { return d.left == leftLargeShare }))
}

// The statement has set closed_at to the promise where that had passed, so those rows have many closing times.
func TestBackdatedClosingsWaitWithTheirStatement(t *testing.T) {
	const business = "; 480*live CREATED 12:00; 3000*done DELIVERED 10:00-2d" + current
	events, rows := "80*a PICKED_UP 17:00", "80*a DELIVERED updated_at=19:30 closed_at=19:30"
	for i := range 40 {
		events += fmt.Sprintf("; b%d PICKED_UP 17:00", i)
		rows += fmt.Sprintf("; b%d DELIVERED updated_at=19:30 closed_at=18:%02d", i, i)
	}

	report, _ := example{events: events + business, rows: rows + business, flags: "--repair --record"}.count(t).secondRun()

	require.Len(t, report.Differences, 120)
	require.Equal(t, 120, report.having(func(d *Difference) bool { return d.left == leftLargeShare }))
}

// secondRun returns the report of a job whose previous run has found the same differences, and the record of that run.
func (x *exampleTable) secondRun() (*Report, *comparison.Record) {
	x.t.Helper()
	report := x.report()
	first := report.verdict()
	first.ComparedAt = x.asOf.Add(-15 * time.Minute)
	o := x.options()
	o.Previous = comparison.Next(nil, first)
	require.NoError(x.t, x.comparer().admit(report, o))
	return report, o.Previous
}

// spread returns the steps of 30 deliveries within 20 minutes, from a minute after 19:00.
func spread(status string, minute int) string {
	var steps []string
	for i := range 30 {
		steps = append(steps, fmt.Sprintf("a%d %s 19:%02d", i, status, minute+i*2/3))
	}
	return strings.Join(steps, "; ")
}
