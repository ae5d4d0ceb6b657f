//go:build e2e

package service_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// One of two replicas is killed three times during the load, and comes
// back on its disk or on an empty one. Every response that either API gives
// meanwhile is the truth at the position that the response names, and in the end
// all is exact.
//
// It counts responses, so it has the machine to itself.
func TestResponsesStayExactThroughKills(t *testing.T) {
	d := harness.Install(t)
	one, two := d.Serve("one", "--audit-interval=1s"), d.Serve("two", "--audit-interval=1s")
	harness.AwaitReady(t, one, two)
	watchOne, watchTwo := harness.Watch(t, one), harness.Watch(t, two)

	// Slow enough that the load outlasts three restarts.
	simulation := d.Simulate(append(load, "--rate=12000")...)
	for _, kill := range []struct {
		at   int64 // events in the input
		wipe bool
	}{{60000, false}, {130000, true}, {200000, false}} {
		waitProduced(d, kill.at)
		require.NoError(t, one.Kill())
		if kill.wipe {
			require.NoError(t, one.WipeDisk())
		}
		require.NoError(t, one.Start())
		harness.AwaitReady(t, one)
	}
	truth := simulation.Wait(t)
	d.RequireExact(truth, one, two)
	require.Equal(t, truth.Malformed, harness.Sum(d.DeadLetters()))

	world := d.ModelHistory()
	for _, w := range []*harness.Watcher{watchOne, watchTwo} {
		responses := w.Stop()
		require.Empty(t, w.Unexpected, "replica %s", w.Replica.Name)
		behind, distinct, last := 0, map[string]bool{}, make([]int64, harness.Partitions)
		for _, a := range responses {
			at, err := a.AsOf.Positions(harness.Partitions)
			require.NoError(t, err)
			for p := range at {
				require.GreaterOrEqual(t, at[p], last[p], "replica %s went back in partition %d: %s", w.Replica.Name, p, a.AsOf.Position)
			}
			last = at
			live, closed := world.Counts("", at)
			require.Equal(t, harness.NonZero(harness.Int64Counts(live)), harness.NonZero(a.Counts), "replica %s at %s", w.Replica.Name, a.AsOf.Position)
			require.Equal(t, harness.NonZero(harness.Int64Counts(closed)), harness.NonZero(a.Closed), "replica %s at %s", w.Replica.Name, a.AsOf.Position)
			require.Equal(t, harness.Sum(a.Counts), a.Live)
			distinct[a.AsOf.Position] = true
			if a.AsOf.LagRecords > 0 {
				behind++
			}
		}
		t.Logf("replica %s: %d responses, %d of them behind the end, %d positions", w.Replica.Name, len(responses), behind, len(distinct))
		// Not a measure of speed: without these the test could pass on rejections.
		require.GreaterOrEqual(t, behind, 100, "responses of replica %s that lag", w.Replica.Name)
		require.GreaterOrEqual(t, len(distinct), 30, "positions of replica %s", w.Replica.Name)
	}
	require.Zero(t, watchTwo.Rejections, "the replica that was not killed was ready all the time")
	found, audited := drift(t, two)
	require.True(t, audited, "the rows of each partition were recounted")
	require.Empty(t, harness.NonZero(found), "an audit finds no drift that is none")
}

// A replica that is frozen for longer than its session loses its partitions.
// When it wakes it believes that they are still its own: what it goes on to
// write must count for nothing, and it must find its way back.
func TestAFrozenReplicaDoesNoHarm(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // some faults outlast the timeouts of sessions and transactions
	d := harness.Install(t)
	one, two := d.Serve("one"), d.Serve("two")
	harness.AwaitReady(t, one, two)
	d.AwaitOwns(two, harness.Partitions/2)
	simulation := d.Simulate("--events=60000", "--deliveries=10000", "--rate=3000", "--seed=13", "--duplicates=0.1", "--out-of-order=0.1")
	waitProduced(d, 10000)

	require.NoError(t, one.Pause())
	d.AwaitOwns(two, harness.Partitions)
	require.NoError(t, one.Resume())

	truth := simulation.Wait(t)
	d.RequireExact(truth, one, two)
	d.AwaitOwns(one, harness.Partitions/2)
	d.RequireExact(truth, one, two)
}

// A replica dies with an open transaction on the tallies, of which all counts are
// made. The others do not wait until the broker gives it up.
func TestADeadReplicasTransactionHoldsNoCountsBack(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	one := d.Serve("one")
	harness.AwaitReady(t, one)
	require.NoError(t, d.Client.HoldTransaction(t.Context(), d.Topic("latest-delivery")+"/ghost",
		kafka.Record{Topic: d.Topic("status-tallies"), Key: []byte("0"), Value: []byte("never committed")}))
	truth := d.Simulate("--events=2000", "--deliveries=400", "--seed=17").Wait(t)
	d.RequireExact(truth, one)
}

// waitProduced waits until the input holds n records.
func waitProduced(d *harness.Deployment, n int64) {
	d.T.Helper()
	harness.Eventually(d.T, fmt.Sprintf("%d events are produced", n), func() (string, bool) {
		ends, err := d.Client.Ends(d.T.Context(), d.Events(), kafka.Committed)
		if err != nil {
			return err.Error(), false
		}
		var total int64
		for _, end := range ends {
			total += end
		}
		return strconv.FormatInt(total, 10), total >= n
	})
}
