//go:build e2e

package service_test

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
)

func TestARackIsReadFromItsFollower(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // clients refresh their metadata once a minute
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.StartInRacks(ctx, t.TempDir(), 3)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster)
	d.MustRun([]string{"topics", "create"}, "--partitions=3")
	admin, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(cluster.Addresses(), ",")...))
	require.NoError(t, err)
	t.Cleanup(admin.Close)
	topics, err := kadm.NewClient(admin).ListTopics(ctx)
	require.NoError(t, err)
	near := 1 // a node that only follows the two topics that must be read from their leaders
	leads := func(topic string) bool { return int(topics[d.Topic(topic)].Partitions[0].Leader) == near }
	for leads("status-tallies") || leads("count-per-status-table") {
		near++
	}
	rack := "--kafka-rack=rack-" + strconv.Itoa(near)
	works, server := d.Serve("works", "--roles=processors", rack), d.Serve("answers", "--roles=api", rack)
	harness.AwaitReady(t, works, server)

	simulation := d.Simulate("--events=30000", "--deliveries=5000", "--seed=11", "--rate=1000")
	waitProduced(d, 10000)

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
	harness.Eventually(t, "the near node serves the partitions that it follows", func() (string, bool) {
		return "not all", asFollower("works", d.Events()) == 2 && asFollower("answers", d.Topic("latest-delivery-table")) == 2
	})
	require.Zero(t, asFollower("works", d.Topic("status-tallies")))
	require.Zero(t, asFollower("answers", d.Topic("count-per-status-table")))

	require.NoError(t, cluster.KillNode(near))
	d.RequireExact(simulation.Wait(t), server)
}

func TestEachCompressionCountsExactly(t *testing.T) {
	t.Parallel()
	for attribute, name := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		t.Run(name, func(t *testing.T) {
			d := harness.NewDeployment(t)
			d.Flags = []string{"--kafka-compression=" + name}
			d.CreateTopics("--partitions=1")
			one := d.Serve("one")
			harness.AwaitReady(t, one)
			d.MustRun([]string{"rules", "set", "stuck-after", "CREATED=5m"})

			d.RequireExact(d.Simulate("--events=2000", "--deliveries=300", "--seed=12", "--malformed=0.01").Wait(t), one)

			for _, topic := range []string{"delivery-events", "latest-delivery-table", "count-per-status-table", "delivery-events-dead-letter", "delivery-desk"} {
				reader, err := kgo.NewClient(kgo.SeedBrokers(harness.SharedBroker(t).Addresses()), kgo.ConsumeTopics(d.Topic(topic)))
				require.NoError(t, err)
				t.Cleanup(reader.Close)
				ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
				records := reader.PollFetches(ctx).Records()
				cancel()
				require.NotEmpty(t, records, topic)
				require.EqualValues(t, attribute, records[0].Attrs.CompressionType(), topic)
			}
		})
	}
}
