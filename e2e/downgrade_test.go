//go:build e2e

package e2e_test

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

	"deliverystat/e2e/replica"
)

// With --accept-new-meaning, release 0.3.0 opens a table of semantics version 4 and discards its endings. After
// the next upgrade the counts are wrong, so they must warn, and the repair in the warning must correct them.
func TestARollingUpgradeAfterALossOfEndingsWarnsUntilItIsRepaired(t *testing.T) {
	beforeRelease(t, "TestATableThatComesBackWithoutItsEndingsIsReportedOnce")
	previous := replica.Binary(os.Getenv("E2E_PREVIOUS"))
	if filepath.Base(string(previous)) != "3375c1c" {
		t.Skip("make upgrade-3375c1c runs it, with the binary of release 0.3.0")
	}
	a := newAged(t)
	a.replica = a.replaceable("one", nil)
	restart := func(with replica.Binary, flags ...string) {
		a.replica.SetFlags(slices.Concat(flags, a.serving, []string{"--session-timeout=6s", "--allow-unsafe"})...)
		a.replace(a.replica, with)
	}
	ended, open := trips("ended", 200, 4*oneDay, 3*oneDay, "DELIVERED"), trips("open", 40, 3*time.Hour, 2*time.Hour, "CREATED")
	a.write(a.events(), slices.Concat(ended, open, trips("test", 25, 3*time.Hour, 2*time.Hour, "CREATED"))...)
	restart(binary)
	a.countsAtEnd(a.replica)
	a.awaitEnding("ended-199")
	var tests []string
	for i := range 25 {
		tests = append(tests, fmt.Sprint("test-", i))
	}
	a.mustRun([]string{"remove"}, append(tests, "--reason=test orders")...)
	require.EqualValues(t, 40, a.countsAtEnd(a.replica).Live)

	restart(previous, "--accept-new-meaning")
	eventually(t, "release 0.3.0 has rewritten the table", func() (string, bool) {
		counts, err := a.replica.Counts(t.Context(), "")
		return fmt.Sprint(counts, err), counts.Live == 65
	})
	restart(binary)
	a.write(a.events(), trips("ended", 200, 2*time.Hour, time.Hour, "DELIVERED")...) // settlements
	wrong := a.countsAtEnd(a.replica)
	require.Equal(t, []int64{65, 200}, []int64{wrong.Live, wrong.Closed["DELIVERED"]})
	require.Len(t, wrong.Warnings, 1)
	require.Equal(t, []string{"events_lost", "endings_missing"}, []string{wrong.Warnings[0].Type, wrong.Warnings[0].Reason})

	export := "delivery_id,status,occurred_at,closed_at,region\n"
	for _, h := range slices.Concat(ended, open) {
		at, closedAt := start.Add(-h.ago).Format(time.RFC3339), ""
		if h.status == "DELIVERED" {
			closedAt = at
		}
		export += strings.Join([]string{h.id, h.status, at, closedAt, h.region}, ",") + "\n"
	}
	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte(export), 0o600))
	restart(binary, "--accept-new-meaning") // enables endings again
	eventually(t, "the removals apply again", func() (string, bool) {
		counts := a.countsAtEnd(a.replica)
		return fmt.Sprint(counts), counts.Live == 40
	})
	printed := regexp.MustCompile(`deliverystat (reconcile FILE --apply) .*deliverystat (warnings acknowledge \w+)`).FindStringSubmatch(wrong.Warnings[0].Detail)
	require.NotNil(t, printed, wrong.Warnings[0].Detail)
	a.mustRun(strings.Fields(strings.Replace(printed[1], "FILE", file, 1)), "--as-of=now")
	a.mustRun(strings.Fields(printed[2]))

	a.mustRun(a.prescribed())

	restart(binary)
	awaitWarningTypes(t, a.replica)
	repaired := a.countsAtEnd(a.replica)
	require.Equal(t, []int64{40, 0}, []int64{repaired.Live, repaired.Closed["DELIVERED"]})
}
