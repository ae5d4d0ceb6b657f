//go:build e2e

package upgrade_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// After the upgrade all sources are young, so the outage holds the vans too, as it did before.
func TestARollingUpgradeDuringAnOutageClearsNothingAndRaisesWhatWasHeld(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	const died = 3 * time.Hour
	g := scenario.NewGrocer(scenario.NewNotifying(scenario.NewFeed(t, true)))
	g.SendBackdated(g.ShopEvents, []scenario.FeedEvent{{ID: "old", Status: "CREATED", Ago: 5 * time.Hour, Members: `,"promised_by":"` + g.Ago(4*time.Hour) + `"`}})
	g.Produce(g.CarrierRecords(died)...)
	g.StartHeartbeats()
	flags := slices.Concat(g.ServeFlags, g.Flags, []string{"--allow-unsafe", "--session-timeout=6s"})
	g.Replicas = nil
	for _, name := range []string{"first", "second"} {
		r := newReplaceable(g.Deployment, name, flags)
		replaceBinary(g.Deployment, r, releasedBinary(t))
		g.Replicas = append(g.Replicas, r)
	}
	g.ExpectNext("old overdue raised promise_passed backdated")
	promise := g.Promise(map[string]string{"unmarked": "ASSIGNED", "punctual": "ASSIGNED"})

	for _, r := range g.Replicas {
		replaceBinary(g.Deployment, r, harness.Binary)
	}
	g.AwaitWriter("a round is complete", func(time.Time) bool { return true })
	g.Promise(map[string]string{"marked": "ASSIGNED", "in-van": "PICKED_UP"})
	g.Produce(g.Event("old", "ASSIGNED", scenario.NowInMillis(), ""))
	g.AwaitClock(time.Now().Add(3 * time.Second))
	g.ExpectNoMore()

	g.CatchUp(died, g.ByCarrier("punctual", "DELIVERED", promise.Add(-time.Second)))

	held := []string{"unmarked", "marked", "in-van"}
	g.ExpectNext(held[0]+" overdue raised promise_passed", held[1]+" overdue raised promise_passed", held[2]+" overdue raised promise_passed")
	g.ExpectNoMore()
	for _, id := range held {
		require.True(t, g.Open(id, "overdue").Safe, id)
	}
}
