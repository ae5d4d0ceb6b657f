package syncproducer_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/syncproducer"
)

func fence(t *testing.T, cluster *kfake.Cluster) *syncproducer.Transactional {
	t.Helper()
	config := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test", Compression: "none"}
	p, err := syncproducer.Fence(t.Context(), config, topic, "writer", sarama.NewManualPartitioner)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	return p
}

// tombstones returns a message without a value for each key, in partition 0.
func tombstones(keys ...string) (messages []*sarama.ProducerMessage) {
	for _, key := range keys {
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(key)})
	}
	return messages
}

func commit(t *testing.T, p *syncproducer.Transactional, messages []*sarama.ProducerMessage) {
	t.Helper()
	require.NoError(t, p.Write(t.Context(), messages))
	require.NoError(t, p.Commit(t.Context()))
}

func committed(t *testing.T, client sarama.Client, partition int32) (records []kafka.Record) {
	t.Helper()
	_, end, err := (&kafka.Log{Client: client, Topic: topic, Partition: partition}).VisibleBounds(t.Context(), 0)
	require.NoError(t, err)
	for r, err := range kafka.Records(t.Context(), client, topic, partition, 0, end) {
		require.NoError(t, err)
		records = append(records, *r)
	}
	return records
}

func requireTombstones(t *testing.T, client sarama.Client, want ...string) {
	t.Helper()
	var keys []string
	for _, r := range committed(t, client, 0) {
		require.Nil(t, r.Value)
		keys = append(keys, string(r.Key))
	}
	require.Equal(t, want, keys)
}

func otherClient(t *testing.T, cluster *kfake.Cluster) *kgo.Broker {
	t.Helper()
	client := kafkatest.Connect(t, cluster, kgo.MaxVersions(kversion.V3_6_0()))
	return client.SeedBrokers()[0]
}

// dropRequest closes the connection of the next request with a key, and hands over the request instead of handling it.
func dropRequest(cluster *kfake.Cluster, key kmsg.Key) <-chan kmsg.Request {
	dropped := make(chan kmsg.Request, 1)
	cluster.ControlKey(key.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		dropped <- r
		return nil, io.EOF, true
	})
	return dropped
}

// rejectBatches fails every batch with an error code, and calls rejected for each request.
func rejectBatches(cluster *kfake.Cluster, code sarama.KError, rejected func()) {
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		rejected()
		result := kmsg.ProduceResponseTopic{Topic: topic}
		for _, p := range r.(*kmsg.ProduceRequest).Topics[0].Partitions {
			result.Partitions = append(result.Partitions, kmsg.ProduceResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(code)})
		}
		response := r.ResponseKind().(*kmsg.ProduceResponse)
		response.Topics = append(response.Topics, result)
		return response, nil, true
	})
}

// largeTransaction returns 150 messages for each of three partitions, which is more than max.message.bytes.
func largeTransaction() (messages []*sarama.ProducerMessage) {
	value := sarama.StringEncoder(strings.Repeat("v", 10_000))
	for i := range int32(450) {
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Partition: i % 3, Key: sarama.StringEncoder(fmt.Sprint(i)), Value: value})
	}
	return messages
}

func TestALargeTransactionKeepsItsOrderAndReportsItsOffsets(t *testing.T) {
	t.Parallel()
	p, messages := fence(t, newCluster(t)), largeTransaction()

	commit(t, p, messages)

	for partition := range 3 {
		records := committed(t, p.Client, int32(partition))
		require.Len(t, records, 150)
		for i, r := range records {
			sent := messages[3*i+partition]
			require.EqualValues(t, sent.Key, r.Key)
			require.EqualValues(t, sent.Value, r.Value)
			require.Equal(t, r.Offset, sent.Offset)
		}
	}
}

func TestATransactionWaitsForAllInSyncReplicas(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	dropped := dropRequest(cluster, kmsg.Produce)
	commit(t, fence(t, cluster), tombstones("a"))
	request := (<-dropped).(*kmsg.ProduceRequest)
	require.EqualValues(t, sarama.WaitForAll, request.Acks)
	require.Equal(t, new("writer"), request.TransactionID)
}

func TestAnAbortedTransactionIsNotVisible(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := fence(t, cluster)
	require.NoError(t, p.Write(t.Context(), tombstones("aborted")))
	require.NoError(t, p.Abort(t.Context()))
	commit(t, p, tombstones("committed"))
	requireTombstones(t, p.Client, "committed")
}

func TestAFencedProducerCannotCommit(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	previous := fence(t, cluster)
	require.NoError(t, previous.Write(t.Context(), tombstones("previous")))

	next := fence(t, cluster)

	err := previous.Commit(t.Context())
	require.ErrorIs(t, err, sarama.ErrProducerFenced)
	require.ErrorContains(t, err, "PRODUCER_FENCED")
	commit(t, next, tombstones("next"))
	requireTombstones(t, next.Client, "next")
}

func TestATransactionSurvivesALostConnection(t *testing.T) {
	t.Parallel()
	for _, key := range []kmsg.Key{kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.Produce, kmsg.EndTxn} {
		t.Run(key.Name(), func(t *testing.T) {
			t.Parallel()
			cluster := newCluster(t)
			dropped := dropRequest(cluster, key)
			p := fence(t, cluster)

			commit(t, p, tombstones("a", "b"))
			commit(t, p, tombstones("c"))

			require.Len(t, dropped, 1)
			requireTombstones(t, p.Client, "a", "b", "c")
		})
	}
}

