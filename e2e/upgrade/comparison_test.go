//go:build e2e

package upgrade_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

func TestARollingUpgradeKeepsARecordedComparisonThatThePreviousReleaseIgnores(t *testing.T) {
	t.Parallel()
	previous := binaryOf(t, release050)
	d := harness.Install(t)
	r := d.Serve("one")
	export := func(name string, ago time.Duration, ids ...string) string {
		rows := "delivery_id,status,occurred_at\n"
		for _, id := range ids {
			rows += id + ",CREATED," + d.Created.Add(-ago).Format(time.RFC3339) + "\n"
		}
		return d.WriteFile(name, rows)
	}
	d.MustRun([]string{"import", export("events.csv", 5*time.Hour, "a", "b", "c", "d")})
	harness.AwaitReady(t, r)
	d.MustRun([]string{"reconcile", export("first.csv", time.Minute, "a"), "--as-of=now", "--in-flight=0s", "--apply", "--record=1h"})
	require.Equal(t, 1, d.Run([]string{"reconcile", export("second.csv", time.Minute, "a"), "--as-of=now", "--in-flight=0s", "--record=1h"}).ExitCode)
	harness.AwaitWarningTypes(t, r, "differs_from_database")
	_, err := r.Stop()
	require.NoError(t, err)

	old, err := replica.New(replica.Options{Binary: previous, Brokers: d.Cluster.Addresses(), Prefix: d.Prefix, Name: "old", Dir: d.Dir, Flags: []string{"--allow-unsafe"}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, old.Kill()) })
	require.NoError(t, old.Start())
	harness.AwaitReady(t, old)
	require.Equal(t, map[string]int64{"CREATED": 4}, harness.NonZero(d.CountsAtEnd(old).Counts))
	harness.AwaitWarningTypes(t, old)
	for _, command := range [][]string{{"verify"}, {"rules", "set", "stuck-after", "CREATED=1h"}} {
		result, err := previous.Run(t.Context(), nil, d.Args(command...)...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	}
	_, err = old.Stop()
	require.NoError(t, err)

	require.NoError(t, r.Start())
	harness.AwaitReady(t, r)
	harness.AwaitWarningTypes(t, r, "differs_from_database")
}
