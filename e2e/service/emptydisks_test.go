//go:build e2e

package service_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
)

// A replica with an empty disk leaves the groups until it has restored, so its partitions pass through replicas with
// the earlier settings.
func TestARollingChangeOfSettingsCompletesWithEmptyDisks(t *testing.T) {
	harness.AllowLongWaits(t) // restarts are slow beside the other tests
	t.Parallel()
	r := newRollout(t)
	added := r.settingsOf(moreStatuses, "--dimensions=region,service", "--allowed-lateness=6h", "--abandon-after=10h")
	r.begin(r.settingsOf(firstProfile))

	for i, one := range slices.Backward(r.replicas) {
		r.stop(one)
		require.NoError(t, one.WipeDisk())
		r.start(one, added)
		if i > 0 {
			r.requireNumber(1)
		}
	}

	counts, err := r.replicas[0].Counts(t.Context(), "")
	require.NoError(t, err)
	require.NotContains(t, harness.WarningTypes(counts.Warnings), "settings_differ", "the last replica is ready")
	require.NotZero(t, r.requireExact(added, 2).Counts["IN_LOCKER"])
	r.requireResponses()
}
