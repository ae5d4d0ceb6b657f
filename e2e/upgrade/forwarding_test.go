//go:build e2e

package upgrade_test

import (
	"bytes"
	"fmt"
	"slices"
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

// Release 0.11.0 accepts only a copy whose key is the delivery ID. So copies keep their keys only once no processor
// of that release is left, and the table then gets plain keys.
func TestARollingUpgradeLetsCopiesKeepTheirKeys(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	replicas := startReleased(d, releaseBeforeArrivals)
	var sent int64
	// keysOfCopies sends events with a foreign key, and returns how many of their copies have that key.
	keysOfCopies := func() (kept int) {
		d.AwaitShared(replicas...)
		key := fmt.Append(nil, "order-", sent)
		for range 60 {
			record := d.Record(fmt.Sprint("D-", sent), "CREATED", 0)
			record.Key, record.Partition, sent = key, int32(sent%harness.Partitions), sent+1
			d.Produce(record)
		}
		for _, r := range replicas {
			require.Equal(t, sent, d.CountsAtEnd(r).Live)
		}
		log, err := d.Client.ReadAll(t.Context(), d.Events())
		require.NoError(t, err)
		for _, r := range slices.Concat(log...) {
			if bytes.Equal(r.Key, key) && harness.Header(r, "deliverystat.forwarded") != "" {
				kept++
			}
		}
		return kept
	}

	require.Zero(t, keysOfCopies())
	replaceBinary(d, replicas[0], harness.Binary)
	require.Zero(t, keysOfCopies())
	replaceBinary(d, replicas[1], harness.Binary)
	harness.AwaitWarningTypes(t, replicas[1])
	require.Equal(t, 60, keysOfCopies())

	for n := range sent {
		d.Produce(quoted(d.Record(fmt.Sprint("D-", n), "ASSIGNED", 1)))
	}
	d.RequireExact(harness.Truth{Counts: map[string]int64{"ASSIGNED": sent}, Live: sent}, replicas...)
	require.Empty(t, d.DeadLetters())
	d.MustRun([]string{"verify"}, "--from=events")
}

func TestATableWithQuotedKeysKeepsThemInAnUpgrade(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	replicas := startReleased(d, releaseBeforeArrivals)
	send := func(status string, seconds int) {
		for n := range 60 {
			d.Produce(quoted(d.Record(fmt.Sprint("D-", n), status, seconds)))
		}
		require.Equal(t, map[string]int64{status: 60}, harness.NonZero(d.CountsAtEnd(replicas[0]).Counts))
	}
	send("CREATED", 0)

	for _, r := range replicas {
		replaceBinary(d, r, harness.Binary)
	}
	harness.AwaitWarningTypes(t, replicas[0])

	send("ASSIGNED", 1)
	harness.RequireZeroMetrics(t, replicas[0], "deliverystat_events_forwarded_total")
	d.MustRun([]string{"verify"}, "--from=events")

	d.Produce(d.Record("D-1", "DELIVERED", 2))
	harness.AwaitWarningTypes(t, replicas[0], "events_misplaced")
}

// startReleased starts two replaceable replicas of a release.
func startReleased(d *harness.Deployment, release string) (replicas []*replica.Replica) {
	for _, name := range []string{"one", "two"} {
		r := newReplaceable(d, name, append([]string{"--allow-unsafe", "--session-timeout=60s"}, d.Flags...))
		replaceBinary(d, r, binaryOf(d.T, release))
		replicas = append(replicas, r)
	}
	return replicas
}

// quoted returns r as a Java producer sends it that serializes its keys as JSON.
func quoted(r kafka.Record) kafka.Record {
	r.Key = fmt.Appendf(nil, "%q", r.Key)
	r.Partition = kafka.JavaPartition(r.Key, harness.Partitions)
	return r
}
