//go:build e2e

package service_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// One of three replicas is killed during the load and will not come back. Its session would last
// longer than this test waits for anything; leave ends it, and its partitions move at once, to their standbys.
// It comes back all the same, and is one of three again; and so is one that lives when leave is called.
func TestPartitionsOfALeaverMoveAtOnce(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	flags := []string{"--session-timeout=" + (2 * harness.LongPatience).String(), "--standby"}
	one, two, three := d.Serve("one", flags...), d.Serve("two", flags...), d.Serve("three", flags...)
	harness.AwaitReady(t, one, two, three)
	d.AwaitShared(one, two, three)
	waitStandby(d, one, two, three)
	nobody := d.Run([]string{"leave"}, "--instance-id=nobody")
	require.Equal(t, 1, nobody.ExitCode, nobody.Stderr)
	require.Contains(t, nobody.Stderr, "their members are one, three, two")
	simulation := d.Simulate("--events=75000", "--deliveries=10000", "--rate=3000", "--seed=19", "--duplicates=0.1", "--out-of-order=0.1")
	waitProduced(d, 10000)

	require.NoError(t, one.Kill())
	began := time.Now()
	d.MustRun([]string{"leave"}, "--instance-id=one")
	d.AwaitShared(two, three)
	t.Logf("the others owned all partitions %v after leave was called", time.Since(began).Round(time.Millisecond))
	waitProduced(d, 40000)
	require.NoError(t, one.Start())
	harness.AwaitReady(t, one)
	d.AwaitShared(one, two, three)
	d.MustRun([]string{"leave"}, "--instance-id=two")
	d.AwaitShared(one, two, three)

	d.RequireExact(simulation.Wait(t), one, two, three)
}

// waitStandby waits until each replica has up-to-date state stores for the partitions that it does not own.
func waitStandby(d *harness.Deployment, replicas ...*replica.Replica) {
	d.T.Helper()
	group := d.Topic("latest-delivery")
	for _, r := range replicas {
		harness.Eventually(d.T, "replica "+r.Name+" stands by for the others", func() (string, bool) {
			owned, err := r.Owned(d.T.Context(), group)
			if err != nil {
				return err.Error(), false
			}
			standby, err := r.StandbyPartitions(d.T.Context(), group)
			if err != nil {
				return err.Error(), false
			}
			return fmt.Sprintf("owns %d, keeps %d", owned, standby), owned+standby == harness.Partitions && standby > 0
		})
		m, err := r.Metrics(d.T.Context())
		require.NoError(d.T, err)
		owned, kept := 0, 0
		for p := range harness.Partitions {
			labels := fmt.Sprintf(`{group="%s",partition="%d"}`, group, p)
			if _, ok := m["deliverystat_recovery_remaining_records"+labels]; ok {
				owned++
			}
			if remaining, ok := m["deliverystat_standby_remaining_records"+labels]; ok {
				require.Zero(d.T, remaining, labels)
				kept++
			}
		}
		require.Equal(d.T, harness.Partitions, owned+kept, "replica %s owns %d and keeps %d", r.Name, owned, kept)
	}
}
