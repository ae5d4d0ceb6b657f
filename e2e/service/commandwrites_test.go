//go:build e2e

package service_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/proxy"
)

func TestTheWritesOfCommandsWaitAndStop(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // a write gives up after half a minute
	brokers, err := broker.StartProxied(t.Context(), t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, brokers.Close()) })
	relay := brokers.Proxies[0]
	d := harness.NewDeploymentOn(t, harness.ClusterAt(brokers.ClientAddresses()))
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	one := d.Serve("one")
	harness.AwaitReady(t, one)
	importOf := func(group string) []string {
		rows := []string{"delivery_id,status,occurred_at"}
		for i := range 3000 {
			rows = append(rows, fmt.Sprintf("%s-%d,CREATED,%s", group, i, d.MinutesOn(-5).Format(time.RFC3339)))
		}
		return []string{"import", d.WriteFile(group+".csv", strings.Join(rows, "\n")+"\n"), "--override=ids"}
	}
	// launch starts a command, and returns when its first write has failed. Its writes fail for a period from then.
	launch := func(command []string, period time.Duration) harness.BackgroundCommand {
		var failed atomic.Bool
		first := sync.OnceValue(time.Now)
		relay.Judge(func(f proxy.Frame) proxy.Verdict {
			if f.API != proxy.Produce || !strings.Contains(f.ClientID, command[0]) || time.Since(first()) > period {
				return proxy.Pass
			}
			failed.Store(true)
			return proxy.Cut
		})
		running := d.Launch(command)
		harness.Eventually(t, "a write fails", func() (string, bool) { return running.Output(), failed.Load() })
		return running
	}
	repeat := func(command []string, failed harness.BackgroundCommand, live string) {
		require.Contains(t, failed.Output(), "it is safe to run the command again")
		relay.Judge(nil)
		relay.Block(false)
		d.MustRun(command)
		harness.AwaitValue(t, one, "/v1/counts", "live", live)
	}

	t.Log("an election of 20 seconds")
	running := launch(importOf("a"), 20*time.Second)
	require.Zero(t, running.Wait(t), running.Output())
	harness.AwaitValue(t, one, "/v1/counts", "live", "3000")

	t.Log("a lasting outage")
	closing := []string{"close", "a-1", "a-2", "--status=CANCELLED", "--reason=test"}
	running = launch(closing, time.Hour)
	relay.Block(true)
	require.Equal(t, 3, running.Wait(t), running.Output())
	repeat(closing, running, "2998")

	t.Log("a signal during an outage")
	running = launch(importOf("b"), time.Hour)
	relay.Block(true)
	require.NoError(t, running.Signal(syscall.SIGTERM))
	require.Equal(t, 1, running.Wait(t), running.Output())
	repeat(importOf("b"), running, "5998")
}
