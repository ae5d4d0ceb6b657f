//go:build e2e

package service_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Partitions have moved since the backup, so the restored brokers report lower leader epochs than the replicas have seen.
func TestFollowersRecoverFromARestoreOfSeveralBrokers(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the brokers start twice
	brokers, err := broker.Start(t.Context(), t.TempDir(), 2)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, brokers.Close()) })
	d := harness.NewDeploymentOn(t, brokers)
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	one, reader := d.Serve("one"), d.Serve("reader", "--roles=api")
	create := func(from, to int) {
		var records []kafka.Record
		for i := from; i < to; i++ {
			records = append(records, d.RecordWith(fmt.Sprint("D-", i), "CREATED", -5))
		}
		d.Produce(records...)
	}
	await := func(live int) {
		harness.AwaitReady(t, reader)
		harness.AwaitValue(t, reader, "/v1/counts", "[live,as_of.stale]", fmt.Sprintf("[%d,false]", live))
		harness.AwaitValue(t, reader, "/v1/deliveries", "[total,as_of.stale]", fmt.Sprintf("[%d,false]", live))
	}
	create(0, 100)
	await(100)
	require.NoError(t, brokers.Backup())
	for range 7 { // the start of the restored brokers raises the epochs too, but by less
		moveToOtherNode(d, d.Topic("count-per-status-table"), 0)
		moveToOtherNode(d, d.Topic("latest-delivery-table"), 3)
	}
	// A running client would learn the new epochs within a minute. A new client has them at once.
	require.NoError(t, reader.Kill())
	require.NoError(t, reader.Start())
	create(100, 300)
	await(300)

	require.NoError(t, brokers.Restore())
	require.NoError(t, brokers.WaitReady(t.Context()))
	d.Client = harness.Connect(t, brokers)
	create(300, 380)

	harness.Eventually(t, "the processor has recovered", func() (string, bool) {
		if !one.Process().Running() { // the restored group has an older member with its instance ID
			require.Contains(t, harness.FullLog(t, one), "same instance ID")
			require.NoError(t, one.Start())
		}
		counts, err := one.Counts(t.Context(), "")
		return fmt.Sprint(counts, err), counts.Live == 180
	})
	await(180)
	harness.AwaitValue(t, reader, "/v1/counts", "warnings.#.reason", `["rolled_back"]`)
}

func moveToOtherNode(d *harness.Deployment, topic string, partition int32) {
	former, _, err := d.Client.Replicas(d.T.Context(), topic, partition)
	require.NoError(d.T, err)
	other := 3 - former // the nodes are 1 and 2
	require.NoError(d.T, d.Client.Reassign(d.T.Context(), topic, partition, other))
	harness.Eventually(d.T, "the partition has moved", func() (string, bool) {
		leader, _, err := d.Client.Replicas(d.T.Context(), topic, partition)
		return fmt.Sprint(leader, err), leader == other
	})
}
