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
	for _, c := range controls {
		t.Run(c.name, func(t *testing.T) {
			binary, folder := filepath.Join(t.TempDir(), "broken.test"), c.testedIn(t)
			requireBuilt(t, c.edits, "test", "-c", "-vet=off", "-tags", "e2e,slow", "-o", binary, "./"+folder)
			test := exec.CommandContext(t.Context(), binary, "-test.v", "-test.run", c.pattern())
			test.Dir = filepath.Join("../..", folder)
			c.requireCaught(t, test)
		})
	}
}

func TestEachSilenceIsCaught(t *testing.T) {
	for _, c := range silences {
		t.Run(c.name, func(t *testing.T) {
			binary := filepath.Join(t.TempDir(), "deliverystat")
			requireBuilt(t, c.edits, "build", "-o", binary, "./cmd/deliverystat")
			test := exec.CommandContext(t.Context(), "go", "test", "-tags", "chaos", "-count=1", "-run", c.pattern(), "../chaos")
			// A shorter schedule may end before any event of an evicted delivery is written.
			test.Env = append(test.Environ(), "E2E_BINARY="+binary, "SEED=1", "DURATION=40s")
			c.requireCaught(t, test)
		})
	}
}

// testedIn returns the folder of the package that has the test of c.
func (c *control) testedIn(t *testing.T) string {
	t.Helper()
	test, _, _ := strings.Cut(c.caughtBy, "/")
	folders := []string{filepath.Dir(c.edits[0].file), counts, "internal/health/feed", "cmd/internal/trial"}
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

func (c *control) requireCaught(t *testing.T, test *exec.Cmd) {
	t.Helper()
	out, err := test.CombinedOutput()
	require.Error(t, err, "%s did not notice it:\n%s", c.caughtBy, out)
	require.Contains(t, string(out), "--- FAIL: "+c.caughtBy)
	require.Regexp(t, strings.ReplaceAll(regexp.QuoteMeta(c.says), `\|`, "|"), string(out)) // a bar separates alternatives
}
