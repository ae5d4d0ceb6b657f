// Package testtier divides the tests into two tiers, and gives property tests their seed and number of cases.
//
//	go test ./...              the default tier: the quick tests, and 10 cases of each property
//	go test -tags slow ./...   the slow tier: all tests, and 100 cases of each property
//
// Both tiers use the seed 1, so a commit has the same result in every run. The environment variables
// RAPID_SEED and RAPID_CHECKS override the seed and the number of cases. The seed 0 stands for a random seed.
package testtier

import "testing"

// Slow skips a test in the default tier. It marks tests that take more than about half a second on an idle core.
func Slow(t testing.TB) {
	t.Helper()
	if !slowTier {
		t.Skip("in the slow tier: go test -tags slow")
	}
}
