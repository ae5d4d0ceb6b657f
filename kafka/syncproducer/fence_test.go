package syncproducer_test

import (
	"context"
	"math"
	"sync"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/syncproducer"
)

// losingCoordinator acknowledges the end of each transaction, and writes no marker.
type losingCoordinator struct {
	sync.Mutex

	id      int64
	epoch   int16
	state   string
	commits []bool // the outcome of each transaction

	leaderless int // how many more lookups find the partition without a leader
	onTakeover func()
}

// answer returns nil for a request that the cluster should answer.
func (c *losingCoordinator) answer(request kmsg.Request) kmsg.Response {
	c.Lock()
	defer c.Unlock()
	switch r := request.(type) {
	case *kmsg.EndTxnRequest:
		c.id, c.epoch, c.state, c.commits = r.ProducerID, r.ProducerEpoch, "CompleteCommit", append(c.commits, r.Commit)
		return r.ResponseKind()
	case *kmsg.AddPartitionsToTxnRequest:
		added := kmsg.AddPartitionsToTxnResponseTopic{Topic: topic, Partitions: []kmsg.AddPartitionsToTxnResponseTopicPartition{{}}}
		return &kmsg.AddPartitionsToTxnResponse{Version: r.Version, Topics: []kmsg.AddPartitionsToTxnResponseTopic{added}}
	case *kmsg.InitProducerIDRequest:
		c.epoch, c.state = c.epoch+1, "Empty"
		c.onTakeover()
		return &kmsg.InitProducerIDResponse{Version: r.Version, ProducerID: c.id, ProducerEpoch: c.epoch}
	case *kmsg.DescribeTransactionsRequest:
		return &kmsg.DescribeTransactionsResponse{Version: r.Version, TransactionStates: []kmsg.DescribeTransactionsResponseTransactionState{
			{TransactionalID: "writer", State: c.state, ProducerID: c.id, ProducerEpoch: c.epoch, TimeoutMillis: 10_000},
		}}
	case *kmsg.DescribeProducersRequest:
		if c.leaderless > 0 {
			c.leaderless--
			return &kmsg.DescribeProducersResponse{Version: r.Version, Topics: []kmsg.DescribeProducersResponseTopic{
				{Topic: topic, Partitions: []kmsg.DescribeProducersResponseTopicPartition{{ErrorCode: kerr.NotLeaderForPartition.Code}}},
			}}
		}
	}
	return nil
}

func TestAFailedTakeoverDoesNotAbortAnAcknowledgedTransaction(t *testing.T) {
	t.Parallel()
	for name, leaderless := range map[string]int{"the partition has no leader": math.MaxInt, "the request is canceled during an election": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic))
			writer := fence(t, cluster)
			require.NoError(t, writer.Write(t.Context(), tombstones("claim")))
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			coordinator := &losingCoordinator{leaderless: leaderless}
			coordinator.onTakeover = func() {
				coordinator.leaderless = max(coordinator.leaderless, 1)
				cancel()
			}
			cluster.Control(func(request kmsg.Request) (kmsg.Response, error, bool) {
				cluster.KeepControl()
				response := coordinator.answer(request)
				return response, nil, response != nil
			})
			require.NoError(t, writer.Commit(t.Context()))

			config := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test", Compression: "none"}
			if first, err := syncproducer.Fence(ctx, config, topic, "writer", sarama.NewManualPartitioner); err == nil {
				first.Close()
			} else {
				coordinator.Lock()
				coordinator.leaderless = 0
				coordinator.Unlock()
				fence(t, cluster)
			}

			coordinator.Lock()
			defer coordinator.Unlock()
			require.Greater(t, len(coordinator.commits), 1, "the marker is written again")
			require.NotContains(t, coordinator.commits, false)
		})
	}
}