func TestALateCopyOfACommitDoesNotEndTheNextTransaction(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p, dropped := fence(t, cluster), dropRequest(cluster, kmsg.EndTxn)
	commit(t, p, tombstones("committed"))
	require.NoError(t, p.Write(t.Context(), tombstones("open")))

	_, err := otherClient(t, cluster).Request(t.Context(), <-dropped)

	require.NoError(t, err)
	requireTombstones(t, fence(t, cluster).Client, "committed")
}

func TestAFencedProducerDoesNotTakeOverAfterALostResponse(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	dropRequest(cluster, kmsg.EndTxn)
	previous := fence(t, cluster)
	commit(t, previous, tombstones("a"))
	renewal := make(chan *kmsg.InitProducerIDRequest, 1)
	cluster.ControlKey(kmsg.InitProducerID.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		renewal <- r.(*kmsg.InitProducerIDRequest)
		response := r.ResponseKind().(*kmsg.InitProducerIDResponse)
		response.ErrorCode = int16(sarama.ErrProducerFenced)
		return response, nil, true
	})

	require.ErrorIs(t, previous.Write(t.Context(), tombstones("b")), sarama.ErrProducerFenced)

	require.Zero(t, (<-renewal).ProducerEpoch, "only -1 takes the ID over")
}

func TestARequestWhoseResponseIsLostTakesEffectOnce(t *testing.T) {
	t.Parallel()
	for _, key := range []kmsg.Key{kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.Produce, kmsg.EndTxn} {
		t.Run(key.Name(), func(t *testing.T) {
			t.Parallel()
			cluster := newCluster(t)
			other, handled := otherClient(t, cluster), make(chan error, 1)
			var forwarded atomic.Bool
			cluster.ControlKey(key.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				if forwarded.Swap(true) {
					return nil, nil, false
				}
				cluster.SleepControl(func() {
					_, err := other.Request(t.Context(), r)
					handled <- err
				})
				return nil, io.EOF, true
			})
			p, messages := fence(t, cluster), tombstones("a", "b")

			commit(t, p, messages)

			require.NoError(t, <-handled)
			requireTombstones(t, p.Client, "a", "b")
			require.EqualValues(t, 1, messages[1].Offset)
		})
	}
}

func TestAbortLeavesATransactionOpenWhileRecordsMayArrive(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := fence(t, cluster)
	dropRequest(cluster, kmsg.Produce)
	ended := dropRequest(cluster, kmsg.EndTxn)
	withoutRetries, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, p.Write(withoutRetries, tombstones("a")), io.EOF)

	require.NoError(t, p.Abort(t.Context()))

	require.Empty(t, ended)
}

func TestATransactionFollowsTheLeadersAndTheCoordinator(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t, kfake.NumBrokers(3), kfake.SeedTopics(1, topic))
	p := fence(t, cluster)

	for node, key := range []string{"a", "b", "c"} {
		require.NoError(t, cluster.MoveTopicPartition(topic, 0, int32(node)))
		for former := cluster.CoordinatorFor("writer"); cluster.CoordinatorFor("writer") == former; {
			cluster.RehashCoordinators()
		}
		commit(t, p, tombstones(key))
	}

	requireTombstones(t, p.Client, "a", "b", "c")
}

func TestBatchesThatFailTogetherReturnTheBrokersError(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	var requests atomic.Int32
	rejectBatches(cluster, sarama.ErrTopicAuthorizationFailed, func() { requests.Add(1) })
	p := fence(t, cluster)

	require.ErrorIs(t, p.Write(t.Context(), largeTransaction()), sarama.ErrTopicAuthorizationFailed)

	require.EqualValues(t, 1, requests.Load())
	require.NoError(t, p.Abort(t.Context()))
}

func TestRetriesEndWithTheContextAndReturnTheBrokersError(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	rejectBatches(cluster, sarama.ErrNotEnoughReplicas, cancel)

	require.ErrorIs(t, fence(t, cluster).Write(ctx, tombstones("a")), sarama.ErrNotEnoughReplicas)
}

func TestAnExpiredTransactionalIDIsRenewed(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	p := fence(t, cluster)
	commit(t, p, tombstones("a"))
	cluster.ControlKey(kmsg.AddPartitionsToTxn.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.AddPartitionsToTxnResponse)
		response.Topics = []kmsg.AddPartitionsToTxnResponseTopic{{
			Topic: topic,
			Partitions: []kmsg.AddPartitionsToTxnResponseTopicPartition{
				{Partition: 1, ErrorCode: int16(sarama.ErrOperationNotAttempted)},
				{Partition: 0, ErrorCode: int16(sarama.ErrInvalidProducerIDMapping)},
			},
		}}
		return response, nil, true
	})

	commit(t, p, tombstones("b"))

	requireTombstones(t, p.Client, "a", "b")
}

func TestAQuotaDelaysTheNextTransactionAndNotTheCommit(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.ProduceResponse)
		response.ThrottleMillis = 60_000 // longer than the transaction timeout
		response.Topics = []kmsg.ProduceResponseTopic{{Topic: topic, Partitions: []kmsg.ProduceResponseTopicPartition{{}}}}
		return response, nil, true
	})
	p := fence(t, cluster)

	commit(t, p, tombstones("a"))

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, p.Write(ctx, tombstones("b")), context.Canceled)
}
