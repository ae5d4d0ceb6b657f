//go:build e2e

package service_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/behavior"
	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Two processes on a real Kafka behave as the model says. The behaviour that
// restarts brokers has some of its own.
func TestBehaviour(t *testing.T) {
	t.Parallel()
	behavior.Run(t, func(t *testing.T, rules referencemodel.Rules) behavior.Harness {
		t.Parallel()
		config := behavior.Config{Partitions: 4, Replicas: 2}
		if strings.HasSuffix(t.Name(), "/BrokerRestart") {
			cluster := onThreeBrokers(t, &config)
			return behavior.Start(harness.NewDeploymentOn(t, cluster), config, rules)
		}
		return behavior.Start(harness.NewDeployment(t), config, rules)
	})
}

// onThreeBrokers runs config on a cluster whose brokers are killed and restarted in turn. A single broker
// would not do: while its partitions have no leader, it loses the markers of transactions that are being
// completed (KAFKA-20734). A summary or a dead letter may then be repeated.
//
// A killed broker stays down until the others have taken over. If it returned earlier as the transaction
// coordinator, it would act on unreplicated decisions: it commits some partitions, loses leadership, and its
// successor aborts the rest. The counts stay exact, because the tables hold the offsets, but dead letters are
// duplicated.
func onThreeBrokers(t *testing.T, config *behavior.Config) *broker.Cluster {
	t.Helper()
	harness.AllowLongWaits(t) // some faults outlast the timeouts of sessions and transactions
	const nodes = 3
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.Start(ctx, t.TempDir(), nodes)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, cluster.Close())
		if t.Failed() {
			for node := 1; node <= nodes; node++ {
				harness.KeepLog(t, fmt.Sprint("broker-", node), cluster.LogFile(node))
			}
		}
	})
	client := harness.Connect(t, cluster)
	restarts := 0
	config.ReplicationFactor = nodes
	config.RestartBroker = func(testing.TB) {
		node := restarts%nodes + 1
		restarts++
		require.NoError(t, cluster.KillNode(node))
		harness.Eventually(t, "the others have taken over", func() (string, bool) {
			alive, err := client.Alive(t.Context(), int32(node))
			return fmt.Sprint("alive: ", alive, ", error: ", err), err == nil && !alive
		})
		require.NoError(t, cluster.StartNode(node))
		// The next one must not be the only one that has everything.
		ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
		defer cancel()
		require.NoError(t, cluster.WaitReady(ctx))
		waitInSync(t, client)
	}
	return cluster
}

func waitInSync(t *testing.T, client *kafka.Client) {
	t.Helper()
	harness.Eventually(t, "all replicas are in sync", func() (string, bool) {
		inSync, state, err := client.InSync(t.Context())
		if err != nil {
			return err.Error(), false
		}
		return state, inSync
	})
}
