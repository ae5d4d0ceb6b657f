//go:build e2e

package service_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// A table that somebody made by hand with another number of partitions than the input would split deliveries:
// serve and topics check reject it.
func TestATableWithOtherPartitionsIsRejected(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	table := d.Topic("latest-delivery-table")
	require.NoError(t, d.Client.CreateTopics(t.Context(),
		kafka.Topic{Name: d.Events(), Partitions: harness.Partitions},
		kafka.Topic{Name: table, Partitions: 3, Configs: map[string]string{"cleanup.policy": "compact"}}))
	d.Run([]string{"topics", "create"}, "--replication-factor=1", "--allow-unsafe")

	message := requireStartupError(d, d.Serve("one"))

	require.Contains(t, message, table)
	check := d.Run([]string{"topics", "check"}, "--allow-unsafe")
	require.Equal(t, 1, check.ExitCode)
	require.Contains(t, check.Stdout+check.Stderr, table)
}

// A table topic that deletes by age would lose live deliveries.
func TestATableThatDeletesIsRejected(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	table := d.Topic("latest-delivery-table")
	require.NoError(t, d.Client.CreateTopics(t.Context(),
		kafka.Topic{Name: d.Events(), Partitions: harness.Partitions},
		kafka.Topic{Name: table, Partitions: harness.Partitions, Configs: map[string]string{"cleanup.policy": "delete"}}))
	d.Run([]string{"topics", "create"}, "--replication-factor=1", "--allow-unsafe")

	message := requireStartupError(d, d.Serve("one"))

	require.Contains(t, message, table)
	require.Contains(t, message, "cleanup.policy")
	check := d.Run([]string{"topics", "check"}, "--allow-unsafe")
	require.Equal(t, 1, check.ExitCode)
	require.Contains(t, check.Stdout+check.Stderr, "cleanup.policy")
}

// Without topics serve creates none, and says how to.
func TestMissingTopicsAreNamed(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)

	message := requireStartupError(d, d.Serve("one"))

	for _, topic := range []string{"delivery-events", "latest-delivery-table", "status-tallies", "count-per-status-table", "delivery-events-dead-letter"} {
		require.Contains(t, message, d.Topic(topic))
	}
	require.Contains(t, message, "topics create")
}

// Topics as `topics create` makes them pass `topics check`.
func TestCreatedTopicsPassTheCheck(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)

	check := d.Run([]string{"topics", "check"}, "--allow-unsafe")

	require.Zero(t, check.ExitCode, "%s%s", check.Stdout, check.Stderr)
}

// requireStartupError waits until a replica has ended by itself because of its
// topics, and returns what it said.
func requireStartupError(d *harness.Deployment, r *replica.Replica) string {
	d.T.Helper()
	select {
	case <-r.Process().Done():
	case <-time.After(harness.LongPatience):
		d.T.Fatal("serve does not refuse")
	}
	require.Equal(d.T, 2, r.Process().ExitCode())
	log, err := os.ReadFile(r.LogFile())
	require.NoError(d.T, err)
	return string(log)
}

// The output of a dry run is enough to create the topics by other means.
func TestWhatADryRunPrintsMakesTheTopics(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{
		Name: d.Events(), Partitions: harness.Partitions, Configs: map[string]string{"cleanup.policy": "compact", "retention.ms": "1000"},
	}))
	create := []string{"topics", "create"}

	printed := d.Run(create, "--replication-factor=1", "--dry-run")

	require.Zero(t, printed.ExitCode, printed.Stderr)
	typed := 0
	for line := range strings.Lines(printed.Stdout) {
		switch words := strings.Fields(line); words[0] {
		case "#":
		case "kafka-topics.sh":
			harness.KafkaTool(t, "org.apache.kafka.tools.TopicCommand", words[1:]...)
			typed++
		case "kafka-configs.sh":
			harness.KafkaTool(t, "org.apache.kafka.tools.ConfigCommand", words[1:]...)
			typed++
		default:
			t.Fatalf("what is %q?", line)
		}
	}
	require.Equal(t, 9, typed, printed.Stdout)
	check := d.Run([]string{"topics", "check"}, "--allow-unsafe")
	require.Zero(t, check.ExitCode, "%s%s", check.Stdout, check.Stderr)
	require.NotContains(t, check.Stdout, "cleanup.policy")
	require.NotContains(t, check.Stdout, "retention.ms")
	require.Contains(t, d.Run(create, "--replication-factor=1", "--dry-run").Stdout, "# existing topic")
}
