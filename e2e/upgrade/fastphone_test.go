//go:build e2e

package upgrade_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Release 0.12.0 has rejected the closings of a fast phone, in the input and in a source. They stay rejected until reread.
func TestRereadCountsTheClosingsOfAFastPhoneThatTheReleaseHasRejected(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for the rollout
	d := harness.NewDeployment(t)
	d.Binary = releasedBinary(t)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	d.Binary = harness.Binary
	source := d.Topic("scans")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	sources := "--sources=" + source
	r := newReplaceable(d, "one", []string{sources, "--allow-unsafe", "--session-timeout=6s"})
	replaceBinary(d, r, releasedBinary(t))
	now := time.Now().Truncate(time.Second)
	send := func(id, status string, ago, fast time.Duration) {
		direct, copied := d.RecordInRegion(id, status, "osaka", now.Add(fast-ago)), d.RecordInRegion(id+"-scanned", status, "osaka", now.Add(fast-ago))
		direct.Timestamp, copied.Timestamp, copied.Topic, copied.Partition = now.Add(-ago), now.Add(-ago), source, 0
		d.Produce(direct, copied)
	}
	live := func() map[string]int64 {
		d.AwaitSources(map[string]int32{source: 1})
		return harness.NonZero(d.CountsAtEnd(r).Counts)
	}
	send("before", "CREATED", 2*time.Hour, 0)
	send("before", "DELIVERING", 61*time.Minute, 12*time.Minute)
	send("before", "DELIVERED", time.Hour, 12*time.Minute)
	require.Equal(t, map[string]int64{"CREATED": 2}, live())

	replaceBinary(d, r, harness.Binary)
	harness.Eventually(t, "the table has gained the rule", func() (string, bool) {
		got := d.Run([]string{"reread"}, sources, "--dry-run")
		return got.Stdout + got.Stderr, strings.Contains(got.Stdout, "2 deliveries")
	})
	send("after", "DELIVERED", 30*time.Minute, 12*time.Minute)
	d.AwaitStatus(r, "after", "DELIVERED")
	require.Equal(t, map[string]int64{"CREATED": 2}, live())
	verified := d.Run([]string{"verify"}, sources, "--from=events")
	require.Zero(t, verified.ExitCode, "%s%s", verified.Stdout, verified.Stderr)
	require.Contains(t, verified.Stdout, "rejected as future: 2 events of "+source)

	reread := d.Run([]string{"reread"}, sources)
	require.Equal(t, 1, reread.ExitCode, "the scans are still rejected: %s%s", reread.Stdout, reread.Stderr)
	require.Empty(t, live())
	replayed := d.Run([]string{"dead-letters", "replay"}, sources, "--reason=future")
	require.Equal(t, "0 sent; skipped: 2 already replayed, 2 from the future whose deliveries have closed since\n", replayed.Stdout, replayed.Stderr)
	require.Empty(t, live())
	d.MustRun([]string{"verify"}, sources, "--from=events")
}
