package ci_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// dependents returns the targets of make before-release in this repository, and those that depend on each file.
func dependents(t *testing.T) (targets []string, byFile map[string][]string) {
	t.Helper()
	output := func(name string, args ...string) string {
		var problems strings.Builder
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = ".."
		cmd.Stderr = &problems
		out, err := cmd.Output()
		require.NoError(t, err, problems.String())
		return string(out)
	}
	inputs := filepath.Join(t.TempDir(), "inputs")
	output("go", "build", "-buildvcs=false", "-o", inputs, "./.ci/inputs")
	targets = strings.Fields(output("make", "--no-print-directory", "list-before-release"))
	byFile = map[string][]string{}
	for _, target := range targets {
		for line := range strings.Lines(output(inputs, target)) {
			_, file, _ := strings.Cut(strings.TrimSpace(line), " ")
			byFile[file] = append(byFile[file], target)
		}
	}
	return targets, byFile
}

func TestAChangedFileRepeatsTheTargetsThatReadIt(t *testing.T) {
	t.Parallel()
	const race = "test-race-sequential" // has the test that checks the commands of every page below docs
	all, byFile := dependents(t)
	require.Contains(t, all, "kubernetes")
	for pattern, want := range map[string][]string{
		"internal/counting/order.go":           all,
		"api/board/index.html":                 all,
		"deploy/helm/deliverystat/values.yaml": all,
		"processors/testdata/*.txt":            all,
		"go.sum":                               all,
		"Makefile":                             all,

		"e2e/board/*_test.go":      {"vet", "e2e-board"},
		"e2e/databases/*_test.go":  {"vet", "e2e-databases"},
		"e2e/service/*_test.go":    {"vet", "e2e-service"},
		"e2e/upgrade/*_test.go":    {"vet", "e2e-upgrade"},
		"e2e/kubernetes/*_test.go": {"vet", "kubernetes"},
		"e2e/chaos/*_test.go":      {"vet", "chaos", "controls"},
		"internal/topk/*_test.go":  {"vet", "test-fresh-seeds"},
		"processors/*_test.go":     {"vet", "test-fresh-seeds", "test-every-order", "test-month", race, "controls"},
		"e2e/bench/main.go":        {"vet", race},
		"docs/*_test.go":           {"vet"},

		"CHANGELOG.md":                 nil,
		"README.md":                    {race, "e2e-databases"},
		"BENCHMARKS.md":                nil,
		"docs/start/tour.md":           {race},
		"docs/reference/goka.md":       {race, "e2e-integrations"},
		"docs/reference/outbox.md":     {race, "e2e-databases"},
		"docs/how-it-works/scaling.md": {race, "e2e-service"},
	} {
		files, err := filepath.Glob("../" + pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		for _, file := range files {
			require.ElementsMatch(t, want, byFile[strings.TrimPrefix(file, "../")], file)
		}
	}
	require.Subset(t, byFile["deploy/README.md"], []string{"check-image", "kubernetes"})
	require.Subset(t, byFile["docs/start/first-day.md"], []string{"e2e-databases", "kubernetes"})
}
