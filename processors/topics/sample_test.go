package topics_test

import (
	"context"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/processors/topics"
)

// A quota on tiered storage can outlast every attempt to sample, and serve would never start.
func TestASampleLeavesOutWithheldRecords(t *testing.T) {
	const topic = "events"
	broker := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	producer := kafkatest.Connect(t, broker)
	require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("D-1")}).FirstErr())
	ctx, endSampling := context.WithCancel(t.Context())
	defer endSampling()
	broker.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		endSampling()
		p := kmsg.NewFetchResponseTopicPartition()
		p.HighWatermark, p.LastStableOffset, p.RecordBatches = 1, 1, []byte{}
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: topic, Partitions: []kmsg.FetchResponseTopicPartition{p}}}
		return response, nil, true
	})
	client, err := sarama.NewClient(broker.ListenAddrs(), kafka.ClientConfig{}.Sarama())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })

	sample, err := topics.TakeSample(ctx, client, topic, 1, func(*kafka.Record) bool { return false })

	require.NoError(t, err)
	require.Equal(t, topics.Sample{Keys: map[string]int32{}}, sample)
}
