//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// The table is what does not fit, so only more memory helps.
func TestTheAdviceOnMemoryHelps(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the input is large
	const rows, header = 300_000, "delivery_id,status,occurred_at\n"
	d := harness.Install(t)
	var all strings.Builder
	rest := ",CREATED," + time.Now().Add(-time.Hour).Format(time.RFC3339) + "\n"
	for i := range rows {
		fmt.Fprint(&all, "D-", i, rest)
	}
	history, export := filepath.Join(d.Dir, "history.csv"), filepath.Join(d.Dir, "export.csv")
	require.NoError(t, os.WriteFile(history, []byte(header+all.String()), 0o600))
	require.NoError(t, os.WriteFile(export, []byte(header+"D-1"+rest), 0o600))
	harness.AwaitReady(t, d.Serve("one"))
	d.MustRun([]string{"import", history})
	within := func(limit string, args ...string) replica.Result {
		result, err := harness.Binary.Run(t.Context(), []string{"GOMEMLIMIT=" + limit}, d.Args(args...)...)
		require.NoError(t, err)
		return result
	}

	refused := within("40MiB", "reconcile", export, "--partial")
	require.Equal(t, 2, refused.ExitCode)
	require.Contains(t, refused.Stderr, "(GOMEMLIMIT) is too low: export only the live deliveries and those of the last 25 hours")
	// The advice also covers a full export. With an export of one row, half of that memory must suffice.
	for _, bytesPerRow := range []int{1000, 500} {
		raised := within(strconv.Itoa(rows*bytesPerRow), "reconcile", export, "--partial")
		require.Zero(t, raised.ExitCode, "%d bytes a row: %s", bytesPerRow, raised.Stderr)
	}

	require.Contains(t, within("40MiB", "import", history).Stderr, "import the file in parts")
	part := within("40MiB", "import", export)
	require.Zero(t, part.ExitCode, part.Stderr)
}
