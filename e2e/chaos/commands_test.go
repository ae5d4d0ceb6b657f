//go:build chaos

package chaos_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// Each broker leads some partitions, and has Kafka's default session timeout.
func TestCommandsSucceedThroughACrashAndARollingRestart(t *testing.T) {
	harness.AllowLongWaits(t)
	brokers, err := broker.Start(t.Context(), t.TempDir(), 3, "broker.session.timeout.ms=9000")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, brokers.Close()) })
	d := harness.NewDeploymentOn(t, brokers)
	d.MustRun([]string{"topics", "create"}, "--replication-factor=3", fmt.Sprint("--partitions=", harness.Partitions))
	one := d.Serve("one")
	created := d.Created.Add(-5 * time.Minute)
	d.Produce(d.RecordInRegion("D-1", "CREATED", "seoul", created))
	harness.AwaitReady(t, one)
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": 1}, Live: 1}, one)
	export := d.WriteFile("export.csv", "delivery_id,status,occurred_at\nD-1,CREATED,"+created.Format(time.RFC3339)+"\n")
	restart := func(node int) {
		require.NoError(t, brokers.StartNode(node))
		require.NoError(t, brokers.WaitReady(t.Context()))
		harness.Eventually(t, "all replicas are in sync", func() (string, bool) {
			inSync, state, _ := d.Client.InSync(t.Context())
			return state, inSync
		})
	}
	faults, endFaults := context.WithCancel(t.Context())
	defer endFaults()
	var commands errgroup.Group
	for _, command := range [][]string{{"verify"}, {"reconcile", export, "--as-of=now", "--in-flight=0s", "--record=15m"}} {
		d.MustRun(command)
		commands.Go(func() error {
			return repeatUntil(faults, command[0], func() replica.Result { return d.Run(command) })
		})
	}

	require.NoError(t, brokers.KillNode(1))
	d.MustRun([]string{"verify"}) // ends after the election
	restart(1)
	for _, node := range []int{2, 3} {
		require.NoError(t, brokers.StopNode(node))
		restart(node)
	}

	endFaults()
	require.NoError(t, commands.Wait())
}

// repeatUntil runs a command about once a second, until ctx ends or the command fails.
func repeatUntil(ctx context.Context, name string, run func() replica.Result) error {
	for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick {
		if result := run(); result.ExitCode != 0 {
			return fmt.Errorf("%s exited with %d: %s%s", name, result.ExitCode, result.Stdout, result.Stderr)
		}
	}
	return nil
}
