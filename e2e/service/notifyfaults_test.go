//go:build e2e

package service_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/proxy"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

func newRush(f *scenario.Feed, deliveries int) *scenario.Rush {
	f.T.Helper()
	return scenario.NewRush(f, deliveries, f.Serve)
}

// runWithout runs a function while a replica cannot be the writer.
func runWithout(r *scenario.Rush, absent *replica.Replica, meanwhile func()) {
	all := r.Replicas
	r.Replicas = slices.DeleteFunc(slices.Clone(all), func(one *replica.Replica) bool { return one == absent })
	meanwhile()
	r.Replicas = all
}

// Of 600 deliveries, 30 are stuck. The producer stops for several thresholds, and the writer is killed meanwhile. Its
// successor is killed while the backlog is processed.
func TestAnOutageAndACrashRaiseOnlyWhatIsStuck(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		r := newRush(f, 600)
		stopped := r.TimeOf(270)
		r.Traffic = func() { r.SendUntil(slices.MinFunc([]time.Time{time.Now(), stopped}, time.Time.Compare)) }
		r.AwaitRecords(notifications.Raised, 4) // all that are due by then, less the delay

		r.Await("the producer has stopped", func() (string, bool) { return fmt.Sprint(r.StepsSent), r.TimeOf(r.StepsSent).Equal(stopped) })
		writer := r.AwaitWriter("the clock waits", func(clock time.Time) bool { return time.Since(clock) > 2*scenario.RushThreshold })
		require.NoError(t, writer.Kill())
		var successor *replica.Replica
		runWithout(r, writer, func() {
			r.AwaitOpenGauge(4)
			successor = r.AwaitWriter("the clock still waits", func(clock time.Time) bool { return time.Since(clock) > 4*scenario.RushThreshold })
		})
		harness.AwaitValue(t, successor, "/v1/counts?stuck=true", "[live,stuck_total]", "[90,90]") // by the wall clock
		require.NoError(t, writer.Start())

		for range 3 { // half of the backlog
			r.CatchUp()
		}
		require.NoError(t, successor.Kill())
		require.NoError(t, successor.Start())
		r.Traffic = r.CatchUp
		r.Finish()

		require.Len(t, r.Log.All, 60)
		harness.AwaitValue(t, writer, "/v1/counts", "[live,closed.DELIVERED]", "[0,601]") // with the heartbeat
	})
}

func TestNotificationsAlternateThroughFailovers(t *testing.T) {
	t.Parallel()
	scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
		t.Helper()
		r := newRush(f, math.MaxInt)

		writer := r.Work()
		require.NoError(t, writer.Pause())
		runWithout(r, writer, func() { r.Work() })
		require.NoError(t, writer.Resume())
		r.AwaitBothWork()

		// The writer loses its disk, and then both do. An empty table must clear nothing.
		for _, lost := range [][]*replica.Replica{{r.Work()}, r.Replicas} {
			for _, one := range lost {
				require.NoError(t, one.Kill())
				require.NoError(t, one.WipeDisk())
			}
			r.Rescue(1)
			for _, one := range lost {
				require.NoError(t, one.Start())
			}
			r.AwaitBothWork()
			r.Work()
		}

		for _, one := range r.Replicas {
			code, err := one.Stop()
			require.NoError(t, err)
			require.Zero(t, code)
			r.Rescue(1)
			require.NoError(t, one.Start())
			r.AwaitBothWork()
		}
		r.Work()

		r.EndSoon()
		r.Finish()
	})
}

// The writer is frozen when it has decided on some notifications, and before the broker knows of that transaction. So no
// timeout ends it, and only fencing keeps it from committing what its successor has written too.
func TestAZombieCommitsNoNotification(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // some faults outlast the timeouts of sessions and transactions
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	f := scenario.FeedOf(harness.NewDeploymentOn(t, cluster.Cluster), false)
	f.ServeFlags = append(f.ServeFlags, "--kafka-brokers="+cluster.ClientAddresses())
	r := newRush(f, math.MaxInt)
	zombie := r.Work()

	var frozen atomic.Bool
	cluster.Proxies[0].Judge(func(frame proxy.Frame) proxy.Verdict {
		begins := frame.API == proxy.AddPartitions && !frame.Answer && bytes.Contains(frame.Body, []byte("delivery-notifications/"))
		if !begins || frozen.Load() {
			return proxy.Pass
		}
		frozen.Store(zombie.Pause() == nil)
		return proxy.Cut // it repeats the request when it resumes
	})
	r.Await("the writer is frozen", func() (string, bool) { return "", frozen.Load() })
	runWithout(r, zombie, func() { r.Work() })
	require.NoError(t, zombie.Resume())
	r.AwaitBothWork()
	r.Work()

	r.EndSoon()
	r.Finish()
}

// The table's topic loses the rows of two stuck deliveries, and the replica its disk.
func TestALostRowClearsNoNotification(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // a recount or a checkpoint can take a minute
	n := scenario.NewNotifying(scenario.NewFeed(t, true))
	n.SendBackdated(scenario.Orders("lost", 2, 5*time.Hour, 4*time.Hour, ""))
	n.Start()
	n.ExpectNext("lost-0 stuck raised time_in_status backdated", "lost-1 stuck raised time_in_status backdated")
	table := n.Topic("latest-delivery-table")
	head, err := n.Client.Ends(t.Context(), table, kafka.Uncommitted)
	require.NoError(t, err)
	n.SendBackdated(scenario.Orders("kept", 10, 2*time.Hour, 10*time.Minute, "")) // too sparse to be awaited when it stops
	n.Settled()

	n.Stop()
	require.NoError(t, n.Client.Configure(t.Context(), table, map[string]string{"cleanup.policy": "delete"}))
	for p, offset := range head {
		harness.Eventually(t, "the first rows are deleted", func() (string, bool) {
			err := n.Client.DeleteRecords(t.Context(), table, int32(p), offset)
			return fmt.Sprint(err), err == nil
		})
	}
	require.NoError(t, n.Client.Configure(t.Context(), table, map[string]string{"cleanup.policy": "compact"}))
	require.NoError(t, n.Replica.WipeDisk())
	n.Start()

	n.Expect(replica.Warning{Type: "events_lost", Reason: "rows_missing", Count: 2})
	n.ExpectNoMore()
	n.SendBackdated([]scenario.FeedEvent{{ID: "lost-0", Status: "DELIVERED", Ago: 30 * time.Minute, Members: ""}})
	n.ExpectNext("lost-0 stuck cleared closed backdated")
	n.ExpectNoMore()
}
