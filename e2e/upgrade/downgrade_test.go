//go:build e2e

package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// With --accept-new-meaning, release 0.3.0 opens a table of semantics version 4 and discards its endings. After
// the next upgrade the counts are wrong, so they must warn, and the repair in the warning must correct them.
func TestARollingUpgradeAfterALossOfEndingsWarnsUntilItIsRepaired(t *testing.T) {
	t.Parallel()
	previous := binaryOf(t, release030)
	a := scenario.NewBackdated(t)
	a.Replica = newReplaceable(a.Deployment, "one", nil)
	restart := func(with replica.Binary, flags ...string) {
		a.Replica.SetFlags(slices.Concat(flags, a.ServeFlags, []string{"--session-timeout=6s", "--allow-unsafe"})...)
		replaceBinary(a.Deployment, a.Replica, with)
	}
	ended, open := scenario.Trips("ended", 200, 4*scenario.Day, 3*scenario.Day, "DELIVERED"), scenario.Trips("open", 40, 3*time.Hour, 2*time.Hour, "CREATED")
	a.Write(a.Events(), slices.Concat(ended, open, scenario.Trips("test", 25, 3*time.Hour, 2*time.Hour, "CREATED"))...)
	restart(harness.Binary)
	a.CountsAtEnd(a.Replica)
	a.AwaitEnding("ended-199")
	var tests []string
	for i := range 25 {
		tests = append(tests, fmt.Sprint("test-", i))
	}
	a.MustRun([]string{"remove"}, append(tests, "--reason=test orders")...)
	require.EqualValues(t, 40, a.CountsAtEnd(a.Replica).Live)

	restart(previous, "--accept-new-meaning")
	harness.Eventually(t, "release 0.3.0 has rewritten the table", func() (string, bool) {
		counts, err := a.Replica.Counts(t.Context(), "")
		return fmt.Sprint(counts, err), counts.Live == 65
	})
	restart(harness.Binary)
	a.Write(a.Events(), scenario.Trips("ended", 200, 2*time.Hour, time.Hour, "DELIVERED")...) // settlements
	wrong := a.CountsAtEnd(a.Replica)
	require.Equal(t, []int64{65, 200}, []int64{wrong.Live, wrong.Closed["DELIVERED"]})
	require.Len(t, wrong.Warnings, 1)
	require.Equal(t, []string{"events_lost", "endings_missing"}, []string{wrong.Warnings[0].Type, wrong.Warnings[0].Reason})

	export := "delivery_id,status,occurred_at,closed_at,region\n"
	for _, h := range slices.Concat(ended, open) {
		at, closedAt := harness.BaseTime.Add(-h.Ago).Format(time.RFC3339), ""
		if h.Status == "DELIVERED" {
			closedAt = at
		}
		export += strings.Join([]string{h.ID, h.Status, at, closedAt, h.Region}, ",") + "\n"
	}
	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte(export), 0o600))
	restart(harness.Binary, "--accept-new-meaning") // enables endings again
	harness.Eventually(t, "the removals apply again", func() (string, bool) {
		counts := a.CountsAtEnd(a.Replica)
		return fmt.Sprint(counts), counts.Live == 40
	})
	printed := regexp.MustCompile(`deliverystat (reconcile FILE --as-of=now --repair) .*deliverystat (warnings acknowledge \w+)`).FindStringSubmatch(wrong.Warnings[0].Detail)
	require.NotNil(t, printed, wrong.Warnings[0].Detail)
	a.FollowRepair(strings.Fields(strings.Replace(printed[1], "FILE", file, 1)))
	a.MustRun(strings.Fields(printed[2]))

	a.MustRun(a.PrescribedReread())

	restart(harness.Binary)
	harness.AwaitWarningTypes(t, a.Replica)
	repaired := a.CountsAtEnd(a.Replica)
	require.Equal(t, []int64{40, 0}, []int64{repaired.Live, repaired.Closed["DELIVERED"]})
}
