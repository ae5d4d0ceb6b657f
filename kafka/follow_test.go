package kafka_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

func TestATopicIsFollowedFromItsStartAndAfterItIsRecreated(t *testing.T) {
	const name = "followed"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, name))
	connect := func() *kgo.Client {
		client := kafkatest.Connect(t, cluster, kgo.DefaultProduceTopic(name))
		return client
	}
	produce := func(values ...string) {
		client := connect()
		for _, value := range values {
			require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr())
		}
	}
	admin := kadm.NewClient(connect())
	produce("deleted", "a")
	_, err := admin.DeleteRecords(t.Context(), kadm.Offsets{name: {0: {Topic: name, At: 1}}})
	require.NoError(t, err)

	var (
		id       string
		position int64
		values   []string
		caughtUp = make(chan []string, 1)
	)
	topic := kafka.Follower{
		Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs()}, Name: name,
		Resume: func(topicID string) int64 {
			if topicID != id {
				id, position, values = topicID, 0, nil
			}
			return position
		},
		Apply: func(records []*kafka.Record, next int64) int64 {
			for _, r := range records {
				values = append(values, string(r.Value))
			}
			position = next
			return next
		},
		CaughtUp: func(sarama.Client) {
			select {
			case caughtUp <- slices.Clone(values):
			default:
			}
		},
		Failed: func(error) time.Duration { return time.Millisecond },
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { topic.Run(ctx) })
	await := func(want ...string) {
		for got := []string(nil); !slices.Equal(want, got); {
			select {
			case got = <-caughtUp:
			case <-ctx.Done():
				require.Equal(t, want, got)
			}
		}
	}

	await("a")
	produce("b")
	await("a", "b")
	_, err = admin.DeleteTopic(t.Context(), name)
	require.NoError(t, err)
	_, err = admin.CreateTopic(t.Context(), 1, 1, nil, name)
	require.NoError(t, err)
	produce("c")
	await("c")
}

// Apply may skip the rest of a fetch at shutdown, so the consumer must not be told that it has every record.
func TestAConsumerThatIsStoppedInApplyHasNotCaughtUp(t *testing.T) {
	const name = "followed"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, name))
	client := kafkatest.Connect(t, cluster, kgo.DefaultProduceTopic(name))
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr())

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var applied, caughtUp bool
	topic := kafka.Follower{
		Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs()}, Name: name,
		Resume: func(string) int64 { return 0 },
		Apply: func(_ []*kafka.Record, next int64) int64 {
			applied = true
			cancel()
			return next
		},
		CaughtUp: func(sarama.Client) { caughtUp = true },
		Failed:   func(error) time.Duration { return time.Millisecond },
	}

	topic.Run(ctx)

	require.True(t, applied)
	require.False(t, caughtUp)
}

// The broker never answers the second fetch, so only the closing of the connection can end Run.
func TestOnlyAnIdleFetchWaitsAndAShutdownInterruptsIt(t *testing.T) {
	const name = "followed"
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, name))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	waits := make(chan int32, 2)
	cluster.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		if fetch, ok := request.(*kmsg.FetchRequest); ok && len(waits) < cap(waits) {
			waits <- fetch.MaxWaitMillis
		}
		isSecond := len(waits) == cap(waits)
		if isSecond {
			cancel()
		}
		return nil, nil, isSecond
	})
	topic := kafka.Follower{
		Client:   kafka.ClientConfig{Brokers: cluster.ListenAddrs(), Tune: func(s *sarama.Config) { s.Net.ReadTimeout = time.Hour }},
		Name:     name,
		Resume:   func(string) int64 { return 0 },
		CaughtUp: func(sarama.Client) {},
		Failed:   func(error) time.Duration { return time.Millisecond },
	}
	ended := make(chan struct{})

	go func() {
		defer close(ended)
		topic.Run(ctx)
	}()

	select {
	case <-ended:
	case <-time.After(time.Minute):
		require.Fail(t, "the shutdown waits for the fetch")
	}
	require.Len(t, waits, 2)
	require.Zero(t, <-waits, "a start must not wait for the end of the topic")
	require.EqualValues(t, 4000, <-waits)
}
