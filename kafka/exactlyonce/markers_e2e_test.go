//go:build e2e

package exactlyonce

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/proxy"
)

// A commit is acknowledged as soon as it is decided. The transaction markers follow, separately for each
// broker. With a slow one, a new owner could read the offsets or the table from before the last epoch.
func TestMarkersComeLate(t *testing.T) {
	// The brokers go through the proxies too, and so do the markers.
	cluster, err := broker.StartProxied(t.Context(), t.TempDir(), 2, "inter.broker.listener.name=CLIENTS", "broker.session.timeout.ms=60000")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	brokers := strings.Split(cluster.ClientAddresses(), ",")
	for _, late := range []string{"offsets", "rows"} {
		t.Run("of the "+late, func(t *testing.T) {
			w := newWorld(t, brokers)
			offsets := w.coordinator(t)
			rows := 3 - offsets // the other of the nodes 1 and 2
			w.move(t, w.table(), rows)
			w.move(t, w.Side, rows) // or the recovery would wait for its markers, whatever offsets it had fetched
			slow := cluster.Proxies[map[string]int32{"offsets": offsets, "rows": rows}[late]-1]
			a, b := w.replica(t, "a"), w.replica(t, "b")
			a.CrashPoint, a.CrashAt = "after-commit", 2 // the first is the assignment's
			pa := a.start(t)
			w.waitConsumed(t)
			w.read(t, w.table())

			release := holdMarkers(slow)
			defer release()
			w.produce(t, 1000)
			pa.waitKilled(t)
			_, err := kadm.NewClient(w.client).LeaveGroup(t.Context(), kadm.LeaveGroup(w.Group).InstanceIDs("a"))
			require.NoError(t, err)
			var log lines
			rt, stop := b.run(t, func(c *Config) {
				c.FenceAfter = 20 * time.Millisecond
				c.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(t.Output(), &log), nil))
			})
			// A watchdog warns about the rows every 100 ms, even if recovery is only slow. The first
			// warning does not show that recovery waits.
			warnings := map[string]int{"offsets": 1, "rows": 60}[late]
			// It must not go on, but it should not take us a minute to see that it did.
			wait(t, 60*time.Second, func() bool {
				running := rt.Status()
				return strings.Count(log.String(), "waiting for an open transaction") >= warnings ||
					len(running) == partitions && running[0].State == "running"
			}, func() string { return "the new owner neither waits nor runs" })
			release()
			w.produce(t, 1000)
			w.waitConsumed(t)
			stop()
			w.requireExact(t, a.Dir, b.Dir)
		})
	}
}

// holdMarkers keeps transaction markers from the broker behind p until release.
func holdMarkers(p *proxy.Proxy) (release func()) {
	released := make(chan struct{})
	p.Judge(func(f proxy.Frame) proxy.Verdict {
		if f.API == proxy.WriteTxnMarkers && !f.Answer {
			<-released
		}
		return proxy.Pass
	})
	return sync.OnceFunc(func() {
		p.Judge(nil)
		close(released)
	})
}

// coordinator returns the node that keeps the offsets of the group.
func (w *world) coordinator(t *testing.T) (node int32) {
	t.Helper()
	var found kadm.FindCoordinatorResponse
	wait(t, 30*time.Second, func() bool {
		found = kadm.NewClient(w.client).FindGroupCoordinators(t.Context(), w.Group)[w.Group]
		return found.Err == nil
	}, func() string { return found.Err.Error() })
	return found.NodeID
}

// move makes node the only one that has a topic.
func (w *world) move(t *testing.T, topic string, node int32) {
	t.Helper()
	admin := kadm.NewClient(w.client)
	var request kadm.AlterPartitionAssignmentsReq
	for p := range int32(partitions) {
		request.Assign(topic, p, []int32{node})
	}
	moved, err := admin.AlterPartitionAssignments(t.Context(), request)
	require.NoError(t, err)
	require.NoError(t, moved.Error())
	var last kadm.PartitionDetails
	wait(t, 30*time.Second, func() bool {
		topics, err := admin.ListTopics(t.Context(), topic)
		require.NoError(t, err)
		last = topics[topic].Partitions
		for _, p := range last {
			if p.Leader != node || len(p.Replicas) != 1 {
				return false
			}
		}
		return len(last) == partitions
	}, func() string { return fmt.Sprint("partitions: ", last) })
}
