//go:build controls

package controls

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachBrokenRuleIsCaught(t *testing.T) {
	arguments := func(c *control, binary string) []string {
		// Most of these tests fail within a second, so optimizations would cost more time than they save.
		const unoptimized = "-gcflags=deliverystat/...=-N -l -dwarf=false"
		return []string{"test", "-c", unoptimized, "-vet=off", "-tags", "e2e,slow", "-o", binary, "./" + c.testedIn(t)}
	}
	forEachMutant(t, controls, arguments, func(t *testing.T, c *control, binary string) {
		c.requireCaught(t, binary, c.testedIn(t))
	})
}

func TestEachSilenceIsCaught(t *testing.T) {
	const folder = "e2e/chaos"
	tests := filepath.Join(t.TempDir(), "chaos.test")
	err := build(t.Context(), t.TempDir(), nil, "test", "-c", "-vet=off", "-tags", "chaos", "-o", tests, "./"+folder)
	require.NoError(t, err)
	arguments := func(_ *control, binary string) []string {
		return []string{"build", "-o", binary, "./cmd/deliverystat"}
	}
	forEachMutant(t, silences, arguments, func(t *testing.T, c *control, binary string) {
		// A shorter schedule may end before any event of an evicted delivery is written.
		variables := []string{"E2E_BINARY=" + binary, "SEED=1", "DURATION=40s"}
		if c.says == auditFinding {
			variables = append(variables, "UNTIL_DRIFT=1")
		}
		c.requireCaught(t, tests, folder, variables...)
	})
}

// testedIn returns the folder of the package that has the test of c.
func (c *control) testedIn(t *testing.T) string {
	t.Helper()
	test, _, _ := strings.Cut(c.caughtBy, "/")
	folders := []string{filepath.Dir(c.edits[0].file), counts, "kafka/exactlyonce", "health/feed", "operations/setup/trial"}
	i := slices.IndexFunc(folders, func(folder string) bool { return hasTest(t, folder, test) })
	require.NotEqual(t, -1, i, "none of %v has %s", folders, test)
	return folders[i]
}

// hasTest reports whether a package declares a test.
func hasTest(t *testing.T, folder, test string) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("../..", folder, "*_test.go"))
	require.NoError(t, err)
	return slices.ContainsFunc(files, func(file string) bool {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		return strings.Contains(string(source), "\nfunc "+test+"(")
	})
}

func (c *control) pattern() string { return "^" + strings.ReplaceAll(c.caughtBy, "/", "$/^") + "$" }

// requireCaught runs the test of c, which is compiled into tests, with further environment variables.
func (c *control) requireCaught(t *testing.T, tests, folder string, variables ...string) {
	t.Helper()
	run := func(failFast, shrinkTime string) string {
		test := exec.CommandContext(t.Context(), tests, "-test.v", "-test.timeout=10m", failFast, "-test.run", c.pattern())
		test.Dir = filepath.Join("../..", folder)
		test.Env = slices.Concat(test.Environ(), variables, []string{"RAPID_SHRINKTIME=" + shrinkTime})
		out, err := test.CombinedOutput()
		require.Error(t, err, "%s did not notice it:\n%s", c.caughtBy, out)
		return string(out)
	}
	says := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(c.says), `\|`, "|")) // a bar separates alternatives
	out := run("-test.failfast", "0s")
	endedEarly := strings.Contains(out, "--- FAIL: "+c.caughtBy+"/") || strings.Contains(out, "[rapid]")
	if endedEarly && !says.MatchString(out) { // a later subtest, or the smallest case of a property, may have the message
		out = run("-test.failfast=false", "30s")
	}
	require.Contains(t, out, "--- FAIL: "+c.caughtBy)
	require.Regexp(t, says, out)
}
