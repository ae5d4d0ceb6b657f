package topics_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka/kafkatest"
	"deliverystat/processors/topics"
)

func TestOnlyCompactedSourcesHaveAFinding(t *testing.T) {
	broker := kafkatest.Start(t)
	config := sarama.NewConfig()
	config.Metadata.AllowAutoTopicCreation = false
	admin, err := sarama.NewClusterAdmin(broker.ListenAddrs(), config)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, admin.Close()) })
	for name, policy := range map[string]string{"rows": "compact", "events": "delete", "both": "compact,delete"} {
		detail := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1, ConfigEntries: map[string]*string{"cleanup.policy": &policy}}
		require.NoError(t, admin.CreateTopic(name, detail, false))
	}

	weights := map[string]topics.Weight{}
	for _, f := range topics.CompactedSources(admin, []string{"missing", "rows", "events", "both"}) {
		weights[f.Topic] = f.Weight
	}

	require.Equal(t, map[string]topics.Weight{"rows": topics.Warning, "both": topics.Warning}, weights)
}

type hiddenSettings struct{ topics.Admin }

func (hiddenSettings) DescribeTopics(names []string) ([]*sarama.TopicMetadata, error) {
	return []*sarama.TopicMetadata{{Name: names[0]}}, nil
}

func (hiddenSettings) DescribeConfig(sarama.ConfigResource) ([]sarama.ConfigEntry, error) {
	return nil, sarama.ErrTopicAuthorizationFailed
}

func TestASourceThatHidesItsPolicyHasAFinding(t *testing.T) {
	findings := topics.CompactedSources(hiddenSettings{}, []string{"orders"})
	require.Len(t, findings, 1)
	require.Contains(t, findings[0].Text, "DescribeConfigs")
}
