//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

const (
	slowClockClosing = 30 * time.Hour // ago; before the window of closed deliveries
	slowClockRating  = 20 * time.Hour // ago; within that window
	slowClockIDs     = 6              // of each kind and stage
)

// Release 0.9.0 lets the times decide the closing, so the two releases derive different rows from the same events. Each
// stage of the rollout begins deliveries and continues those of the stage before. Every release must retract what the
// stored row says, or the counts would drift from the rows.
func TestCountsBySequenceEqualTheRowsThroughAnUpgradeAndARollback(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // sessions last a minute
	previous, current := binaryOf(t, release090), harness.Binary
	a := scenario.NewBackdated(t)
	flags := []string{"--allow-unsafe", "--session-timeout=60s", "--order-by=sequence"}
	replicas := []*replica.Replica{newReplaceable(a.Deployment, "left", flags), newReplaceable(a.Deployment, "right", flags)}
	stage := 0
	deploy := func(releases ...replica.Binary) {
		deployEach(a.Deployment, replicas, releases)
		a.Produce(slowClockStage(a, stage)...)
		stage++
		for _, r := range replicas {
			a.CountsAtEnd(r)
			for _, release := range []replica.Binary{previous, current} {
				result, err := release.Run(t.Context(), nil, a.Args("verify", "--url=http://"+r.HTTP)...)
				require.NoError(t, err)
				require.Zero(t, result.ExitCode, "stage %d\n%s%s", stage, result.Stdout, result.Stderr)
			}
		}
		a.MustRun([]string{"verify"})
	}
	requireDelivery := func(id, status string, sinceAgo time.Duration) {
		t.Helper()
		body := harness.AwaitResponse(t, replicas[0], "deliveries/"+id+"?wait=5s&min_position="+a.End())
		require.Equal(t, status, gjson.GetBytes(body, "status").String(), id)
		require.WithinDuration(t, harness.BaseTime.Add(-sinceAgo), gjson.GetBytes(body, "since").Time(), 0, id)
	}

	deploy(previous, previous)
	requireDelivery("untouched-0-0", "DELIVERED", slowClockRating)
	deploy(current, previous)
	deploy(current, current)
	requireDelivery("untouched-0-0", "DELIVERED", slowClockRating)
	for n := range slowClockIDs { // 0.9.0 has begun the deliveries of one partition
		requireDelivery(fmt.Sprint("rated-1-", n), "DELIVERED", slowClockClosing)
		requireDelivery(fmt.Sprint("reused-1-", n), "CREATED", 4*time.Hour)
	}
	require.Equal(t, 1, a.Run([]string{"verify"}, "--from=events").ExitCode, "a replay differs from the rows of 0.9.0")
	a.MustRun([]string{"reread"})
	requireDelivery("untouched-0-0", "DELIVERED", slowClockClosing)
	a.MustRun([]string{"verify"}, "--from=events")

	deploy(previous, current)
	deploy(previous, previous)
	requireDelivery("untouched-2-0", "DELIVERED", slowClockClosing)
	require.Empty(t, a.DeadLetters())
}

// slowClockStage returns the records of one stage of the rollout.
func slowClockStage(a *scenario.Backdated, stage int) (records []kafka.Record) {
	for n := range slowClockIDs {
		id := func(kind string, begun int) string { return fmt.Sprintf("%s-%d-%d", kind, begun, n) }
		for _, kind := range []string{"untouched", "rated", "reused"} {
			records = append(records, a.ClosedByASlowClock(id(kind, stage), slowClockClosing)...)
			records = append(records, a.Step(id(kind, stage), 5, "DELIVERED", slowClockRating))
		}
		records = append(records, a.ClosedByASlowClock(id("evicted", stage), slowClockClosing)...)
		if stage == 0 {
			continue
		}
		records = append(records,
			a.Step(id("rated", stage-1), 6, "DELIVERED", slowClockRating-time.Hour),
			a.Step(id("reused", stage-1), 1, "CREATED", 4*time.Hour),
			a.Step(id("evicted", stage-1), 2, "PICKED_UP", slowClockClosing-2*time.Minute),
		)
		if stage > 1 {
			records = append(records, a.Step(id("reused", stage-2), 2, "ASSIGNED", 3*time.Hour))
		}
	}
	return slices.Concat(records, a.PassTime(time.Hour))
}
