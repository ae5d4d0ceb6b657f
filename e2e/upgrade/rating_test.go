//go:build e2e

package upgrade_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/service/parceltest"
)

// In release 0.12.0, a timely rating has reopened its parcel, and a later one has started a new delivery.
func TestRereadClosesTheRatedParcelsThatTheReleaseHasCountedAsLive(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for the rollout
	d := harness.NewDeployment(t)
	d.Binary = releasedBinary(t)
	s := parceltest.NewShop(d)
	d.Binary = harness.Binary
	flags := []string{parceltest.Dimensions, "--allow-unsafe", "--session-timeout=6s"}
	replicas := []*replica.Replica{newReplaceable(d, "one", flags), newReplaceable(d, "two", flags)}
	for _, r := range replicas {
		replaceBinary(d, r, releasedBinary(t))
	}
	s.Replica = replicas[0]
	opened := parceltest.Ago(4 * parceltest.Day)
	parcels := parceltest.Parcels{parceltest.New("soon", opened), parceltest.New("later", opened.Add(time.Hour))}
	parcels[0].Then(time.Hour, "RATED")
	parcels[1].Then(2*parceltest.Day, "RATED")
	s.Send(parcels.All())
	s.AdvanceTo(time.Hour)
	require.Equal(t, map[string]int64{"UNKNOWN": 2}, harness.NonZero(s.Counts().Counts))

	for _, r := range replicas {
		replaceBinary(d, r, harness.Binary)
	}
	harness.Eventually(t, "the table has gained the rule", func() (string, bool) {
		got := d.Run([]string{"reread"}, "--dry-run")
		return got.Stdout + got.Stderr, strings.Contains(got.Stdout, "2 deliveries")
	})
	reread := d.Run([]string{"reread"})

	require.Zero(t, reread.ExitCode, "%s%s", reread.Stdout, reread.Stderr)
	require.Empty(t, harness.NonZero(s.Counts().Counts), reread.Stdout)
	s.RequireComplete(parcels)
	d.MustRun([]string{"verify"}, "--from=events")
}
