package processors_test

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/processors"
)

// An event from a source is counted whatever the wall clock of the replica says, and a
// source whose own clock is hours ahead holds up nobody: its events are dead letters.
func TestClocksOfReplicasDecideNothing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		wrong   time.Duration // the wall clock of the replica
		accepts time.Duration // how far ahead the brokers take a record
		early   string        // what becomes of an event that is 20 minutes ahead
	}{
		"right":          {0, time.Hour, "counted"},
		"behind":         {-20 * time.Minute, time.Hour, "counted"},
		"hours behind":   {-3 * time.Hour, time.Hour, "counted"},
		"hours ahead":    {3 * time.Hour, time.Hour, "counted"},
		"strict brokers": {0, time.Minute, "dead letter"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			topics := model.NewTopics("", "")
			brokers := strictBroker(t, topics, c.accepts)
			client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
				kgo.ConsumeTopics(topics.DeliveryTable, topics.DeadLetters), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
			require.NoError(t, err)
			t.Cleanup(client.Close)
			for id, ahead := range map[string]time.Duration{"fresh": 0, "early": 20 * time.Minute, "absurd": 5 * time.Hour} {
				at := time.Now().Add(ahead)
				value := `{"delivery_id":"` + id + `","status":"CREATED","occurred_at":"` + at.UTC().Format(time.RFC3339Nano) + `"}`
				require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Timestamp: at, Value: []byte(value)}).FirstErr())
			}
			runSource(t, brokers, topics, func() time.Time { return time.Now().Add(c.wrong) })

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			became := map[string]string{}
			for len(became) < 3 {
				fetches := client.PollFetches(ctx)
				require.NoError(t, fetches.Err())
				fetches.EachRecord(func(r *kgo.Record) {
					switch {
					case string(r.Key) == model.CheckpointRowKey:
					case r.Topic == topics.DeliveryTable:
						became[string(r.Key)] = "counted"
					default:
						became[string(r.Key)] = "dead letter"
					}
				})
			}
			require.Equal(t, map[string]string{"fresh": "counted", "early": c.early, "absurd": "dead letter"}, became)
		})
	}
}

// runSource runs what republishes the topic orders, and the first stage.
func runSource(t *testing.T, brokers []string, topics model.Topics, now func() time.Time) {
	t.Helper()
	s := eternalSettings()
	s.MaxFuture = 10 * time.Minute
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	runtime := exactlyonce.Config{
		Client: kafka.ClientConfig{Brokers: brokers}, Instance: "a", StateDir: t.TempDir(), Now: now,
		Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	source, err := processors.NewNormalize(processors.NormalizeConfig{Runtime: runtime, Topics: topics, Source: "orders", Settings: s, Decoder: decoder.AnyKey()})
	require.NoError(t, err)
	deliveries, err := processors.NewLatestDelivery(processors.LatestDeliveryConfig{Runtime: runtime, Topics: topics, Settings: s, Decoder: decoder})
	require.NoError(t, err)
	runUntilCleanup(t, source, deliveries)
}

func runUntilCleanup(t *testing.T, runtimes ...*exactlyonce.Runtime) {
	t.Helper()
	for _, r := range runtimes {
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- r.Run(ctx) }()
		t.Cleanup(func() {
			cancel()
			require.NoError(t, <-ended)
		})
	}
}

// strictBroker is a broker that rejects records that are too far ahead, as Kafka 4
// does from an hour on.
func strictBroker(t *testing.T, topics model.Topics, accepts time.Duration) []string {
	t.Helper()
	c := kafkatest.Start(t, kfake.SeedTopics(1, "orders", topics.Events, topics.Tallies, topics.DeadLetters, topics.Summaries))
	for _, table := range []string{topics.DeliveryTable, topics.Endings} {
		require.NoError(t, c.CreateTopic(table, 1, map[string]string{"cleanup.policy": "compact"}))
	}
	c.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		r, ok := request.(*kmsg.ProduceRequest)
		if !ok {
			return nil, errors.New("no produce request"), true
		}
		response, rejected := r.ResponseKind().(*kmsg.ProduceResponse), false
		for _, topic := range r.Topics {
			at := kmsg.ProduceResponseTopic{Topic: topic.Topic, TopicID: topic.TopicID}
			for _, p := range topic.Partitions {
				code := kerr.NotLeaderForPartition.Code // try again without the bad one
				newest := time.UnixMilli(int64(binary.BigEndian.Uint64(p.Records[35:])))
				// Ours name the topic, the producer of the source gives its ID.
				if topic.Topic != "" && newest.After(time.Now().Add(accepts)) {
					code, rejected = kerr.InvalidTimestamp.Code, true
				}
				at.Partitions = append(at.Partitions, kmsg.ProduceResponseTopicPartition{Partition: p.Partition, ErrorCode: code})
			}
			response.Topics = append(response.Topics, at)
		}
		return response, nil, rejected
	})
	return c.ListenAddrs()
}
