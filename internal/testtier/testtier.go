// Package testtier divides the tests into two tiers, and gives property tests their seed and number of cases.
//
//	go test ./...              the default tier: the quick tests, and 10 cases of each property
//	go test -tags slow ./...   the slow tier: all tests, and 100 cases of each property
//
// Both tiers use the seed 1, so a commit has the same result in every run. The environment variables
// RAPID_SEED and RAPID_CHECKS override the seed and the number of cases. The seed 0 stands for a random seed.
package testtier

import (
	"flag"
	"testing"
)

// Slow marks a test that takes more than about half a second. The default tier skips the test, unless -run
// selects it: whoever asks for a test by name must not be told "ok" without a run.
func Slow(t testing.TB) {
	t.Helper()
	if !slowTier && flag.Lookup("test.run").Value.String() == "" {
		t.Skip("in the slow tier: go test -tags slow")
	}
}
