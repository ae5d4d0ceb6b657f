package setup_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// managed is a cluster whose operator decides on the settings of topics.
func managed(t *testing.T) (cluster *kfake.Cluster, flag string) {
	t.Helper()
	cluster = kafkatest.Start(t, kfake.NumBrokers(3))
	return cluster, "--kafka-brokers=" + cluster.ListenAddrs()[0]
}

// acceptOnly makes a cluster accept only some settings, as a serverless one does.
func acceptOnly(cluster *kfake.Cluster, accepted ...string) {
	cluster.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request := r.(*kmsg.CreateTopicsRequest)
		response := request.ResponseKind().(*kmsg.CreateTopicsResponse)
		for _, topic := range request.Topics {
			for _, setting := range topic.Configs {
				if !slices.Contains(accepted, setting.Name) {
					rejected := kmsg.NewCreateTopicsResponseTopic()
					rejected.Topic, rejected.ErrorCode = topic.Topic, kerr.InvalidConfig.Code
					response.Topics = append(response.Topics, rejected)
					return response, nil, true
				}
			}
		}
		return nil, nil, false
	})
}

// silent makes a cluster omit some or all settings from DescribeConfigs.
func silent(cluster *kfake.Cluster, told ...string) {
	cluster.ControlKey(int16(kmsg.DescribeConfigs), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request := r.(*kmsg.DescribeConfigsRequest)
		response := request.ResponseKind().(*kmsg.DescribeConfigsResponse)
		for _, asked := range request.Resources {
			resource := kmsg.NewDescribeConfigsResponseResource()
			resource.ResourceType, resource.ResourceName = asked.ResourceType, asked.ResourceName
			if len(told) == 0 {
				resource.ErrorCode = kerr.InvalidRequest.Code
			}
			for _, setting := range told {
				name, value, _ := strings.Cut(setting, "=")
				config := kmsg.NewDescribeConfigsResponseResourceConfig()
				config.Name, config.Value = name, &value
				resource.Configs = append(resource.Configs, config)
			}
			response.Resources = append(response.Resources, resource)
		}
		return response, nil, true
	})
}

// Of the settings that MSK Serverless takes we ask for two.
func TestTopicsAreCreatedWhereSomeSettingsAreRejected(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster, broker := managed(t)
	acceptOnly(cluster, "cleanup.policy", "retention.ms", "message.timestamp.type")

	got := clitest.Invoke(t, "topics", "create", broker)

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "created latest-delivery-table\n")
	for _, warning := range []string{
		"warning: topic latest-delivery-table does not report min.compaction.lag.ms=7200000: without that setting, " +
			"a replica that reads the table may miss the end of an epoch and have to start over\n",
		"warning: topic delivery-events has min.insync.replicas=1 and did not accept 2: a write may be acknowledged by a single broker and lost with it\n",
	} {
		require.Contains(t, got.Stdout, warning)
	}
	require.NotContains(t, got.Stdout, "cleanup.policy")
	check := clitest.Invoke(t, "topics", "check", broker)
	require.Equal(t, 1, check.Code)
	require.Contains(t, check.Stdout, "unsafe: topic delivery-events has min.insync.replicas=1 with replication factor 3: a write is acknowledged by a single broker\n")
	require.Equal(t, 0, clitest.Invoke(t, "topics", "check", broker, "--allow-unsafe").Code)
}

// A table that is not compacted would lose its rows.
func TestNoTableIsCreatedThatCannotBeCompacted(t *testing.T) {
	t.Parallel()
	cluster, broker := managed(t)
	acceptOnly(cluster)

	got := clitest.Invoke(t, "topics", "create", broker)

	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stdout, "created delivery-events\n")
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, "creating topic delivery-endings: ")
	require.Contains(t, got.Stderr, "topics create --dry-run prints the commands to create the topics manually")
}

// Redpanda accepts some settings and ignores them; Event Hubs reports none.
func TestSettingsThatTheClusterHidesAreNamed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	cluster, broker := managed(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker).Code)
	silent(cluster)

	check := clitest.Invoke(t, "topics", "check", broker)

	require.Equal(t, 0, check.Code, check.Stderr)
	require.Contains(t, check.Stdout, "warning: topic latest-delivery-table does not report min.compaction.lag.ms=7200000: without that setting, "+
		"a replica that reads the table may miss the end of an epoch and have to start over\n")
	require.Contains(t, check.Stdout, "warning: topic delivery-events does not report retention.ms=777600000: without that setting, tables may not be rebuilt from it exactly\n")
	require.True(t, strings.HasSuffix(check.Stdout, "9 topics are configured correctly\n"))
}

func TestADryRunPrintsCommandsAndChangesNothing(t *testing.T) {
	t.Parallel()
	_, broker := managed(t)
	address := strings.TrimPrefix(broker, "--kafka-brokers=")
	kafkatest.MakeTopic(t, address, "orders", 5, map[string]string{"cleanup.policy": "compact", "retention.ms": "-1", "message.timestamp.type": "LogAppendTime", "min.insync.replicas": "2"})

	for range 2 {
		got := clitest.Invoke(t, "topics", "create", broker, "--events-topic=orders", "--dry-run")

		require.Equal(t, 0, got.Code, got.Stderr)
		lines := strings.Split(got.Stdout, "\n")
		require.Contains(t, lines, "kafka-topics.sh --bootstrap-server "+address+" --create --topic latest-delivery-table --partitions 5 --replication-factor 3"+
			" --config cleanup.policy=compact --config delete.retention.ms=604800000 --config max.compaction.lag.ms=604800000"+
			" --config min.compaction.lag.ms=7200000 --config min.insync.replicas=2 --config segment.bytes=134217728 --config unclean.leader.election.enable=false")
		require.Contains(t, lines, "kafka-configs.sh --bootstrap-server "+address+" --alter --entity-type topics --entity-name orders --add-config cleanup.policy=delete")
		require.Contains(t, lines, "# existing topic orders has replication factor 1: losing one broker loses its records")
	}
}

// An input that does not fit its tables would be rejected by serve, whatever is allowed.
func TestANewInputFitsTablesThatExist(t *testing.T) {
	t.Parallel()
	address := kafkatest.StartBroker(t)
	create := []string{"topics", "create", "--kafka-brokers=" + address, "--replication-factor=1"}
	kafkatest.MakeTopic(t, address, "orders", 4, nil)
	require.Equal(t, 0, clitest.Invoke(t, append(create, "--events-topic=orders")...).Code)

	wrong := clitest.Invoke(t, append(create, "--sources=orders", "--partitions=8")...)
	right := clitest.Invoke(t, append(create, "--sources=orders")...)

	require.Equal(t, 2, wrong.Code)
	require.Empty(t, wrong.Stdout, "nothing was created")
	require.Equal(t, []string{"deliverystat: --partitions=8 does not match topic latest-delivery-table, which has 4: a table needs as many partitions as its input. " +
		"Omit the flag, or use another --topic-prefix for new tables"}, wrong.Lines())
	require.Equal(t, 0, right.Code, right.Stderr)
	require.Contains(t, right.Stdout, "created delivery-events\n")
	require.Equal(t, 0, clitest.Invoke(t, "topics", "check", "--kafka-brokers="+address, "--sources=orders", "--allow-unsafe").Code)
}
