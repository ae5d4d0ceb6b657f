package brokers_test

import (
	"log/slog"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/operations/inspect/brokers"
)

// A larger cluster must not get the advice to add --allow-unsafe, even if the user has named only one of its brokers.
func TestHasOneBrokerCountsTheWholeCluster(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]bool{1: true, 2: false} {
		cluster := kafkatest.Start(t, kfake.NumBrokers(size))
		config := kafka.ClientConfig{Brokers: cluster.ListenAddrs()[:1], ClientID: "test"}
		connected, err := brokers.Connect(t.Context(), config, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		t.Cleanup(connected.Close)

		require.Equal(t, want, connected.HasOneBroker(), "%d brokers", size)
	}
}

// withStoppedBrokers describes a topic whose other two replicas are on stopped brokers.
type withStoppedBrokers struct{ sarama.ClusterAdmin }

func (withStoppedBrokers) DescribeTopics([]string) ([]*sarama.TopicMetadata, error) {
	return []*sarama.TopicMetadata{
		{Name: "orders", Partitions: []*sarama.PartitionMetadata{{Replicas: []int32{0, 1, 2}, Isr: []int32{0}}}},
		{Name: "scratch", Partitions: []*sarama.PartitionMetadata{{Replicas: []int32{0}, Isr: []int32{0}}}},
	}, nil
}

func TestAnOutageDoesNotShrinkTheCluster(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t)
	config := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}
	connected, err := brokers.Connect(t.Context(), config, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(connected.Close)
	connected.Admin = withStoppedBrokers{connected.Admin}

	require.Equal(t, 3, connected.Size())
	require.False(t, connected.HasOneBroker())
}
