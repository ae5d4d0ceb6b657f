//go:build e2e

package service_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// Probes and logs need no credential. The API, which can require one, keeps the IDs.
func TestProbesAndLogsNameNoDelivery(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	d.CreateTopics("--partitions=1")
	r := d.Serve("one", "--max-future=72h", "--allowed-lateness=74h")
	var export strings.Builder
	export.WriteString("delivery_id,status,occurred_at\n")
	for n := range 20 {
		event := d.RecordWith(fmt.Sprint("private-", n), "CREATED", -60-n)
		event.Partition, event.Timestamp = 0, d.MinutesOn(-60)
		d.Produce(event)
		fmt.Fprintf(&export, "%d-private,CREATED,%s\n", n, d.MinutesOn(-60-n).Format(time.RFC3339))
	}
	d.CountsAtEnd(r)
	for _, asOf := range []time.Time{d.MinutesOn(-20), d.MinutesOn(-10)} { // the second refusal raises the warning
		result := d.Run([]string{"reconcile", d.WriteFile("export.csv", export.String())}, "--as-of="+asOf.Format(time.RFC3339), "--record=once", "--in-flight=0s")
		require.Contains(t, result.Stderr, "only this refusal was recorded", result.Stdout)
	}
	ahead := d.RecordWith("private-ahead", "CREATED", 70*60)
	ahead.Partition, ahead.Timestamp = 0, time.Now()
	d.Produce(ahead)
	harness.AwaitWarningTypes(t, r, "differs_from_database", "stream_time_ahead")

	counts := string(harness.AwaitResponse(t, r, "counts"))
	require.Regexp(t, `\d-private`, counts)
	require.Contains(t, counts, "private-ahead")
	probe, err := r.GetAdmin(t.Context(), "/readyz")
	require.NoError(t, err)
	harness.Eventually(t, "both warnings are logged", func() (string, bool) {
		log := harness.FullLog(t, r)
		return log, strings.Contains(log, "differs_from_database") && strings.Contains(log, "stream_time_ahead")
	})
	for _, text := range []string{string(probe.Body), harness.FullLog(t, r)} {
		require.NotContains(t, text, "private")
		require.Contains(t, text, "at input partition 0 offset 20")
		require.Contains(t, text, "the file lacks 20 of 20 deliveries")
	}
}
