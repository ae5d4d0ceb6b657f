//go:build e2e

package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// Release 0.4.0 knows no replacements. It must reject those that it finds, so that responses warn.
func TestARollingUpgradeRepairsARereadThatARollbackInterrupted(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the input is large
	previous := binaryOf(t, release040)
	c := scenario.NewCorrecting(t, true)
	c.Replica = newReplaceable(c.Deployment, "one", nil)
	link := filepath.Join(c.Dir, "one", "deliverystat")
	require.NoError(t, os.Symlink(string(previous), link))
	switchTo := func(with replica.Binary) {
		require.NoError(t, c.Replica.Kill())
		require.NoError(t, os.Remove(link))
		require.NoError(t, os.Symlink(string(with), link))
		c.Start()
	}
	c.RestartWith(scenario.WrongIDAndRegion)
	c.SendMisread()
	switchTo(harness.Binary)
	c.Send("upgraded", 8, "PICKED_UP", time.Hour, scenario.NorthToSouth)
	require.Empty(t, c.Settled().Warnings, "an upgrade changes no profile")

	c.RestartWith(scenario.RightIDAndRegion, scenario.AcceptNewMeaning)
	command := c.PrescribedReread()
	interrupted := c.LaunchUntilItPublishes(command, func() int64 { return 0 })
	switchTo(previous)
	require.NotZero(t, interrupted.Wait(t), "replacements were rejected, so the run is incomplete\n%s", interrupted.Output())
	counts := c.Settled()
	require.Positive(t, counts.AsOf.RejectedEvents)
	require.Equal(t, map[string]int64{"missing_field": counts.AsOf.RejectedEvents}, c.DeadLetters())
	require.Contains(t, harness.WarningTypes(counts.Warnings), "events_refused")

	before := c.Replacements()
	beside := c.Run(command)
	require.Contains(t, beside.Stdout+beside.Stderr, "only adds")
	require.Equal(t, before, c.Replacements())
	require.NotEmpty(t, c.Settled().Warnings, "the counts are still wrong")

	switchTo(harness.Binary)
	require.Equal(t, command, c.PrescribedReread())
	require.Equal(t, command, c.PrintedReread(c.Replica, "events_refused"))
	require.Contains(t, c.Reread(command, 0), fmt.Sprintf("settled %d rejected events", counts.AsOf.RejectedEvents))
	c.RequireCorrected(command, scenario.StatusesByRegion, `[["south",60000,8]]`, 0)
}
