package kafka_test

import (
	"log/slog"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// Sarama remembers the coordinator of a group, so repeating the request is not enough.
func TestARequestFollowsAGroupToItsNewCoordinator(t *testing.T) {
	t.Parallel()
	const group = "counting"
	cluster := kafkatest.Start(t, kfake.NumBrokers(3))
	client, err := sarama.NewClient(cluster.ListenAddrs(), sarama.NewConfig())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	admin, err := kafka.NewAdmin(kafka.WithRetries(t.Context(), client, slog.New(slog.DiscardHandler)))
	require.NoError(t, err)
	former, err := client.Coordinator(group)
	require.NoError(t, err)
	for cluster.CoordinatorFor(group) == former.ID() {
		cluster.RehashCoordinators()
	}

	described, err := admin.DescribeConsumerGroups([]string{group})

	require.NoError(t, err)
	require.Len(t, described, 1)
	require.Equal(t, "Dead", described[0].State, "the coordinator's word for a group that it does not know")
}
