//go:build e2e

package service_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
)

// The replicas of docs/how-to/size-a-deployment.md: the one with the role counts is exact without any row, and names the role that has them.
func TestACountsReplicaIsExactWithoutRows(t *testing.T) {
	t.Parallel()
	examples, err := guide.Examples("../../docs/how-to/size-a-deployment.md", "roles")
	require.NoError(t, err)
	roles := func(line int) string {
		return strings.Fields(strings.Split(strings.TrimSpace(examples[0]), "\n")[line])[2]
	}
	d := harness.Install(t)
	processors, counts := d.Serve("processors", roles(0)), d.Serve("counts", roles(1))

	truth := d.Simulate("--events=2000", "--deliveries=400", "--seed=5", "--duplicates=0.1", "--out-of-order=0.1").Wait(t)

	harness.AwaitReady(t, processors, counts)
	d.RequireExact(truth, counts)
	stores, err := filepath.Glob(filepath.Join(counts.StateDir(), "tables", "*"))
	require.NoError(t, err)
	require.Len(t, stores, 1)
	require.Equal(t, d.Topic("count-per-status-table.0"), filepath.Base(stores[0]))
	for _, query := range []string{"stuck=true", "durations=true", "promises=true"} {
		_, err = counts.Counts(t.Context(), query)
		require.ErrorContains(t, err, "api-role-required")
	}
	_, err = counts.Delivery(t.Context(), "D-1")
	require.ErrorContains(t, err, "api-role-required")
}
