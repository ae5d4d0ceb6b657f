//go:build e2e

package service_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

var suspectRow = regexp.MustCompile(`(?m)^(\w+)-\d+ .*\(suspect: batch of \S+\)`)

// suspectGroups counts the rows that a report marks as suspect.
func suspectGroups(report string) map[string]int {
	groups := map[string]int{}
	for _, row := range suspectRow.FindAllStringSubmatch(report, -1) {
		groups[row[1]]++
	}
	return groups
}

func TestTheJobRepairsALossBesideABatch(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "", 3*time.Hour)
	c.happen(steps{"new", 2, "CREATED", 3 * time.Hour, time.Minute})
	c.update(steps{"depot", 43, "CANCELLED", 2 * time.Hour, 0})
	c.update(steps{"out", 30, "DELIVERED", time.Hour, 20 * time.Minute})

	report := c.runJob(1)

	c.requireLive(872, true)
	require.Contains(t, report, ": 30 corrected, 43 remaining")
	require.Equal(t, map[string]int{"depot": 43}, suspectGroups(report))

	// Five rows of the batch are touched, and two more cancellations are lost.
	c.now = c.now.Add(30 * time.Minute)
	c.update(steps{"depot", 5, "CANCELLED", 29 * time.Minute, 5 * time.Minute})
	c.update(steps{"new", 2, "CANCELLED", 22 * time.Minute, 4 * time.Minute})
	require.Contains(t, c.runJob(1), ": 2 corrected, 43 remaining")

	look := c.Run([]string{"reconcile", c.export(), "--as-of=" + c.now.Format(time.RFC3339), "--in-flight=0s"})
	require.Equal(t, map[string]int{"depot": 43}, suspectGroups(look.Stdout))
	require.Contains(t, look.Stdout, "suspect rows: 43 CANCELLED")
	require.Zero(t, c.repair(0).ExitCode)
	c.now = c.now.Add(30 * time.Minute)
	c.runJob(0)
	c.requireLive(827, false)
}

func TestAStatementsOwnRowsAreRepairedAsTheGuideSays(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "", 0)
	c.update(steps{"depot", 43, "CANCELLED", time.Minute, 0})
	changed := "delivery_id,status,occurred_at,closed_at\n"
	for i := range 43 {
		changed += c.rows[fmt.Sprint("depot-", i)]
	}

	c.MustRun([]string{"reconcile", c.WriteFile("changed.csv", changed)}, strings.Fields("--as-of=now --partial --repair")...)

	c.requireLive(857, false)
}

func TestAWeekOfKnownDifferencesBlocksNoRepair(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "", 3*time.Hour)
	c.happen(steps{"unpaid", 84, "CREATED", 7 * 24 * time.Hour, 7*24*time.Hour - time.Hour})
	for i := range 84 {
		delete(c.rows, fmt.Sprint("unpaid-", i))
	}
	c.update(steps{"out", 30, "DELIVERED", time.Hour, 20 * time.Minute})

	c.runJob(1)

	c.requireLive(954, true)
}

func TestLateEventsKeepNoWarningAfterARepairByHand(t *testing.T) {
	t.Parallel()
	c := newCarrier(t, "", 3*time.Hour)
	// record compares an export that has four rows whose events arrive only afterwards.
	record := func(run int) (exitCode int) {
		c.now = c.now.Add(15 * time.Minute)
		late := c.update(steps{fmt.Sprint("late", run), 4, "CREATED", 10 * time.Minute, 4 * time.Minute})
		exitCode = c.Run([]string{"reconcile", c.export(), "--as-of=" + c.now.Format(time.RFC3339), "--in-flight=0s", "--record=15m"}).ExitCode
		c.Produce(late...)
		c.CountsAtEnd(c.served)
		return exitCode
	}
	c.update(steps{"out", 20, "DELIVERED", time.Hour, 20 * time.Minute})
	require.Equal(t, []int{0, 1}, []int{record(1), record(2)})
	require.Contains(t, c.repair(0).Stdout, ": 20 corrected, 0 remaining")

	require.Zero(t, record(3))

	harness.AwaitValue(t, c.served, "/v1/counts", "as_of.comparison.differences", "4")
	c.requireLive(892, false)
}
