//go:build e2e

package service_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
)

// A broker with Redpanda's message size, which expires idle transactional IDs after seconds
// instead of a week.
func TestAnIdleReplicaOutlivesItsTransactionalIDs(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for periodic tasks of the broker
	cluster, err := broker.Start(t.Context(), t.TempDir(), 1, "message.max.bytes=1048576",
		"transactional.id.expiration.ms=3000", "transaction.remove.expired.transaction.cleanup.interval.ms=500")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster)
	d.CreateTopics("--partitions=2")
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	first := d.Simulate("--events=2000", "--deliveries=400", "--seed=5").Wait(t)
	d.RequireExact(first, r)

	harness.Eventually(t, "the transactional IDs have expired", func() (string, bool) {
		ids, err := transactionalIDs(t, cluster)
		return fmt.Sprint(ids, err), err == nil && !strings.Contains(strings.Join(ids, " "), "latest-delivery/")
	})
	second := d.Simulate("--events=2000", "--deliveries=400", "--seed=6", "--first-number=1001").Wait(t)

	require.Equal(t, first.Live+second.Live, d.CountsAtEnd(r).Live)
	d.MustRun([]string{"verify"}, "--from=events", "--url=http://"+r.HTTP)
	require.Contains(t, harness.FullLog(t, r), "renewed an expired transactional ID")
	harness.RequireZeroMetrics(t, r, "deliverystat_attempts_total")
}

func transactionalIDs(t *testing.T, cluster *broker.Cluster) ([]string, error) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addresses()))
	require.NoError(t, err)
	defer client.Close()
	listed, err := kadm.NewClient(client).ListTransactions(t.Context(), nil, nil)
	return listed.TransactionalIDs(), err
}
