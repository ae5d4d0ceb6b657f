package syncproducer_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
)

func TestABatchRestampsAllRecordsFromTheFirstRejection(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	var rejections atomic.Int32
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		request := r.(*kmsg.ProduceRequest)
		var batch kmsg.RecordBatch
		readable := batch.ReadFrom(request.Topics[0].Partitions[0].Records) == nil
		if !readable || time.Since(time.UnixMilli(batch.FirstTimestamp)) < time.Hour {
			return nil, nil, false
		}
		cluster.KeepControl()
		rejections.Add(1)
		response := request.ResponseKind().(*kmsg.ProduceResponse)
		response.Topics = []kmsg.ProduceResponseTopic{{Topic: topic, Partitions: []kmsg.ProduceResponseTopicPartition{
			{Partition: 2, ErrorCode: int16(sarama.ErrInvalidTimestamp)},
		}}}
		return response, nil, true
	})
	var offsets []int64
	b := &syncproducer.Batch{
		Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, Partitioner: sarama.NewManualPartitioner,
		Restamp: func(*sarama.ProducerMessage) time.Time { return time.Now() },
		Written: func(_ int32, offset int64) { offsets = append(offsets, offset) },
	}
	defer b.Close()

	for range 2 {
		m := message()
		m.Timestamp = time.Now().Add(-24 * time.Hour)
		b.Add(m)
		require.NoError(t, b.Flush(t.Context()))
	}

	require.EqualValues(t, 1, rejections.Load())
	require.Equal(t, []int64{0, 1}, offsets)
	require.Equal(t, 2, b.Sent)
}

func TestABatchPassesOverADeadBootstrapAddress(t *testing.T) {
	t.Parallel()
	live, dead := newCluster(t), newCluster(t)
	brokers := append(dead.ListenAddrs(), live.ListenAddrs()...)
	dead.Close()
	for range 10 { // each client begins with a random address
		b := &syncproducer.Batch{Client: kafka.ClientConfig{Brokers: brokers, ClientID: "test"}, Partitioner: sarama.NewManualPartitioner}
		t.Cleanup(b.Close)
		b.Add(message())

		require.NoError(t, b.Flush(t.Context()))
		require.Equal(t, 1, b.Sent)
	}
}

// failingBatch returns a batch of 100 records, whose leader resets a write while fails returns true.
func failingBatch(t *testing.T, cluster *kfake.Cluster, fails func() bool) *syncproducer.Batch {
	t.Helper()
	cluster.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		if fails() {
			return nil, sarama.ErrNotConnected, true
		}
		return nil, nil, false
	})
	b := &syncproducer.Batch{Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, Partitioner: sarama.NewManualPartitioner}
	t.Cleanup(b.Close)
	for range 100 {
		b.Add(message())
	}
	return b
}

func TestABatchOutlastsTheTimeInWhichKafkaNoticesACrash(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	crashed := time.Now()
	b := failingBatch(t, newCluster(t), func() bool { return time.Since(crashed) < 9*time.Second })
	var next int64
	b.Written = func(_ int32, offset int64) {
		require.Equal(t, next, offset)
		next++
	}

	require.NoError(t, b.Flush(t.Context()))
	require.EqualValues(t, 100, next)
}

func TestABatchStopsWithItsContext(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	b := failingBatch(t, newCluster(t), func() bool {
		cancel()
		return true
	})

	require.ErrorIs(t, b.Flush(ctx), context.Canceled)
	require.Zero(t, b.Sent)
}
