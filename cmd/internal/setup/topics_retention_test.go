package setup_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

func retentionOf(t *testing.T, address, topic string) string {
	t.Helper()
	return settingOf(t, address, topic, "retention.ms")
}

func settingOf(t *testing.T, address, topic, name string) string {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	require.NoError(t, err)
	defer client.Close()
	described, err := kadm.NewClient(client).DescribeTopicConfigs(t.Context(), topic)
	require.NoError(t, err)
	for _, c := range described[0].Configs {
		if c.Key == name {
			return c.MaybeValue()
		}
	}
	return ""
}

func TestANewDeploymentKeepsSummariesFor63DaysAndNotificationsFor7(t *testing.T) {
	t.Parallel()
	address := kafkatest.StartBroker(t)

	created := clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--replication-factor=1", "--notify")

	require.Equal(t, 0, created.Code, created.Stderr)
	require.Equal(t, "5443200000", retentionOf(t, address, "delivery-summaries"))
	require.Equal(t, "604800000", retentionOf(t, address, "delivery-notifications"))
	checked := clitest.Invoke(t, "topics", "check", "--kafka-brokers="+address, "--allow-unsafe", "--notify")
	require.Regexp(t, `^unsafe: .*\n11 topics are configured correctly\n$`, checked.Stdout)
}

func TestAnExistingTopicOfSummariesKeepsItsRetentionAndGetsANote(t *testing.T) {
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	kafkatest.MakeTopic(t, address, "delivery-summaries", 2, map[string]string{"retention.ms": "604800000"})

	created := clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1", "--partitions=2")
	checked := clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe")

	require.Equal(t, 0, created.Code, created.Stderr)
	require.Equal(t, "604800000", retentionOf(t, address, "delivery-summaries"))
	require.Equal(t, 0, checked.Code, checked.Stdout)
	require.Contains(t, checked.Stdout, "note: topic delivery-summaries keeps under 63 days")
	require.Contains(t, strings.Split(checked.Stdout, "\n"),
		"    run: kafka-configs.sh --bootstrap-server "+address+" --alter --entity-type topics --entity-name delivery-summaries --add-config retention.ms=5443200000")
}
