package audit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

func TestAResetOffsetDoesNotProveThatASourceWasConsumed(t *testing.T) {
	const topic = "orders"
	fake := kafkatest.Start(t, kfake.SeedTopics(1, topic))
	client := kafkatest.Connect(t, fake, kgo.DefaultProduceTopic(topic))
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("1"), kgo.StringRecord("2")).FirstErr())
	cluster, err := kafka.NewCluster(kafka.ClientConfig{Brokers: fake.ListenAddrs(), ClientID: "test"}, topic)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	identity, err := cluster.Topic(topic)
	require.NoError(t, err)
	s := &Source{Client: cluster}

	for metadata, notes := range map[string][]string{
		"":                             {"not consumed: orders/0 has been stalled at offset 0 of 2 for 0s"},
		"epoch " + identity.ID + " 1f": nil,
	} {
		offsets := kadm.Offsets{topic: {0: {Topic: topic, At: 2, Metadata: metadata}}}
		require.NoError(t, kadm.NewClient(client).CommitAllOffsets(t.Context(), s.Topics.NormalizeGroup(topic), offsets))
		var c consumed
		require.NoError(t, s.consumedSource(t.Context(), topic, time.Millisecond, &c))
		require.Equal(t, notes, c.notes)
		require.EqualValues(t, 2, c.parts[0].End)
		group := s.progress(topic)
		group.AnyCommit = true
		next, err := committed(group, identity)
		require.NoError(t, err)
		require.Equal(t, []int64{2}, next)
	}
}
