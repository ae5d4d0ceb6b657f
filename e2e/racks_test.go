//go:build e2e

package e2e_test

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/e2e/broker"
)

func TestARackIsReadFromItsFollower(t *testing.T) {
	t.Parallel()
	beforeRelease(t, "TestTuningPropertiesAreListedAndTwoApply, which checks that the rack reaches the clients")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cluster, err := broker.StartInRacks(ctx, t.TempDir(), 3)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := newDeploymentOn(t, cluster)
	d.mustRun([]string{"topics", "create"}, "--partitions=3")
	admin, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(cluster.Addresses(), ",")...))
	require.NoError(t, err)
	t.Cleanup(admin.Close)
	topics, err := kadm.NewClient(admin).ListTopics(ctx)
	require.NoError(t, err)
	near := 1 // a node that only follows the two topics that must be read from their leaders
	leads := func(topic string) bool { return int(topics[d.topic(topic)].Partitions[0].Leader) == near }
	for leads("status-tallies") || leads("count-per-status-table") {
		near++
	}
	rack := "--kafka-rack=rack-" + strconv.Itoa(near)
	works, server := d.serve("works", "--roles=processors", rack), d.serve("answers", "--roles=api", rack)
	waitReady(t, works, server)

	simulation := d.simulate("--events=30000", "--deliveries=5000", "--seed=11", "--rate=1000")
	d.waitProduced(10000)

	asFollower := func(replica, topic string) (partitions int) {
		served, err := cluster.Served(near, "deliverystat-"+replica)
		require.NoError(t, err)
		for p := range served[topic] {
			if int(topics[topic].Partitions[p].Leader) != near {
				partitions++
			}
		}
		return partitions
	}
	eventually(t, "the near node serves the partitions that it follows", func() (string, bool) {
		return "not all", asFollower("works", d.events()) == 2 && asFollower("answers", d.topic("latest-delivery-table")) == 2
	})
	require.Zero(t, asFollower("works", d.topic("status-tallies")))
	require.Zero(t, asFollower("answers", d.topic("count-per-status-table")))

	require.NoError(t, cluster.KillNode(near))
	d.requireExact(simulation.wait(t), server)
}

func TestEachCompressionCountsExactly(t *testing.T) {
	t.Parallel()
	beforeRelease(t, "TestTransactionsUseTheConfiguredCompression")
	for attribute, name := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t)
			d.flags = []string{"--kafka-compression=" + name}
			d.createTopics("--partitions=1")
			one := d.serve("one")
			waitReady(t, one)
			d.mustRun([]string{"rules", "set", "stuck-after", "CREATED=5m"})

			d.requireExact(d.simulate("--events=2000", "--deliveries=300", "--seed=12", "--malformed=0.01").wait(t), one)

			for _, topic := range []string{"delivery-events", "latest-delivery-table", "count-per-status-table", "delivery-events-dead-letter", "delivery-desk"} {
				reader, err := kgo.NewClient(kgo.SeedBrokers(shared.Addresses()), kgo.ConsumeTopics(d.topic(topic)))
				require.NoError(t, err)
				t.Cleanup(reader.Close)
				ctx, cancel := context.WithTimeout(t.Context(), patience)
				records := reader.PollFetches(ctx).Records()
				cancel()
				require.NotEmpty(t, records, topic)
				require.EqualValues(t, attribute, records[0].Attrs.CompressionType(), topic)
			}
		})
	}
}
