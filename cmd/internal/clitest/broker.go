package clitest

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/codecs"
)

// StartBroker returns the address of a broker that lives as long as the test.
func StartBroker(t *testing.T) string {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return cluster.ListenAddrs()[0]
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

// LastCheckpointRow returns the last checkpoint row of a table partition.
func LastCheckpointRow(t *testing.T, client sarama.Client, partition int32) *codecs.Progress {
	t.Helper()
	const table = "latest-delivery-table"
	consumer, err := sarama.NewConsumerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, consumer.Close()) }()
	records, err := consumer.ConsumePartition(table, partition, sarama.OffsetOldest)
	require.NoError(t, err)
	defer func() { require.NoError(t, records.Close()) }()
	end, err := client.GetOffset(table, partition, sarama.OffsetNewest)
	require.NoError(t, err)
	var last *codecs.Progress
	for m := range records.Messages() {
		if string(m.Key) == codecs.ProgressKey {
			last, err = codecs.ReadProgress(m.Value)
			require.NoError(t, err)
		}
		if m.Offset >= end-2 { // a transaction marker follows the last row
			break
		}
	}
	require.NotNil(t, last)
	return last
}
