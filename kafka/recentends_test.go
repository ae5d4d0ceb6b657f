package kafka

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka/kafkatest"
)

func TestWatchdogsAskForAllPartitionsAndAllTopicsAtOnce(t *testing.T) {
	t.Parallel()
	const partitions = 8
	fake := kafkatest.Start(t, kfake.NumBrokers(1), kfake.SeedTopics(partitions, "a", "b"))
	producer := kafkatest.Connect(t, fake, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	write := func(partition int32) {
		require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "a", Partition: partition, Value: []byte("x")}).FirstErr())
	}
	write(5)
	cluster, err := NewCluster(ClientConfig{Brokers: fake.ListenAddrs()}, "a")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	count := func(key kmsg.Key) *atomic.Int32 {
		var n atomic.Int32
		fake.ControlKey(key.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
			n.Add(1)
			return nil, nil, false
		})
		return &n
	}

	lists := count(kmsg.ListOffsets)
	for partition := range int32(partitions) {
		_, readable, _ := cluster.Unread(t.Context(), partition, ReadPosition{Topic: "a"}, time.Hour)
		require.Equal(t, partition == 5, readable, "partition %d", partition)
	}
	require.EqualValues(t, 1, lists.Load())

	write(2)
	_, readable := cluster.Readable(t.Context(), 2, ReadPosition{Topic: "a"})
	require.True(t, readable, "only a watchdog gets an earlier response")
	_, readable, _ = cluster.Unread(t.Context(), 2, ReadPosition{Topic: "a"}, time.Microsecond)
	require.True(t, readable, "the response has expired")

	producer.Close()
	_, err = cluster.CompareTopics("a", "b")
	require.NoError(t, err)
	descriptions := count(kmsg.Metadata)
	changed, err := cluster.CompareTopics("a", "b")
	require.NoError(t, err)
	require.Empty(t, changed)
	require.EqualValues(t, 1, descriptions.Load())
}
