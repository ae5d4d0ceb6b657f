package processors_test

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/processors"
)

// Only the first stage may wait, or the waits would add up. Here a later stage that waited would never commit the eleventh event.
func TestAnEventOfASourceWaitsForNoSmallCommitOfALaterStage(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	topics, settings := model.NewTopics("", ""), eternalSettings()
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, "orders", topics.Events, topics.Tallies, topics.DeadLetters, topics.Summaries))
	for _, table := range []string{topics.DeliveryTable, topics.Endings, topics.CountsTable} {
		require.NoError(t, cluster.CreateTopic(table, 1, map[string]string{"cleanup.policy": "compact"}))
	}
	decoder, err := input.NewDecoder(input.FormatAuto, settings.Lifecycle)
	require.NoError(t, err)
	runtime := func(smallCommitInterval time.Duration) exactlyonce.Config {
		return exactlyonce.Config{
			Client: kafka.ClientConfig{Brokers: cluster.ListenAddrs()}, Instance: "a", StateDir: t.TempDir(),
			StallAfter:          time.Hour, // a restart of the processor would end the wait
			SmallCommitInterval: smallCommitInterval, Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
		}
	}
	source, err := processors.NewNormalize(processors.NormalizeConfig{Runtime: runtime(0), Topics: topics, Source: "orders", Settings: settings, Decoder: decoder.AnyKey()})
	require.NoError(t, err)
	rows, err := processors.NewLatestDelivery(processors.LatestDeliveryConfig{Runtime: runtime(time.Hour), Topics: topics, Settings: settings, Decoder: decoder})
	require.NoError(t, err)
	counts, err := processors.NewCountPerStatus(processors.CountPerStatusConfig{Runtime: runtime(time.Hour), Topics: topics, Settings: settings, InputPartitions: 1})
	require.NoError(t, err)
	runUntilCleanup(t, source, rows, counts)
	client := kafkatest.Connect(t, cluster, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeTopics(topics.CountsTable))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	var live int64
	for sent := int64(1); sent <= 15; sent++ {
		value := fmt.Sprintf(`{"delivery_id":"D-%d","status":"CREATED","occurred_at":%q}`, sent, time.Now().UTC().Format(time.RFC3339Nano))
		require.NoError(t, client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr())
		for live < sent {
			fetches := client.PollFetches(ctx)
			require.NoError(t, fetches.Err(), "%d of %d events are counted", live, sent)
			for r := range fetches.RecordsAll() {
				if string(r.Key) != codecs.TotalKey("") {
					continue
				}
				total, err := stored.ReadCounts(r.Value)
				require.NoError(t, err)
				for _, c := range total {
					live = max(live, c.Live)
				}
			}
		}
	}
	require.EqualValues(t, 15, live)
}
