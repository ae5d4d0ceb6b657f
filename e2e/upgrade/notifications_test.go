//go:build e2e

package upgrade_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// Release 0.4.0 knows nothing of notifications. What happens while it runs is reported afterwards.
func TestARollingUpgradeAfterARollbackResumesNotifications(t *testing.T) {
	t.Parallel()
	previous := binaryOf(t, release040)
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("2s")
	n.Replica = newReplaceable(n.Deployment, "one", nil)
	n.Replicas = []*replica.Replica{n.Replica}
	flags := slices.Concat(n.Flags, n.ServeFlags, []string{"--session-timeout=6s", "--allow-unsafe"})
	upgrade := func() {
		n.Replica.SetFlags(flags...)
		replaceBinary(n.Deployment, n.Replica, harness.Binary)
	}
	n.StartHeartbeats()
	upgrade()
	n.AwaitRound()
	n.Produce(n.Event("stays", "CREATED", scenario.NowInMillis(), ""), n.Event("ends", "CREATED", scenario.NowInMillis(), ""))
	n.ExpectNext("stays stuck raised time_in_status", "ends stuck raised time_in_status")

	n.Replica.SetFlags(slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return strings.HasPrefix(flag, "--notify") })...)
	replaceBinary(n.Deployment, n.Replica, previous)
	n.Produce(n.Event("ends", "DELIVERED", scenario.NowInMillis(), ""), n.Event("begins", "CREATED", scenario.NowInMillis(), ""))
	harness.AwaitValue(t, n.Replica, "/v1/deliveries?stuck=true&order=id", "deliveries.#.delivery_id", `["begins","stays"]`)
	for _, command := range [][]string{{"topics", "check", "--allow-unsafe"}, {"verify", "--from=events"}} {
		result, err := previous.Run(t.Context(), nil, n.Args(command...)...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, "%v\n%s%s", command, result.Stdout, result.Stderr)
	}

	upgrade()
	n.ExpectNext("ends stuck cleared closed", "begins stuck raised time_in_status")
	n.ExpectNoMore()
}

// Two replicas go from an earlier release to this one and back, one at a time. Notifications are open at each step, so
// each release clears some that the other one has raised.
func TestARollingUpgradeAndRollbackNotifyExactlyOnce(t *testing.T) {
	t.Parallel()
	forReleasesSince(t, release050, notifiesExactlyOnce)
}

func notifiesExactlyOnce(t *testing.T, release string) {
	previous := binaryOf(t, release)
	f := scenario.NewFeed(t, true)
	r := scenario.NewRush(f, math.MaxInt, func(name string, flags ...string) *replica.Replica {
		one := newReplaceable(f.Deployment, name, slices.Concat(f.Flags, flags, []string{"--session-timeout=6s", "--allow-unsafe"}))
		replaceBinary(f.Deployment, one, previous)
		return one
	})
	r.Work()
	for _, release := range []replica.Binary{harness.Binary, previous} {
		for _, one := range r.Replicas {
			require.NotEmpty(t, r.Log.Open)
			replaceBinary(r.Deployment, one, release)
			r.AwaitBothWork()
			r.Work()
		}
	}
	r.EndSoon()
	r.Finish()
}

// Release 0.6.0 marks a notification as in doubt, but never raises it again.
func TestADoubtIsRaisedAgainOnceAcrossUpgradesAndRollbacks(t *testing.T) {
	t.Parallel()
	previous := binaryOf(t, release060)
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.StuckAfter("3s")
	flags := slices.Concat(n.Flags, n.ServeFlags, []string{"--session-timeout=6s", "--allow-unsafe"})
	n.Replica = newReplaceable(n.Deployment, "one", flags)
	n.Replicas = []*replica.Replica{n.Replica}
	n.StartHeartbeats()
	switchTo := func(release replica.Binary, records ...string) {
		replaceBinary(n.Deployment, n.Replica, release)
		n.ExpectNext(records...)
		n.ExpectNoMore()
	}
	switchTo(previous)
	n.RaiseInDoubt("old")
	switchTo(harness.Binary)
	n.RaiseInDoubt("new")
	switchTo(previous)
	n.MustRun([]string{"warnings", "acknowledge", "events_refused"})

	switchTo(harness.Binary, "old stuck cleared doubt_ended", "old stuck raised time_in_status",
		"new stuck cleared doubt_ended", "new stuck raised time_in_status")

	switchTo(previous)
	switchTo(harness.Binary)
	require.True(t, n.Open("old", "stuck").Safe)
	require.True(t, n.Open("new", "stuck").Safe)
}
