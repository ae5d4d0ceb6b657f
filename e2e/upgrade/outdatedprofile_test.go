//go:build e2e

package upgrade_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

func TestATableKeepsAnOutdatedProfileUntilTheStepThatStatusPrints(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // sessions last a minute
	d := harness.Install(t)
	d.Flags = []string{"--profile=aftership-v3"}
	replicas := startReleased(d)
	for i := range 20 {
		id, at := fmt.Append(nil, "parcel-", i), harness.BaseTime.Add(-time.Hour)
		d.Produce(kafka.Record{
			Topic: d.Events(), Partition: kafka.JavaPartition(id, harness.Partitions), Timestamp: at, Key: id,
			Value: fmt.Appendf(nil, `{"event":"tracking_update","ts":%d,"msg":{"id":%q,"tag":"InTransit"}}`, at.Unix(), id),
		})
	}
	requireCounts := func() {
		t.Helper()
		for _, r := range replicas {
			harness.AwaitWarningTypes(t, r)
			require.EqualValues(t, 20, d.CountsAtEnd(r).Live, r.Name)
		}
		d.MustRun([]string{"verify"}, "--from=events")
	}
	d.CountsAtEnd(replicas[0])

	for _, r := range replicas {
		replaceBinary(d, r, harness.Binary)
	}
	requireCounts()
	status := d.Run([]string{"status"}, "--allow-unsafe", "--output=json")
	require.Zero(t, status.ExitCode, status.Stdout+status.Stderr)
	require.Contains(t, gjson.Get(status.Stdout, `notes.#(%"*is outdated*")`).Str,
		"set --profile=aftership-v4, restart every replica with --accept-new-meaning, one at a time, and run deliverystat reread")

	d.Flags = []string{"--profile=aftership-v4"}
	for i, r := range replicas {
		_, err := r.Stop()
		require.NoError(t, err)
		replicas[i] = newReplaceable(d, r.Name, append([]string{"--allow-unsafe", "--session-timeout=60s", "--accept-new-meaning"}, d.Flags...))
		replaceBinary(d, replicas[i], harness.Binary)
	}
	for _, r := range replicas {
		harness.AwaitWarningTypes(t, r, "profile_changed")
	}
	d.MustRun([]string{"reread"})
	requireCounts()
}
