package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Cluster is a Kafka cluster, real or in memory.
type Cluster interface {
	// Addresses returns the value of --kafka-brokers.
	Addresses() string
}

// ClusterAt is a [Cluster] of which only the addresses are known.
type ClusterAt string

// Addresses implements [Cluster].
func (c ClusterAt) Addresses() string { return string(c) }

// lazyBroker starts at its first use, because a start takes seconds and some tests need no shared broker.
type lazyBroker struct {
	dir     string
	once    sync.Once
	cluster *broker.Cluster
	err     error
}

var shared lazyBroker

func (b *lazyBroker) start() {
	ctx, cancel := context.WithTimeout(context.Background(), LongPatience)
	defer cancel()
	b.cluster, b.err = broker.Start(ctx, b.dir, 1)
}

func (b *lazyBroker) stop(failed bool) {
	if b.cluster == nil {
		return
	}
	_ = b.cluster.Close() // the process cannot outlive this one
	if failed {
		keepLog(os.Stderr, filepath.Base(os.Args[0])+"-shared-broker", b.cluster.LogFile(1))
	}
}

// SharedBroker returns the broker that the tests of a suite share. Tests must not stop it.
func SharedBroker(t *testing.T) *broker.Cluster {
	t.Helper()
	require.NotEmpty(t, shared.dir, "the suite's TestMain must call harness.Main")
	shared.once.Do(shared.start)
	require.NoError(t, shared.err)
	return shared.cluster
}

// StartBroker starts a broker for one test, which may stop it. overrides are lines of server.properties.
func StartBroker(t *testing.T, overrides ...string) *broker.Cluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), LongPatience)
	defer cancel()
	cluster, err := broker.Start(ctx, t.TempDir(), 1, overrides...)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, cluster.Close())
		if t.Failed() {
			KeepLog(t, "broker", cluster.LogFile(1))
		}
	})
	return cluster
}

// StopBroker shuts the only broker of a cluster down between two transactions. Otherwise the broker can lose their
// markers (KAFKA-20734), which would add a second fault to the test. The writers that run are paused until the broker is down.
func (d *Deployment) StopBroker(cluster *broker.Cluster, writers ...*replica.Replica) {
	d.T.Helper()
	for _, r := range writers {
		if r.Process().Running() {
			require.NoError(d.T, r.Pause())
			defer func() { require.NoError(d.T, r.Resume()) }()
		}
	}
	Eventually(d.T, "no transaction is being completed", func() (string, bool) {
		ids, err := d.Client.CompletingTransactions(d.T.Context())
		return fmt.Sprint(ids, err), err == nil && len(ids) == 0
	})
	require.NoError(d.T, cluster.StopNode(1))
}

// RestartBroker starts a stopped broker with its data, and waits until it serves clients.
func RestartBroker(t *testing.T, cluster *broker.Cluster) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), LongPatience)
	defer cancel()
	require.NoError(t, cluster.StartNode(1))
	require.NoError(t, cluster.WaitReady(ctx))
}

// Connect returns a client that is closed when the test ends.
func Connect(t *testing.T, cluster Cluster) *kafka.Client {
	t.Helper()
	client, err := kafka.Connect(cluster.Addresses())
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}
