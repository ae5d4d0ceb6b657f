package testtier

import (
	"errors"
	"flag"
	"iter"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// The number of cases of a property in each tier.
const (
	defaultCases = 10
	slowCases    = 100
)

// Check is rapid.Check with the seed and the number of cases of the tier.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	currentSearch(t)
	rapid.Check(t, property) //nolint:forbidigo // the one call that all others go through
}

// Seeds returns the seeds for a property test that has its own generator. The slow tier gets slowTierSeeds
// of them, and any other number of cases gets a proportional share. With the seed 1, they count up from 0.
func Seeds(t testing.TB, slowTierSeeds int) iter.Seq[uint64] {
	t.Helper()
	s := currentSearch(t)
	t.Logf("to repeat these cases, set RAPID_SEED=%d RAPID_CHECKS=%d", s.seed, s.cases)
	return s.seeds(slowTierSeeds)
}

// Thorough reports whether properties get the fixed seed, and at least the cases of the slow tier. A test that requires its
// generator to reach rare situations can do so only then: with another seed, it would fail by chance.
func Thorough(t testing.TB) bool {
	t.Helper()
	s := currentSearch(t)
	return s.seed == fixedSeed && s.cases >= slowCases
}

// fixedSeed is the seed of both tiers.
const fixedSeed = 1

// search is the set of cases that the properties of a test binary try.
type search struct {
	seed  uint64
	cases uint64
}

func (s search) seeds(slowTierSeeds int) iter.Seq[uint64] {
	count := max(1, uint64(slowTierSeeds)*s.cases/slowCases)
	first := (s.seed - 1) << 32 // so that the ranges of neighboring seeds do not overlap
	return func(yield func(uint64) bool) {
		for i := range count {
			if !yield(first + i) {
				return
			}
		}
	}
}

func currentSearch(t testing.TB) search {
	t.Helper()
	s, err := configure()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// configure decides the search once, and passes it to rapid, which has no other interface than its flags.
var configure = sync.OnceValues(func() (search, error) { //nolint:gochecknoglobals // like the flags that it sets
	s := search{seed: fixedSeed, cases: defaultCases}
	if slowTier {
		s.cases = slowCases
	}
	if err := errors.Join(override(&s.seed, "rapid.seed", "RAPID_SEED"), override(&s.cases, "rapid.checks", "RAPID_CHECKS")); err != nil {
		return s, err
	}
	if s.seed == 0 {
		s.seed = 1 + uint64(rand.Uint32())
	}
	return s, errors.Join(
		flag.Set("rapid.seed", strconv.FormatUint(s.seed, 10)),
		flag.Set("rapid.checks", strconv.FormatUint(s.cases, 10)))
})

// override replaces value with that of a flag on the command line, or else with that of an environment variable.
// Rapid reads the variable too, but before the tests start, so the cache of go test would not notice a change.
func override(value *uint64, flagName, variable string) (err error) {
	text := os.Getenv(variable) //nolint:forbidigo // tests have no other configuration
	flag.Visit(func(f *flag.Flag) {
		if f.Name == flagName {
			text = f.Value.String()
		}
	})
	if text != "" {
		*value, err = strconv.ParseUint(text, 0, 64)
	}
	return err
}
