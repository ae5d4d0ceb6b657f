//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// Up to release 0.11.0, a new table counted quoted keys in place. The new replicas start together, as after a full stop.
func TestATableWithQuotedKeysKeepsThemInAnUpgrade(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	flags := []string{"--allow-unsafe", "--session-timeout=6s"}
	replicas := []*replica.Replica{newReplaceable(d, "one", flags), newReplaceable(d, "two", flags), newReplaceable(d, "three", flags)}
	replaceBinary(d, replicas[0], releasedBinary(t))
	stopAndEdit(d, func(row *model.CheckpointRow) error { return countingtest.DropSettings(row, "keys") }, replicas[0])
	startTogether(d, releasedBinary(t), replicas[0])
	send := func(status string, seconds int) {
		for n := range 60 {
			d.Produce(quoted(d.Record(fmt.Sprint("D-", n), status, seconds)))
		}
		require.Equal(t, map[string]int64{status: 60}, harness.NonZero(d.CountsAtEnd(replicas[0]).Counts))
	}
	send("CREATED", 0)

	stopAndEdit(d, countingtest.DropAddedRules, replicas[0])
	startTogether(d, harness.Binary, replicas...)
	harness.Eventually(t, "the idle partitions have the current rules", func() (string, bool) {
		return "", !slices.ContainsFunc(checkpointRows(d), counting.NeedsFullStop)
	})
	harness.AwaitWarningTypes(t, replicas[0])

	send("ASSIGNED", 1)
	harness.RequireZeroMetrics(t, replicas[0], "deliverystat_events_forwarded_total")
	d.MustRun([]string{"verify"}, "--from=events")

	d.Produce(d.Record("D-1", "DELIVERED", 2))
	harness.AwaitWarningTypes(t, replicas[0], "events_misplaced")
}

// quoted returns r as a Java producer sends it that serializes its keys as JSON.
func quoted(r kafka.Record) kafka.Record {
	r.Key = fmt.Appendf(nil, "%q", r.Key)
	r.Partition = kafka.JavaPartition(r.Key, harness.Partitions)
	return r
}
