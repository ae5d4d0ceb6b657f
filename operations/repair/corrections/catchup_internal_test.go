package corrections

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// cancelOnWrite is a terminal that cancels the command when it shows progress.
type cancelOnWrite context.CancelFunc

func (cancel cancelOnWrite) Write(b []byte) (int, error) {
	cancel()
	return len(b), nil
}

func TestCatchingUpWaitsForAProcessorAfterAnOffsetReset(t *testing.T) {
	const topic = "orders"
	fake := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	client := kafkatest.Connect(t, fake, kgo.DefaultProduceTopic(topic))
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("1"), kgo.StringRecord("2")).FirstErr())
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	identity, err := cluster.Topic(topic)
	require.NoError(t, err)

	awaitAfterCommit := func(metadata string) error {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		table := &Table{Deployment: Deployment{Client: cluster, Progress: &terminal.Progress{Terminal: cancelOnWrite(cancel)}}}
		offsets := kadm.Offsets{topic: {0: {Topic: topic, At: 2, Metadata: metadata}}}
		require.NoError(t, kadm.NewClient(client).CommitAllOffsets(ctx, table.Topics.NormalizeGroup(topic), offsets))
		return table.AwaitSource(ctx, topic)
	}
	require.ErrorContains(t, awaitAfterCommit(""), "which is 2 records behind")
	require.NoError(t, awaitAfterCommit("epoch "+identity.ID+" 1f"))
}
