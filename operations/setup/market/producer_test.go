package market

import (
	"context"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// Close waits for the records that are sent again while their partition has no leader.
func TestCloseWaitsForRetries(t *testing.T) {
	testtier.Slow(t)
	const topic, retries = "events", 6
	broker := sarama.NewMockBroker(t, 1)
	defer broker.Close()
	response := func(err sarama.KError) sarama.MockResponse {
		return sarama.NewMockProduceResponse(t).SetVersion(8).SetError(topic, 0, err)
	}
	responses := make([]any, 0, retries+1)
	for range retries {
		responses = append(responses, response(sarama.ErrNotLeaderForPartition))
	}
	broker.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 0, MaxVersion: 8},  // Produce
			{ApiKey: 3, MaxVersion: 8},  // Metadata
			{ApiKey: 18, MaxVersion: 3}, // ApiVersions
			{ApiKey: 22, MaxVersion: 1}, // InitProducerId
		}),
		"MetadataRequest": sarama.NewMockMetadataResponse(t).
			SetBroker(broker.Addr(), broker.BrokerID()).SetLeader(topic, 0, broker.BrokerID()),
		"InitProducerIDRequest": sarama.NewMockInitProducerIDResponse(t),
		"ProduceRequest":        sarama.NewMockSequence(append(responses, response(sarama.ErrNoError))...),
	})
	p, err := NewProducer(t.Context(), kafka.ClientConfig{Brokers: []string{broker.Addr()}, Hasher: kafka.Murmur2}, topic, nil)
	require.NoError(t, err)
	require.NoError(t, p.Send(t.Context(), Record{Value: []byte("x")}))
	require.NoError(t, p.Close())
	require.EqualValues(t, 1, p.Sent())
}

func TestTheProducerPassesOverADeadBootstrapAddress(t *testing.T) {
	live, dead := kafkatest.Start(t, kfake.SeedTopics(1, "events")), kafkatest.Start(t)
	brokers := append(dead.ListenAddrs(), live.ListenAddrs()...)
	dead.Close()
	for range 10 { // each client begins with a random address
		p, err := NewProducer(t.Context(), kafka.ClientConfig{Brokers: brokers, Hasher: kafka.Murmur2}, "events", nil)
		require.NoError(t, err)
		require.NoError(t, p.Send(t.Context(), Record{Value: []byte("x")}))
		require.NoError(t, p.Close())
		require.EqualValues(t, 1, p.Sent())
	}
}

func TestTheEndOfTheContextLosesNoRecordOfAHealthyBroker(t *testing.T) {
	broker := kafkatest.Start(t, kfake.SeedTopics(1, "events"))
	ctx, cancel := context.WithCancel(t.Context())
	var offsets, tags []int64
	p, err := NewProducer(ctx, kafka.ClientConfig{Brokers: broker.ListenAddrs(), Hasher: kafka.Murmur2}, "events", func(_ int32, offset, tag int64) {
		offsets, tags = append(offsets, offset), append(tags, tag)
	})
	require.NoError(t, err)
	for i := range int64(12_000) {
		require.NoError(t, p.Send(ctx, Record{Value: []byte("x"), Tag: i}))
	}
	cancel()

	require.NoError(t, p.Close())
	require.EqualValues(t, 12_000, p.Sent())
	require.Len(t, tags, 12_000)
	require.Equal(t, tags, offsets)
}
