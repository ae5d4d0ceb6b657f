//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// pipeWith returns a named pipe that gives one reader the text, as <(…) does in a shell. A second reader would block.
func pipeWith(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	go func() { _ = os.WriteFile(path, []byte(text), 0o600) }() // the reader reports a failure
	return path
}

func TestAProfileMayBeAPipe(t *testing.T) {
	t.Parallel()
	const common = "name: test\nevent:\n  status: status\n  occurred_at: occurred_at\n"
	const orderProfile, parcelProfile = common + "  delivery_id: order\n", common + "  delivery_id: parcel\n"
	d := harness.Install(t)
	orders, parcels := d.Topic("orders"), d.Topic("parcels")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: orders, Partitions: 1}, kafka.Topic{Name: parcels, Partitions: 1}))
	at := d.MinutesOn(-5).Format(time.RFC3339)
	d.Produce(
		kafka.Record{Topic: orders, Value: fmt.Appendf(nil, `{"order":"O-1","status":"CREATED","occurred_at":%q}`, at)},
		kafka.Record{Topic: parcels, Value: fmt.Appendf(nil, `{"parcel":"P-1","status":"CREATED","occurred_at":%q}`, at)},
	)
	flags := func() []string {
		return []string{"--profile=" + pipeWith(t, orderProfile), "--sources=" + orders + "," + parcels + "=" + pipeWith(t, parcelProfile)}
	}

	one := d.Serve("one", flags()...)

	harness.Eventually(t, "both sources are counted", func() (string, bool) {
		harness.RequireRunning(t, one)
		counts, err := one.Counts(t.Context(), "")
		return fmt.Sprint(counts, err), counts.Live == 2
	})
	d.MustRun([]string{"verify", "--from=events"}, flags()...)
	rows := d.WriteFile("rows.csv", "parcel,status,occurred_at\nP-2,CREATED,"+at+"\n")
	d.MustRun([]string{"import", rows, "--file-profile=" + pipeWith(t, parcelProfile)}, flags()...)
	d.AwaitStatus(one, "P-2", "CREATED")
}
