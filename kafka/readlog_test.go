package kafka_test

import (
	"context"
	"crypto/rand"
	"io"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

const logTopic = "log"

// partition is a partition, and the values that were read from it.
type partition struct {
	log    *kafka.Log
	client *kgo.Client
	values []string
}

func newPartition(t *testing.T, values ...string) *partition {
	t.Helper()
	fake := kafkatest.Start(t, kfake.SeedTopics(1, logTopic))
	client := kafkatest.Connect(t, fake, kgo.DefaultProduceTopic(logTopic))
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, logTopic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	tb := &partition{log: &kafka.Log{Client: cluster, Topic: logTopic}, client: client}
	tb.produce(t, values...)
	return tb
}

func (tb *partition) produce(t *testing.T, values ...string) {
	t.Helper()
	for _, value := range values {
		require.NoError(t, tb.client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr())
	}
}

func (tb *partition) apply(r *kafka.Record) error {
	tb.values = append(tb.values, string(r.Value))
	return nil
}

func TestReadPollsUntilDoneAndResumes(t *testing.T) {
	t.Parallel()
	tb := newPartition(t, "a")
	next, err := kafka.ReadLog(t.Context(), tb.log, 0, tb.apply, func() bool {
		if len(tb.values) == 1 {
			tb.produce(t, "b", "checkpoint")
		}
		return tb.values[len(tb.values)-1] == "checkpoint"
	})
	require.NoError(t, err)
	require.EqualValues(t, 3, next)

	tb.produce(t, "c")
	next, err = kafka.ReadLog(t.Context(), tb.log, next, tb.apply, nil)
	require.NoError(t, err)
	require.EqualValues(t, 4, next)
	require.Equal(t, []string{"a", "b", "checkpoint", "c"}, tb.values)
}

func TestOnlyTheFirstReadSkipsDeletedOffsets(t *testing.T) {
	t.Parallel()
	tb := newPartition(t, "a", "b", "c")
	_, err := kadm.NewClient(tb.client).DeleteRecords(t.Context(), kadm.Offsets{logTopic: {0: {Topic: logTopic, At: 2}}})
	require.NoError(t, err)

	_, err = kafka.ReadLog(t.Context(), tb.log, 1, tb.apply, nil)
	require.ErrorIs(t, err, sarama.ErrOffsetOutOfRange)
	_, err = kafka.ReadLog(t.Context(), tb.log, 0, tb.apply, nil)
	require.NoError(t, err)
	require.Equal(t, []string{"c"}, tb.values)
}

func TestReadStopsAtAnErrorOrCancellation(t *testing.T) {
	t.Parallel()
	tb := newPartition(t, "a")
	_, err := kafka.ReadLog(t.Context(), tb.log, 0, func(*kafka.Record) error { return io.ErrUnexpectedEOF }, nil)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = kafka.ReadLog(ctx, tb.log, 0, tb.apply, func() bool { cancel(); return false })
	require.ErrorIs(t, err, context.Canceled)
	require.ErrorAs(t, err, new(kafka.WaitError))
}

func TestOnlyAnErrorAfterTheFirstReadIsAWaitError(t *testing.T) {
	t.Parallel()
	tb := newPartition(t)
	fail := func(*kafka.Record) error { return io.ErrUnexpectedEOF }
	produce := func() bool {
		tb.produce(t, "a")
		return false
	}

	_, err := kafka.ReadLog(t.Context(), tb.log, 0, fail, produce)
	require.ErrorAs(t, err, new(kafka.WaitError))

	_, err = kafka.ReadLog(t.Context(), tb.log, 0, fail, produce)
	require.Equal(t, io.ErrUnexpectedEOF, err)
}

func TestOnlyAReadOfSeveralFetchesIsProgress(t *testing.T) {
	t.Parallel()
	large := make([]byte, 100<<10) // more than a first fetch
	_, _ = rand.Read(large)        // never fails
	tb := newPartition(t, string(large), "a", "b")
	var fetches []kafka.FetchTrace
	ctx := kafka.WithFetchTrace(t.Context(), func(f kafka.FetchTrace) { fetches = append(fetches, f) })

	for _, from := range []int64{0, 1} {
		_, err := kafka.ReadLog(ctx, tb.log, from, tb.apply, nil)
		require.NoError(t, err)
	}

	require.Equal(t, []kafka.FetchTrace{{Topic: logTopic, Records: 1, Next: 1, To: 3}}, fetches)
}
