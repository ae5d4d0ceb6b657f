package history_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/views/history"
)

// cancelOnWrite is a log that ends a context with its first line.
type cancelOnWrite context.CancelFunc

func (cancel cancelOnWrite) Write(line []byte) (int, error) {
	cancel()
	return len(line), nil
}

func TestAReaderStopsWithinAFetch(t *testing.T) {
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	client := kafkatest.Connect(t, cluster, kgo.DefaultProduceTopic(topic))
	now := time.Now()
	point := func(at time.Time) *kgo.Record {
		return &kgo.Record{Value: stored.AppendPastCounts(nil, past(1)), Timestamp: at}
	}
	// The warning about the invalid record stops the reader.
	require.NoError(t, client.ProduceSync(t.Context(), point(now.Add(-time.Hour)), kgo.StringRecord("invalid"), point(now)).FirstErr())
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	reader := history.Reader{
		Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs(), ClientID: "test"}, Topic: topic,
		History: &history.History{}, Logger: slog.New(slog.NewTextHandler(cancelOnWrite(cancel), nil)),
	}

	require.NoError(t, reader.Run(ctx))

	points := 0
	for range reader.History.Range(now.Add(-2*time.Hour), now.Add(time.Hour), time.Minute, "") {
		points++
	}
	require.Equal(t, 1, points)
}
