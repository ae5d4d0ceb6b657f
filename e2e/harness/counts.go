package harness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// End returns the position after the last record of each input partition, in
// the form that min_position takes; a transaction marker is no record.
func (d *Deployment) End() string {
	d.T.Helper()
	log, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	var parts []string
	for p, records := range log {
		if n := len(records); n > 0 {
			parts = append(parts, fmt.Sprintf("%d:%d", p, records[n-1].Offset+1))
		}
	}
	return strings.Join(parts, ",")
}

// CountsAtEnd returns the counts of r once they reflect the whole input, without lag.
func (d *Deployment) CountsAtEnd(r *replica.Replica) replica.Counts {
	d.T.Helper()
	query := ""
	if end := d.End(); end != "" {
		query = "min_position=" + end + "&wait=5s"
	}
	var counts replica.Counts
	Eventually(d.T, "replica "+r.Name+" answers at the end of the input", func() (string, bool) {
		var err error
		if counts, err = r.Counts(d.T.Context(), query); err != nil {
			return err.Error(), false
		}
		return fmt.Sprintf("%+v", counts), counts.AsOf.LagRecords == 0 && !slices.ContainsFunc(counts.AsOf.Sources, joining)
	})
	return counts
}

// joining reports whether the replica has yet to see that a source is consumed.
func joining(s replica.Source) bool { return s.State == "pending" || s.State == "unassigned" }

// AwaitNotStale is for a replica whose counts are already exact. The proof of their age needs one more
// request to Kafka, so a response that stays stale for long is a false warning.
func AwaitNotStale(t *testing.T, r *replica.Replica) {
	t.Helper()
	Wait{Limit: 15 * time.Second}.Until(t, "the counts are not stale", func() (string, bool) {
		counts, err := r.Counts(t.Context(), "")
		require.NoError(t, err)
		return fmt.Sprintf("%+v", counts.AsOf), !counts.AsOf.Stale
	})
}

// RequireExact requires that every reader of each replica, and verify, see the
// truth at the end of the input.
func (d *Deployment) RequireExact(want Truth, replicas ...*replica.Replica) {
	d.T.Helper()
	for _, r := range replicas {
		got := d.CountsAtEnd(r)
		require.Equal(d.T, NonZero(want.Counts), NonZero(got.Counts), "live counts of replica %s", r.Name)
		require.Equal(d.T, want.Live, got.Live, "live deliveries of replica %s", r.Name)
		require.Equal(d.T, NonZero(want.Closed), NonZero(got.Closed), "closed counts of replica %s", r.Name)
		d.requireGauges(want, r)
	}
	d.MustRun([]string{"verify"})
	d.MustRun([]string{"verify"}, "--url=http://"+replicas[0].HTTP)
}

// requireGauges requires that the gauges of a replica whose counts are at the
// end of the input show the truth.
func (d *Deployment) requireGauges(want Truth, r *replica.Replica) {
	d.T.Helper()
	m, err := r.Metrics(d.T.Context())
	require.NoError(d.T, err)
	require.Equal(d.T, NonZero(want.Counts), NonZero(m.By("deliverystat_deliveries", "status")), "live gauges of replica %s", r.Name)
	require.Equal(d.T, NonZero(want.Closed), NonZero(m.By("deliverystat_closed_deliveries", "status")), "closed gauges of replica %s", r.Name)
}

// NonZero returns the counts that are not zero.
func NonZero(counts map[string]int64) map[string]int64 {
	out := map[string]int64{}
	for status, n := range counts {
		if n != 0 {
			out[status] = n
		}
	}
	return out
}

// Sum adds up counts.
func Sum(counts map[string]int64) (total int64) {
	for _, n := range counts {
		total += n
	}
	return total
}

// Int64Counts converts counts of the reference model to the type that responses have.
func Int64Counts(counts map[string]int) map[string]int64 {
	out := map[string]int64{}
	for status, n := range counts {
		out[status] = int64(n)
	}
	return out
}
