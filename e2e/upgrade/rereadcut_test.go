//go:build e2e

package upgrade_test

import (
	"testing"

	"deliverystat/e2e/harness"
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
