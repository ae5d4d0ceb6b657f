package serve_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// members returns how many members a group has.
func members(t *testing.T, broker, group string) int {
	t.Helper()
	admin, err := sarama.NewClusterAdmin([]string{broker}, sarama.NewConfig())
	require.NoError(t, err)
	defer func() { require.NoError(t, admin.Close()) }()
	groups, err := admin.DescribeConsumerGroups([]string{group})
	require.NoError(t, err)
	require.Len(t, groups, 1)
	return len(groups[0].Members)
}

// A stopped replica stays a member, for it may come back; leave ends that, in
// every group, also of the sources.
func TestAReplicaThatLeftIsInNoGroup(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	kafkatest.MakeTopic(t, address, "orders", 1, nil)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	serve := []string{
		"serve", broker, "--allow-unsafe", "--instance-id=one", "--sources=orders", "--session-timeout=60s",
		"--state-dir=" + t.TempDir(), "--http-address=" + httpAddress, "--admin-address=" + admin,
	}
	groups := []string{"latest-delivery", "count-per-status", "normalize-orders"}
	_, stop := clitest.Background(t, serve...)
	clitest.AwaitReady(t, admin)
	clitest.Eventually(t, "the source is read", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+admin+"/partitions")
		return body, strings.Contains(body, `"normalize-orders"`)
	})
	require.Equal(t, 0, stop().Code)
	for _, group := range groups {
		require.Equal(t, 1, members(t, address, group), group)
	}

	other := clitest.Invoke(t, "leave", broker, "--sources=orders", "--instance-id=two")
	left := clitest.Invoke(t, "leave", broker, "--sources=orders", "--instance-id=one")
	again := clitest.Invoke(t, "leave", broker, "--sources=orders", "--instance-id=one")

	require.Equal(t, 1, other.Code)
	require.Equal(t, []string{"deliverystat: two is not a member of the consumer groups latest-delivery, count-per-status, normalize-orders; their members are one"}, other.Lines())
	require.Equal(t, 0, left.Code, left.Stderr)
	require.Equal(t, "one has left latest-delivery\none has left count-per-status\none has left normalize-orders\n", left.Stdout)
	for _, group := range groups {
		require.Zero(t, members(t, address, group), group)
	}
	require.Equal(t, 1, again.Code)
	require.Equal(t, []string{"deliverystat: one is not a member of the consumer groups latest-delivery, count-per-status, normalize-orders; they have no members"}, again.Lines())

	_, stop = clitest.Background(t, serve...)
	clitest.AwaitReady(t, admin)
	require.Equal(t, 0, stop().Code)
}

// A replica that lives is back within seconds: nobody needs to be asked whether
// it does.
func TestALiveReplicaRejoinsAfterLeave(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=2", "--replication-factor=1").Code)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "serve", broker, "--allow-unsafe", "--instance-id=one", "--session-timeout=6s",
		"--state-dir="+t.TempDir(), "--http-address="+httpAddress, "--admin-address="+admin)
	clitest.AwaitReady(t, admin)
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, "--events=2000", "--deliveries=400").Code)

	left := clitest.Invoke(t, "leave", broker, "--instance-id=one")

	require.Equal(t, 0, left.Code, left.Stderr)
	rejoined := regexp.MustCompile(`(?m)^deliverystat_rebalances_total\{group="(latest-delivery|count-per-status)"\} ([2-9]|\d\d+)$`)
	clitest.Eventually(t, "it has joined again", func() (string, bool) {
		_, metrics := clitest.Get(t, "http://"+admin+"/metrics")
		return metrics, len(rejoined.FindAllString(metrics, -1)) == 2
	})
	require.Equal(t, 0, clitest.Invoke(t, "simulate", broker, "--events=2000", "--deliveries=400", "--seed=2").Code)
	(&clitest.Served{Address: address, HTTP: httpAddress}).Await(t, `"lag_records":0`)
	require.Equal(t, 0, stop().Code)
	require.Equal(t, 0, clitest.Invoke(t, "verify", broker, "--from=events").Code)
}

func TestLeaveNeedsAName(t *testing.T) {
	got := clitest.Invoke(t, "leave", "--sources=delivery-events")

	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{
		"deliverystat: --kafka-brokers: required: give at least one broker as host:port, or name a configuration file that has it with --config or DELIVERYSTAT_CONFIG",
		"deliverystat: --sources: delivery-events is the input itself: remove it from --sources; or, " + warnings.AdviceStartOver("delivery-events"),
		"deliverystat: --instance-id: required",
	}, got.Lines())
}
