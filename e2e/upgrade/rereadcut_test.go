//go:build e2e

package upgrade_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/service/parceltest"
)

// The endings of the release lack the couriers, so neither the table nor the input has all values of a summary.
func TestRereadKeepsTheSummariesOfTheReleaseAfterRetention(t *testing.T) {
	t.Parallel()
	s, one, two := releasedShop(t)
	story := s.PlayCut()

	replaceBinary(s.Deployment, one, harness.Binary)
	replaceBinary(s.Deployment, two, harness.Binary)
	s.AwaitShared(one, two)

	story.RequireHarmlessReread()
}

// The release has taken the rating for a new delivery. It now joins the delivered one, of which only the summary has the courier.
func TestRereadKeepsTheSummaryOfARatedParcelAfterRetention(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for the rollout
	s, one, two := releasedShop(t)
	s.PassFirstDay(13 * aDay)
	parcels := parceltest.InEachPartition("rated", parceltest.Ago(12*aDay))
	s.Send(parcels.All())
	s.AdvanceTo(10 * aDay)
	s.AwaitEviction(parcels)
	cut := s.Ends()
	for i := range parcels {
		parcels[i].Then(6*aDay, "RATED")
	}
	s.Send(parcels.Only("RATED"))
	s.AdvanceTo(time.Hour)
	require.Equal(t, map[string]int64{"UNKNOWN": int64(len(parcels))}, harness.NonZero(s.Counts().Counts))

	replaceBinary(s.Deployment, one, harness.Binary)
	replaceBinary(s.Deployment, two, harness.Binary)
	s.AwaitShared(one, two)
	s.DeleteBefore(cut)
	harness.Eventually(t, "the table has gained the rule", func() (string, bool) {
		report := s.Reread("--dry-run")
		return fmt.Sprint(report), report.Corrected == len(parcels)
	})
	s.Reread()

	require.Empty(t, harness.NonZero(s.Counts().Counts))
	s.RequireComplete(parcels)
	require.Zero(t, s.Reread("--dry-run").Corrected, "a second run")
}
