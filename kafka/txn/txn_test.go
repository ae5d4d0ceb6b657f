package txn

import (
	"context"
	"io"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

const (
	topic  = "orders"
	writer = "writer"
)

func open(t *testing.T) (*kfake.Cluster, *Producer) {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.NumBrokers(3), kfake.SeedTopics(1, topic))
	config := kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}
	client, err := kafka.Connect(config.Brokers, config.Sarama(), topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	p, err := Open(t.Context(), Config{ID: writer, Client: client, Timeout: time.Minute})
	require.NoError(t, err)
	return cluster, p
}

func begin(ctx context.Context, p *Producer) error {
	return p.Begin(ctx, "", map[string][]int32{topic: {0}})
}

func dropRequest(cluster *kfake.Cluster, key kmsg.Key) {
	cluster.ControlKey(key.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) { return nil, io.EOF, true })
}

func moveCoordinator(cluster *kfake.Cluster) {
	for former := cluster.CoordinatorFor(writer); cluster.CoordinatorFor(writer) == former; {
		cluster.RehashCoordinators()
	}
}

func TestSequenceNumbersWrapAround(t *testing.T) {
	p := newProducer(Config{})
	p.sequences[topicPartition{topic, 0}] = math.MaxInt32 - 1
	var got []int32
	for _, records := range []int{3, 5, 1} {
		batch := &sarama.RecordBatch{Records: make([]*sarama.Record, records)}
		p.Sequence(topic, 0, batch)
		got = append(got, batch.FirstSequence)
	}
	require.Equal(t, []int32{math.MaxInt32 - 1, 1, 6}, got)
}

func TestAnyLostResponseRenewsTheEpochOnce(t *testing.T) {
	for _, key := range []kmsg.Key{kmsg.AddPartitionsToTxn, kmsg.EndTxn} {
		cluster, p := open(t)
		dropRequest(cluster, key)
		var epochs []int16
		for range 3 {
			require.NoError(t, begin(t.Context(), p))
			epochs = append(epochs, p.Identity().Epoch)
			require.NoError(t, p.Commit(t.Context()))
		}
		require.Equal(t, []int16{0, 1, 1}, epochs, key.Name())
	}
}

func TestAConnectionErrorNamesTheBroker(t *testing.T) {
	cluster, p := open(t)
	dropRequest(cluster, kmsg.AddPartitionsToTxn)
	withoutRetries, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorContains(t, begin(withoutRetries, p), cluster.ListenAddrs()[cluster.CoordinatorFor(writer)])
}

func TestFenceFollowsTheCoordinator(t *testing.T) {
	cluster, p := open(t)
	require.NoError(t, begin(t.Context(), p))
	moveCoordinator(cluster)

	require.NoError(t, Fence(t.Context(), p.cfg.Client, writer))

	require.ErrorIs(t, p.Commit(t.Context()), sarama.ErrProducerFenced)
}

func TestStartFencingFindsAMovedCoordinatorForTheNextCall(t *testing.T) {
	cluster, p := open(t)
	require.NoError(t, begin(t.Context(), p))
	moveCoordinator(cluster)

	require.ErrorIs(t, StartFencing(p.cfg.Client, writer), sarama.ErrNotCoordinatorForConsumer)
	require.NoError(t, StartFencing(p.cfg.Client, writer))

	require.ErrorIs(t, p.Commit(t.Context()), sarama.ErrProducerFenced)
}

// withoutCoordinator is a client of a cluster whose transaction log is offline.
type withoutCoordinator struct{ sarama.Client }

func (withoutCoordinator) TransactionCoordinator(string) (*sarama.Broker, error) {
	return nil, sarama.ErrConsumerCoordinatorNotAvailable
}

func (withoutCoordinator) RefreshTransactionCoordinator(string) error { return nil }

func TestFenceGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		require.ErrorIs(t, Fence(ctx, withoutCoordinator{}, writer), sarama.ErrConsumerCoordinatorNotAvailable)
		require.Equal(t, 10*time.Second, time.Since(began))
	})
}

func TestRetries(t *testing.T) {
	for name, test := range map[string]struct {
		err                 error
		attempts, refreshes int
	}{
		"success":                            {nil, 1, 0},
		"fenced":                             {sarama.ErrProducerFenced, 1, 0},
		"the coordinator has moved":          {sarama.ErrNotCoordinatorForConsumer, 4, 3},
		"the connection is lost":             {io.EOF, 4, 3},
		"the previous transaction is ending": {sarama.ErrConcurrentTransactions, 4, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var attempts, refreshes int
			attempt := func() (retriable, err error) {
				attempts++
				if attempts == 1 {
					<-time.After(time.Minute) // does not count toward RetryFor
				}
				return classify(test.err)
			}
			refresh := func() error {
				refreshes++
				return nil
			}
			p := newProducer(Config{RetryFor: 10 * time.Second})

			err := p.retry(t.Context(), backoff.Exponential{Min: time.Second, Max: time.Minute}, attempt, refresh)

			require.ErrorIs(t, err, test.err, name)
			require.Equal(t, test.attempts, attempts, name)
			require.Equal(t, test.refreshes, refreshes, name)
		})
	}
}

func TestAwaitQuotaWaitsForTheLongestPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reported := map[int32]time.Duration{}
		p := newProducer(Config{Throttled: func(broker int32, pause time.Duration) { reported[broker] = pause }})
		began := time.Now()
		p.throttle(1, time.Minute)
		p.throttle(2, time.Second)

		require.NoError(t, p.AwaitQuota(t.Context()))

		require.Equal(t, time.Minute, time.Since(began))
		require.Equal(t, map[int32]time.Duration{1: time.Minute, 2: time.Second}, reported)
	})
}

func TestOpenIdleAbortsNoTransaction(t *testing.T) {
	_, owner := open(t)
	require.NoError(t, begin(t.Context(), owner))

	_, err := OpenIdle(t.Context(), owner.cfg)
	require.ErrorIs(t, err, ErrInUse)
	require.NoError(t, owner.Commit(t.Context()))

	successor, err := OpenIdle(t.Context(), owner.cfg)
	require.NoError(t, err)
	require.Equal(t, owner.Identity().ID, successor.Identity().ID)
}
