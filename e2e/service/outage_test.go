//go:build e2e

package service_test

import (
	"context"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
)

// The broker is not there when serve starts: it lives, is not ready, says what
// it waits for, and goes on once the broker is there.
func TestServeWaitsForAnAbsentBroker(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // retries back off for up to a minute
	cluster := harness.StartBroker(t)
	d := harness.NewDeploymentOn(t, cluster)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	d.Produce(d.Record(idIn(0, 0), "CREATED", 0))
	require.NoError(t, cluster.StopNode(1))

	r := d.Serve("one")
	harness.Eventually(t, "serve says that it waits", func() (string, bool) {
		log, err := os.ReadFile(r.LogFile())
		require.NoError(t, err)
		return lastLine(log), strings.Contains(string(log), "waiting for Kafka")
	})
	live, err := r.GetAdmin(t.Context(), "/livez")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, live.Status)
	ready, state := r.Ready(t.Context())
	require.False(t, ready, state)
	counts, err := r.Get(t.Context(), "/v1/counts")
	require.NoError(t, err)
	require.Equal(t, http.StatusServiceUnavailable, counts.Status)
	require.NotEmpty(t, counts.Header.Get("Retry-After"))

	harness.RestartBroker(t, cluster)
	harness.AwaitReady(t, r)
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, r)
}

func lastLine(log []byte) string {
	lines := strings.Split(strings.TrimSpace(string(log)), "\n")
	return lines[len(lines)-1]
}

// The only broker is unreachable for 30 seconds during the load. The replica serves what it knows
// meanwhile, says that this is stale, and is exact again by itself. The broker lives on:
// TestCountingResumesAfterEachRestartOfTheOnlyBroker has its restarts.
func TestABrokerOutageHealsByItself(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // retries back off for up to a minute
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster.Cluster)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	r := d.Serve("one", "--stale-after=5s", "--kafka-brokers="+cluster.ClientAddresses())
	harness.AwaitReady(t, r)
	simulation := d.Simulate("--events=60000", "--deliveries=10000", "--rate=3000", "--seed=5",
		"--duplicates=0.1", "--out-of-order=0.1", "--malformed=0.01")
	waitProduced(d, 20000)
	before, err := r.Counts(t.Context(), "")
	require.NoError(t, err)

	cluster.Proxies[0].Block(true)
	outage := time.NewTimer(30 * time.Second)
	harness.Eventually(t, "the responses say that they are stale", func() (string, bool) {
		counts, err := r.Counts(t.Context(), "")
		require.NoError(t, err, "a replica that was ready goes on answering")
		return counts.AsOf.Position, counts.AsOf.Stale
	})
	<-outage.C
	cluster.Proxies[0].Block(false)

	truth := simulation.Wait(t)
	require.Positive(t, truth.Live)
	d.RequireExact(truth, r)
	harness.AwaitNotStale(t, r)
	after, err := r.Counts(t.Context(), "")
	require.NoError(t, err)
	then, err := before.AsOf.Positions(harness.Partitions)
	require.NoError(t, err)
	now, err := after.AsOf.Positions(harness.Partitions)
	require.NoError(t, err)
	for p := range then {
		require.GreaterOrEqual(t, now[p], then[p], "partition %d went back", p)
	}
}
