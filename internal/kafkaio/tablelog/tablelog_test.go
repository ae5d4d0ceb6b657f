package tablelog_test

import (
	"context"
	"io"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/internal/kafkaio/tablelog"
	"deliverystat/processors/kafka"
)

const topic = "table"

// table is a partition, and the values that were read from it.
type table struct {
	log    *kafka.Log
	client *kgo.Client
	values []string
}

func newTable(t *testing.T, values ...string) *table {
	t.Helper()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, topic))
	require.NoError(t, err)
	t.Cleanup(fake.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.DefaultProduceTopic(topic))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	tb := &table{log: &kafka.Log{Client: cluster, Topic: topic}, client: client}
	tb.produce(t, values...)
	return tb
}

func (tb *table) produce(t *testing.T, values ...string) {
	t.Helper()
	for _, value := range values {
		require.NoError(t, tb.client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr())
	}
}

func (tb *table) apply(r *kafka.Record) error {
	tb.values = append(tb.values, string(r.Value))
	return nil
}

func TestReadPollsUntilDoneAndResumes(t *testing.T) {
	t.Parallel()
	tb := newTable(t, "a")
	next, err := tablelog.Read(t.Context(), tb.log, 0, tb.apply, func() bool {
		if len(tb.values) == 1 {
			tb.produce(t, "b", "checkpoint")
		}
		return tb.values[len(tb.values)-1] == "checkpoint"
	})
	require.NoError(t, err)
	require.EqualValues(t, 3, next)

	tb.produce(t, "c")
	next, err = tablelog.Read(t.Context(), tb.log, next, tb.apply, nil)
	require.NoError(t, err)
	require.EqualValues(t, 4, next)
	require.Equal(t, []string{"a", "b", "checkpoint", "c"}, tb.values)
}

func TestOnlyTheFirstReadSkipsDeletedOffsets(t *testing.T) {
	t.Parallel()
	tb := newTable(t, "a", "b", "c")
	_, err := kadm.NewClient(tb.client).DeleteRecords(t.Context(), kadm.Offsets{topic: {0: {Topic: topic, At: 2}}})
	require.NoError(t, err)

	_, err = tablelog.Read(t.Context(), tb.log, 1, tb.apply, nil)
	require.ErrorIs(t, err, sarama.ErrOffsetOutOfRange)
	_, err = tablelog.Read(t.Context(), tb.log, 0, tb.apply, nil)
	require.NoError(t, err)
	require.Equal(t, []string{"c"}, tb.values)
}

func TestReadStopsAtAnErrorOrCancellation(t *testing.T) {
	t.Parallel()
	tb := newTable(t, "a")
	_, err := tablelog.Read(t.Context(), tb.log, 0, func(*kafka.Record) error { return io.ErrUnexpectedEOF }, nil)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = tablelog.Read(ctx, tb.log, 0, tb.apply, func() bool { cancel(); return false })
	require.ErrorIs(t, err, context.Canceled)
}
