//go:build e2e

package databases_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// The chart gives the job 2 GiB, and sets GOMEMLIMIT to nine tenths of that.
func TestAFirstFillOfAMillionDeliveriesFitsTheJob(t *testing.T) {
	const deliveries, batch, limitKiB = 1_000_000, 10_000, 2 << 20
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	var export strings.Builder
	export.WriteString("delivery_id,status,occurred_at,region,attr_courier,attr_reason,attr_tracking_number\n")
	for first := 0; first < deliveries; first += batch {
		var events []kafka.Record
		for n := first; n < first+batch; n++ {
			id := fmt.Sprintf("%08x-53a1-4c1e-8f0a-%012x", uint32(n*2654435761), n)
			at := d.Created.Add(time.Duration(n)*time.Millisecond - time.Hour).UTC()
			events = append(events, d.RecordInRegion(id, "ASSIGNED", "seoul", at))
			fmt.Fprintf(&export, "%s,ASSIGNED,%s,seoul,Courier %05d,nobody at home,00340434%012d\n", id, at.Format(time.RFC3339Nano), n%5000, n)
		}
		d.Produce(events...)
	}
	harness.AwaitValue(t, r, "/v1/counts", "live", fmt.Sprint(deliveries))
	profile := d.WriteFile("fleet.yaml", "name: fleet\nattributes: {courier: rider, reason: why, tracking_number: label}\n")
	arguments := append(d.Args("reconcile", d.WriteFile("export.csv", export.String())),
		"--profile="+profile, "--as-of=now", "--repair", "--record=15m", "--output=json")
	job := exec.CommandContext(t.Context(), string(harness.Binary), arguments...)
	job.Env, job.Stderr = append(os.Environ(), "GOMEMLIMIT=1843MiB"), t.Output()

	report, err := job.Output()

	require.NoError(t, err, "%s", report)
	require.Equal(t, fmt.Sprintf("[0,%d]", deliveries), gjson.GetBytes(report, "attributes.[differences,repaired]").Raw)
	peakKiB := job.ProcessState.SysUsage().(*syscall.Rusage).Maxrss
	t.Logf("the job has peaked at %d MiB, and used %v of CPU time", peakKiB>>10, job.ProcessState.UserTime()+job.ProcessState.SystemTime())
	require.Less(t, peakKiB, int64(limitKiB))
	harness.AwaitValue(t, r, "/v1/deliveries?attr.courier=Courier+00007", "total", "200")
}
