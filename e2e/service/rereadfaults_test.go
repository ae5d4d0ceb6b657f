//go:build e2e

package service_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func TestRereadSurvivesKillsLiveEventsAndASecondRun(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the input is large
	c := scenario.NewCorrecting(t, true)
	c.RestartWith(scenario.WrongIDAndRegion)
	two := c.Serve("two", "--dimensions=region", scenario.AcceptNewMeaning)
	harness.AwaitReady(t, two)
	c.SendMisread()
	c.RestartWith(scenario.RightIDAndRegion, scenario.AcceptNewMeaning)
	require.NoError(t, two.Kill())
	require.NoError(t, two.Start())
	harness.AwaitReady(t, two)
	c.AwaitOwns(two, 1)
	command := c.PrescribedReread()

	// Each pickup has the time of its delivery's first event, which is the time that a replacement retracts.
	var sent atomic.Int64
	var live errgroup.Group
	ctx, stop := context.WithCancel(t.Context())
	defer func() { stop(); _ = live.Wait() }() // its error is checked below
	live.Go(func() error {
		for pickups := range slices.Chunk(c.Parcels("P", 39_000, "PICKED_UP", time.Hour, scenario.NorthToSouth), 10) {
			if ctx.Err() != nil {
				break
			}
			sent.Add(int64(len(pickups)))
			if _, err := c.Client.Produce(t.Context(), pickups...); err != nil {
				return err
			}
			harness.Pause(ctx, 50*time.Millisecond)
		}
		return nil
	})
	withMarkers := func() int64 { return 2 * sent.Load() }

	require.NoError(t, c.LaunchUntilItPublishes(command, withMarkers).Kill())
	counts, err := two.Counts(t.Context(), "")
	require.NoError(t, err)
	require.Contains(t, harness.WarningTypes(counts.Warnings), scenario.ProfileChanged)

	second := c.Launch(command)
	first := c.LaunchUntilItPublishes(command, withMarkers)
	require.NoError(t, two.Kill())
	require.NoError(t, two.WipeDisk())
	require.NoError(t, two.Start())
	require.Zero(t, first.Wait(t), first.Output())
	require.Zero(t, second.Wait(t), second.Output())
	stop()
	require.NoError(t, live.Wait())

	harness.AwaitReady(t, two)
	pickedUp := sent.Load()
	c.RequireCorrected(command, scenario.StatusesByRegion, fmt.Sprintf(`[["south",%d,%d]]`, 60_000-pickedUp, pickedUp), 0)
	c.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 60_000 - pickedUp, "PICKED_UP": pickedUp}, Live: 60_000}, c.Replica, two)
}
