//go:build e2e

package service_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// A courier's phone is 12 minutes fast. Its scans are rejected, but its parcels are delivered, also after a replay.
func TestTheParcelsOfAFastPhoneAreDelivered(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	now := time.Now().Truncate(time.Second)
	sent := func(id, status string, ago, fast time.Duration) kafka.Record {
		record := d.RecordInRegion(id, status, "osaka", now.Add(fast-ago))
		record.Timestamp = now.Add(-ago)
		return record
	}
	const parcels, fast = 5, 12 * time.Minute
	for i := range parcels {
		id := fmt.Sprint("P-", i)
		d.Produce(sent(id, "CREATED", 2*time.Hour, 0), sent(id, "DELIVERING", 61*time.Minute, fast), sent(id, "DELIVERED", time.Hour, fast))
	}
	require.Empty(t, harness.NonZero(d.CountsAtEnd(r).Counts), "live deliveries")
	harness.AwaitValue(t, r, "/v1/deliveries/P-0", "closed_at", now.Add(-50*time.Minute).UTC().Format(`"`+time.RFC3339+`"`))
	require.Equal(t, map[string]int64{"future": parcels}, d.DeadLetters())

	replayed := d.Run([]string{"dead-letters", "replay"}, "--reason", "future")

	require.Zero(t, replayed.ExitCode, replayed.Stderr)
	require.Equal(t, "0 sent; skipped: 5 from the future whose deliveries have closed since\n", replayed.Stdout)
	require.Empty(t, harness.NonZero(d.CountsAtEnd(r).Counts), "live deliveries")
	d.MustRun([]string{"verify"}, "--from=events")
}
