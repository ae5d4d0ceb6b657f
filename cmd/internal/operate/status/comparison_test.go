package status_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func (d *deployment) runJob(flags string) clitest.Outcome {
	d.t.Helper()
	return d.runAsPrinted("deliverystat reconcile export.csv --repair " + flags + " " + d.config())
}

func (d *deployment) statusMember(path string) gjson.Result {
	d.t.Helper()
	return gjson.Get(d.invoke("status", "--output=json").Stdout, path)
}

func firstLine(got clitest.Outcome) string {
	line, _, _ := strings.Cut(got.Stdout, "\n")
	return line
}

// secondAttempts returns the events of three deliveries that are under way again, and their rows from before that.
func secondAttempts() (events []clitest.Record, rows []string) {
	for i := range 3 {
		events = append(events, clitest.OldEvent(fmt.Sprint("D-", i), "FAILED", 2*time.Hour))
		rows = append(rows, clitest.ExportRow(fmt.Sprint("D-", i), "FAILED", 2*time.Hour))
	}
	for i := range 3 {
		events = append(events, clitest.OldEvent(fmt.Sprint("D-", i), "DELIVERING", 20*time.Minute))
	}
	return events, rows
}

func TestTheDoubtsOfOneComparisonEndAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, _ := install(t, twoLive(), "notify: true")
	d.awaitLive(2)
	d.export(clitest.ExportRow("D-1", "CREATED", 5*time.Minute), clitest.ExportRow("D-2", "DELIVERED", time.Minute))
	require.Zero(t, d.runJob("--as-of=now --record=once").Code)

	notes := strings.Join(d.awaitLive(2).Notes, "\n")
	require.Contains(t, notes, "notifications about up to 1 delivery are not safe")
	require.JSONEq(t, `["differs_from_database"]`, d.statusMember("notifications.doubts").Raw)

	for _, command := range regexp.MustCompile(`deliverystat reconcile FILE( --[\w=-]+)+`).FindAllString(notes, -1) {
		require.Zero(t, d.runAsPrinted(strings.Replace(command, "FILE", "export.csv", 1)+" "+d.config()).Code)
	}
	d.awaitLive(1)
	require.JSONEq(t, `[]`, d.statusMember("notifications.doubts").Raw)
}

func TestTheVerdictNamesDifferencesThatOnlyOneRunHasFound(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, _ := install(t, twoLive())
	d.awaitLive(2)
	d.export(clitest.ExportRow("D-1", "CREATED", 5*time.Minute), clitest.ExportRow("D-2", "DELIVERED", time.Minute))
	require.Zero(t, d.runJob("--as-of=now --record=once").Code)
	d.awaitLive(2)

	got := d.invoke("status")

	require.Zero(t, got.Code)
	require.Equal(t, "Found no problem, but the last comparison with the database has 1 difference.", firstLine(got))

	require.Zero(t, d.runJob("--as-of=now").Code)
	d.awaitLive(1)
	require.Zero(t, d.runJob("--as-of=now --record=once").Code)
	require.Equal(t, "All is well.", firstLine(d.invoke("status")))
}

func TestTheVerdictNamesAComparisonThatWasRefusedOnce(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	var events []clitest.Record
	var rows []string
	for i := range 40 {
		events = append(events, clitest.OldEvent(fmt.Sprint("D-", i), "DELIVERING", time.Hour))
		rows = append(rows, clitest.ExportRow(fmt.Sprint("other-", i), "DELIVERING", time.Hour))
	}
	d, _ := install(t, events)
	d.awaitLive(40)
	d.export(rows...)
	d.runJob("--as-of=now --record=once")
	d.awaitLive(40)

	got := d.invoke("status")

	require.Zero(t, got.Code)
	require.Regexp(t, "^Found no problem, but the last export of the database could not be compared, because .+", firstLine(got))
}

func TestAStalledExportIsNamedAndBlamesNoCount(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	events, rows := secondAttempts()
	d, _ := install(t, events, "notify: true")
	d.awaitLive(3)
	d.export(rows...)

	for range 2 {
		require.Zero(t, d.runJob("--as-of=0s --record=15m").Code)
	}

	require.Contains(t, strings.Join(d.awaitLive(3).Notes, "\n"), "is stalled")
	require.JSONEq(t, `[0,true,[]]`, d.statusMember("[comparison.differences,comparison.stalled,notifications.doubts]").Raw)
	require.Contains(t, rows[2], d.statusMember("comparison.compared_at").Time().Format(time.RFC3339Nano))

	require.Zero(t, d.runJob("--record=1s").Code)
	require.Contains(t, d.await("comparison_overdue").Problems[0].Detail, "check the replica")
}

func TestBothRemediesForRowsBehindTheirEventsWork(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for remedy, live := range map[string]int{"--as-of=1h --record=15m": 4, "--as-of=now": 1} {
		t.Run(remedy, func(t *testing.T) {
			t.Parallel()
			events, rows := secondAttempts()
			d, _ := install(t, append(events, clitest.OldEvent("D-9", "CREATED", time.Minute)))
			d.awaitLive(4)
			d.export(append(rows, clitest.ExportRow("D-9", "CREATED", time.Minute))...)
			d.runJob("--as-of=0s --record=15m")

			second := d.runJob("--as-of=0s --record=15m")

			require.Regexp(t, `left 3 \(database_may_trail\).*subtract that delay from --as-of.*--as-of=now --repair`, second.Stdout)
			require.Regexp(t, `subtract that delay from --as-of.*--repair`, second.Stderr)
			require.Equal(t, 1, d.runAsPrinted(d.awaitLive(4, "differs_from_database").Problems[0].Command).Code)
			require.Contains(t, d.runJob(remedy).Stdout, " 0 remaining")
			d.awaitLive(live, "differs_from_database") // until an export is newer than the recorded one
		})
	}
}

// The query maps a live status to DELIVERED. The person whom the job calls must not be told to apply that export.
func TestStatusDoesNotAdviseTheRepairThatTheJobHasRefused(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	var events []clitest.Record
	var rows []string
	for i := range 40 {
		id, ago, exported := fmt.Sprint("D-", i), time.Duration(10+i)*time.Minute, "DELIVERING"
		if i%3 == 0 {
			exported = "DELIVERED"
		}
		events = append(events, clitest.OldEvent(id, "DELIVERING", ago))
		rows = append(rows, clitest.ExportRow(id, exported, ago))
	}
	d, _ := install(t, events)
	d.awaitLive(40)
	d.export(rows...)
	d.runJob("--as-of=0s --record=15m")
	d.runJob("--as-of=0s --record=15m")

	problem := d.awaitLive(40, "differs_from_database").Problems[0]

	listed := d.runAsPrinted(problem.Command)
	require.Equal(t, 1, listed.Code, "the command only lists the differences")
	require.Regexp(t, `\nCaution: .*check some of the rows`, listed.Stdout)
	require.NotContains(t, listed.Stdout, "run: ")
	onTerminal := clitest.InvokeInTerminal(t, nil, "status", d.config()).Stdout
	require.Contains(t, strings.Join(strings.Fields(onTerminal), " "), "check some of the rows, and repair only if they are right")
	require.Regexp(t, `a faulty query.*check some of the rows.*--repair`, problem.Detail)
	d.awaitLive(40, "differs_from_database")
}
