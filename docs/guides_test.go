package docs_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
)

// example returns the first code block with that name.
func example(t *testing.T, page, name string) string {
	t.Helper()
	blocks, err := guide.Examples(page, name)
	require.NoError(t, err)
	return blocks[0]
}

// shell runs a command that has to succeed, and returns its trimmed output.
func shell(t *testing.T, dir, command string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = dir
	output, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s\n%s", command, output)
	return strings.TrimSpace(string(output))
}

// The e2e tests run the originals, which need PostgreSQL and Helm.
func TestGuidesRepeatTestedCommandsUnchanged(t *testing.T) {
	query := strings.Replace(example(t, "start/first-day.md", "export-postgres"), "${days:-8}", "8", 1)
	require.Equal(t, query, example(t, "how-to/compare-with-the-database.md", "export-postgres"))
	require.Equal(t, example(t, "../deploy/README.md", "upgrade"), example(t, "how-to/upgrade.md", "upgrade"))
}

// The tests of cmd/deliverystat/guides_test.go follow all marked examples of the pages that they name.
// The page on two deployments is followed beside the command that reports them.
func TestEveryGuideIsFollowed(t *testing.T) {
	all := files(t, "_test.go")
	tests := all["cmd/deliverystat/guides_test.go"] + all["cmd/internal/operate/status/merge_test.go"] + all["e2e/board/attributes_test.go"] +
		all["e2e/external/duckdb/questions_test.go"]
	session := regexp.MustCompile("(?m)^(.*)\n```console$")
	checked := 0
	for path, page := range files(t, ".md") {
		if !strings.HasPrefix(path, "docs/how-to/") && !strings.HasPrefix(path, "docs/troubleshooting/") || strings.HasSuffix(path, "/README.md") {
			continue
		}
		checked++
		require.Contains(t, tests, `"`+strings.TrimPrefix(path, "docs/")+`"`, "no test follows the page")
		for _, before := range session.FindAllStringSubmatch(page, -1) {
			require.Contains(t, before[1], "<!-- example: ", "%s has a session without a marker", path)
		}
	}
	require.Positive(t, checked)
}
