package setup_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

const (
	minLag    = "min.compaction.lag.ms"
	maxLag    = "max.compaction.lag.ms"
	week      = "604800000"
	unbounded = "9223372036854775807" // Kafka's default
)

func TestNewCompactedTopicsAreCompactedWithinAWeek(t *testing.T) {
	t.Parallel()
	address := kafkatest.StartBroker(t)

	created := clitest.Invoke(t, "topics", "create", "--kafka-brokers="+address, "--replication-factor=1", "--notify")

	require.Zero(t, created.Code, created.Stderr)
	for _, topic := range []string{"delivery-endings", "latest-delivery-table", "count-per-status-table", "delivery-desk", "delivery-notifications-open"} {
		require.Equal(t, week, settingOf(t, address, topic, maxLag), topic)
	}
}

// The policy also requires min.insync.replicas, so it would accept no other setting on its own.
func TestAClusterThatRefusesTheCompactionDeadlineGetsAllOtherSettings(t *testing.T) {
	t.Parallel()
	for _, refusal := range []*kerr.Error{kerr.PolicyViolation, kerr.InvalidConfig} {
		t.Run(refusal.Message, func(t *testing.T) {
			t.Parallel()
			cluster, broker := managed(t)
			cluster.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
				cluster.KeepControl()
				topic, has := r.(*kmsg.CreateTopicsRequest).Topics[0], map[string]bool{}
				for _, setting := range topic.Configs {
					has[setting.Name] = true
				}
				if has["min.insync.replicas"] && !has[maxLag] {
					return nil, nil, false
				}
				response := r.ResponseKind().(*kmsg.CreateTopicsResponse)
				response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: topic.Topic, ErrorCode: refusal.Code}}
				return response, nil, true
			})

			created := clitest.Invoke(t, "topics", "create", broker)
			checked := clitest.Invoke(t, "topics", "check", broker)

			require.Zero(t, created.Code, created.Stderr)
			require.Equal(t, "7200000", settingOf(t, cluster.ListenAddrs()[0], "delivery-endings", minLag))
			require.Zero(t, checked.Code, checked.Stderr)
			require.Equal(t, "9 topics are configured correctly\n", checked.Stdout)
		})
	}
}

func TestAnExistingTopicWithoutACompactionDeadlineGetsOnlyANote(t *testing.T) {
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	const month = "2592000000"
	for topic, lags := range map[string][2]string{
		"delivery-endings":            {"7200000", unbounded},
		"latest-delivery-table":       {"7200000", "86400000"},
		"count-per-status-table":      {month, unbounded},
		"delivery-desk":               {month, month},
		"delivery-notifications-open": {"7200000", month},
	} {
		kafkatest.MakeTopic(t, address, topic, 1, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": week, minLag: lags[0], maxLag: lags[1]})
	}
	kafkatest.MakeTopic(t, address, "status-tallies", 1, map[string]string{maxLag: unbounded})
	require.Zero(t, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1", "--notify").Code)

	checked := clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe", "--notify", "--output=json")

	require.Zero(t, checked.Code, checked.Stdout)
	var commands []string
	for _, command := range gjson.Get(checked.Stdout, "notes.#.command").Array() {
		commands = append(commands, command.Str)
	}
	alter := "kafka-configs.sh --bootstrap-server " + address + " --alter --entity-type topics --entity-name "
	require.Equal(t, []string{
		alter + "delivery-endings --add-config max.compaction.lag.ms=" + week,
		alter + "count-per-status-table --add-config max.compaction.lag.ms=" + month,
		alter + "delivery-notifications-open --add-config max.compaction.lag.ms=" + week,
	}, commands)
}
