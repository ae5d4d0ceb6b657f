//go:build e2e

package upgrade_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// A producer has another partitioner. The processors of release 0.10.0 reject its events, and count the copies that the new
// ones forward. So at each step, every event is counted or is an outstanding dead letter.
func TestARollingUpgradeBeginsToForward(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	var replicas []*replica.Replica
	for _, name := range []string{"one", "two"} {
		r := newReplaceable(d, name, []string{"--allow-unsafe", "--session-timeout=60s"})
		replaceBinary(d, r, binaryOf(t, olderRelease))
		replicas = append(replicas, r)
	}
	var sent, rejectedBefore int64
	const batch = 200
	sendAndCountRejected := func() int64 {
		d.AwaitShared(replicas...)
		var records []kafka.Record
		for range batch {
			record := d.Record(fmt.Sprint("D-", sent), "CREATED", 0)
			record.Partition = (record.Partition + 1 + int32(sent)%(harness.Partitions-1)) % harness.Partitions
			records, sent = append(records, record), sent+1
		}
		d.Produce(records...)
		var counts replica.Counts
		for _, r := range replicas {
			harness.Eventually(t, "each event is counted or rejected on replica "+r.Name, func() (string, bool) {
				counts = d.CountsAtEnd(r)
				return fmt.Sprintf("%+v", counts), counts.Live+counts.AsOf.RejectedEvents == sent
			})
		}
		rejected := counts.AsOf.RejectedEvents - rejectedBefore
		rejectedBefore += rejected
		return rejected
	}

	require.EqualValues(t, batch, sendAndCountRejected())
	replaceBinary(d, replicas[0], harness.Binary)
	require.InDelta(t, batch/2, sendAndCountRejected(), batch/4, "each release has half of the partitions")
	replaceBinary(d, replicas[1], harness.Binary)
	require.Zero(t, sendAndCountRejected())

	d.MustRun([]string{"reread"})
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": sent}, Live: sent}, replicas...)
	counts := d.CountsAtEnd(replicas[0])
	require.Empty(t, counts.Warnings)
	require.Zero(t, counts.AsOf.RejectedEvents)
	d.MustRun([]string{"verify"}, "--from=events")
}
