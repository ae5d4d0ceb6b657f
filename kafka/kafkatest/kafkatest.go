// Package kafkatest starts brokers in memory for tests, and connects clients to them. Each ends with its test.
package kafkatest

import (
	"slices"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Start returns a cluster. It has one broker, unless an option sets their number.
func Start(t testing.TB, options ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	cluster, err := kfake.NewCluster(slices.Concat([]kfake.Opt{kfake.NumBrokers(1)}, options)...)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return cluster
}

// StartBroker returns the address of a cluster with one broker.
func StartBroker(t testing.TB, options ...kfake.Opt) string {
	t.Helper()
	return Start(t, options...).ListenAddrs()[0]
}

// Connect returns a client of another library than the one under test.
func Connect(t testing.TB, cluster interface{ ListenAddrs() []string }, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(slices.Concat([]kgo.Opt{kgo.SeedBrokers(cluster.ListenAddrs()...)}, options)...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

// MakeTopic makes a topic by hand.
func MakeTopic(t *testing.T, broker, name string, partitions int32, settings map[string]string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin([]string{broker}, sarama.NewConfig())
	require.NoError(t, err)
	defer func() { require.NoError(t, admin.Close()) }()
	detail := &sarama.TopicDetail{NumPartitions: partitions, ReplicationFactor: 1, ConfigEntries: map[string]*string{}}
	for k, v := range settings {
		detail.ConfigEntries[k] = &v
	}
	require.NoError(t, admin.CreateTopic(name, detail, false))
}

// ClientOf returns a client of the broker at address, which is closed when the test ends.
func ClientOf(t *testing.T, address string) sarama.Client {
	t.Helper()
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	client, err := sarama.NewClient([]string{address}, config)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	return client
}
