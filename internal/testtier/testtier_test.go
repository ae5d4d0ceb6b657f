package testtier_test

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
)

const asChild = "TESTTIER_CHILD"

// TestTheCasesOfAProperty logs its cases. The other tests run it in a new process, because the search is decided once per process.
func TestTheCasesOfAProperty(t *testing.T) {
	var drawn []uint64
	testtier.Check(t, func(t *rapid.T) { drawn = append(drawn, rapid.Uint64().Draw(t, "n")) })
	seeds := slices.Collect(testtier.Seeds(t, 50))

	require.NotEmpty(t, drawn)
	require.NotEmpty(t, seeds)
	t.Logf("cases=%d seeds=%d thorough=%t; %v %v", len(drawn), len(seeds), testtier.Thorough(t), seeds, drawn)
}

// search returns the size and the values of the search in a new process. settings are variables and flags.
func search(t *testing.T, settings ...string) (size, values string) {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestTheCasesOfAProperty$")
	child.Env = []string{asChild + "=1"}
	for _, setting := range settings {
		if strings.HasPrefix(setting, "-") {
			child.Args = append(child.Args, setting)
		} else {
			child.Env = append(child.Env, setting)
		}
	}
	out, err := child.CombinedOutput()
	require.NoError(t, err, string(out))
	printed := regexp.MustCompile(`(cases=.*); (.*)`).FindStringSubmatch(string(out))
	require.NotNil(t, printed, string(out))
	return printed[1], printed[2]
}

func TestEachTierHasItsNumberOfCases(t *testing.T) {
	want := "cases=10 seeds=5 thorough=false"
	if testtier.SlowTier {
		want = "cases=100 seeds=50 thorough=true"
	}

	size, _ := search(t)

	require.Equal(t, want, size)
}

func TestTheNumberOfCasesCanBeOverridden(t *testing.T) {
	for want, settings := range map[string][]string{
		"cases=200 seeds=100 thorough=true":  {"RAPID_CHECKS=200"},
		"cases=200 seeds=100 thorough=false": {"RAPID_CHECKS=200", "RAPID_SEED=2"},
		"cases=1 seeds=1 thorough=false":     {"RAPID_CHECKS=1"},
		"cases=20 seeds=10 thorough=false":   {"RAPID_CHECKS=200", "-rapid.checks=20"},
	} {
		size, _ := search(t, settings...)
		require.Equal(t, want, size, settings)
	}
}

func TestTheSeedIsFixedUnlessItIsOverridden(t *testing.T) {
	values := func(settings ...string) string {
		_, values := search(t, settings...)
		return values
	}

	require.Regexp(t, `^\[0 1 2 3 4`, values())
	require.Equal(t, values("RAPID_SEED=1"), values())
	require.NotEqual(t, values(), values("RAPID_SEED=2"))
	require.Equal(t, values("RAPID_SEED=2"), values("RAPID_SEED=3", "-rapid.seed=2"))
	random := values("RAPID_SEED=0")
	require.NotEqual(t, random, values("RAPID_SEED=0"), "0 stands for a random seed")
}

func TestASlowTestRunsInItsTierOrIfItIsNamed(t *testing.T) {
	if os.Getenv(asChild) != "" {
		testtier.Slow(t)
		return
	}
	inThisTier := "SKIP"
	if testtier.SlowTier {
		inThisTier = "PASS"
	}
	for selection, want := range map[string]string{"-test.run=ASlowTest": "PASS", "-test.skip=Cases|Seed": inThisTier} {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", selection)
		child.Env = []string{asChild + "=1"}
		out, err := child.CombinedOutput()
		require.NoError(t, err, string(out))
		require.Contains(t, string(out), "--- "+want+": "+t.Name(), selection)
	}
}
