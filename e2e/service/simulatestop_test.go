//go:build e2e

package service_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

func TestSimulateStopsOnASignalWhileTheBrokerIsDown(t *testing.T) {
	t.Parallel()
	brokers := harness.StartBroker(t)
	launch := func(flags ...string) harness.BackgroundCommand {
		d := harness.NewDeploymentOn(t, brokers)
		d.CreateTopics("--partitions=1")
		running := d.Launch(append([]string{"simulate"}, flags...))
		harness.Eventually(t, "events arrive", func() (string, bool) {
			ends, err := d.Client.Ends(t.Context(), d.Events(), kafka.Uncommitted)
			return fmt.Sprint(ends, err, running.Output()), err == nil && ends[0] > 0
		})
		return running
	}
	paced, live := launch("--rate=2000", "--events=1000000"), launch("--live")
	require.NoError(t, brokers.KillNode(1)) // while the live market sends its past day

	require.NoError(t, live.Signal(syscall.SIGINT))
	require.NoError(t, paced.Signal(syscall.SIGTERM))

	// A write would give up by itself after two minutes.
	harness.Wait{Limit: 30 * time.Second}.Until(t, "both commands end", func() (string, bool) {
		return live.Output() + paced.Output(), !live.Running() && !paced.Running()
	})
	require.Zero(t, live.ExitCode(), live.Output())
	require.Regexp(t, `\d+ events sent to `, live.Output())
	require.Equal(t, 1, paced.ExitCode(), paced.Output())
	require.Regexp(t, `stopped after [1-9]\d* of 1000000 events`, paced.Output())
}
