//go:build e2e

package upgrade_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Release 0.10.0 has DELIVERED of easypost-v2 as final, and no failed attempts.
func TestARollingUpgradeGivesAVendorProfileItsNewRules(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // sessions last a minute
	d := harness.NewDeployment(t)
	d.Flags = []string{"--profile=easypost-v2"}
	d.CreateTopics(fmt.Sprint("--partitions=", harness.Partitions))
	var replicas []*replica.Replica
	for _, name := range []string{"one", "two"} {
		replicas = append(replicas, newReplaceable(d, name, append([]string{"--allow-unsafe", "--session-timeout=60s"}, d.Flags...)))
		replaceBinary(d, replicas[len(replicas)-1], binaryOf(t, olderRelease))
	}
	d.AwaitShared(replicas...)
	// scan reports a status of 20 parcels, so many hours ago.
	scan := func(group, status string, hours int) {
		at := harness.BaseTime.Add(-time.Duration(hours) * time.Hour)
		var records []kafka.Record
		for i := range 20 {
			id := fmt.Append(nil, group, "-", i)
			records = append(records, kafka.Record{
				Topic: d.Events(), Partition: kafka.JavaPartition(id, harness.Partitions), Timestamp: at, Key: id,
				Value: fmt.Appendf(nil, `{"id":"evt_%d","description":"tracker.updated","result":{"id":%q,"status":%q,"updated_at":%q}}`, hours, id, status, at.Format(time.RFC3339)),
			})
		}
		d.Produce(records...)
	}
	requireLive := func(want int64) {
		t.Helper()
		for _, r := range replicas {
			require.Equal(t, want, d.CountsAtEnd(r).Live, r.Name)
		}
		d.MustRun([]string{"verify"})
		d.MustRun([]string{"verify"}, "--from=events")
	}
	scan("evicted", "delivered", 100)
	scan("evicted", "in_transit", 80)
	for _, group := range []string{"before", "stray", "after"} {
		scan(group, "pre_transit", 30)
		scan(group, "delivered", 20)
	}

	replaceBinary(d, replicas[0], harness.Binary)
	scan("before", "in_transit", 10)
	requireLive(0)

	replaceBinary(d, replicas[1], harness.Binary)
	for _, r := range replicas {
		harness.AwaitWarningTypes(t, r)
	}
	scan("stray", "in_transit", 19)
	scan("after", "in_transit", 10)
	requireLive(20)

	d.MustRun([]string{"reread"})
	requireLive(60)
}
