package docs_test

import (
	"go/parser"
	"go/token"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// layers returns the row of each top-level folder in the table of DESIGN.md, counted from the top.
func layers(t *testing.T) map[string]int {
	t.Helper()
	_, table, found := strings.Cut(files(t, "DESIGN.md")["DESIGN.md"], "<!-- layers -->")
	require.True(t, found, "DESIGN.md lacks the marker of its layers")
	table, _, _ = strings.Cut(table, "<!-- end of layers -->")
	rows := map[string]int{}
	for row, cell := range regexp.MustCompile("(?m)^\\| `([^|]+)` \\|").FindAllStringSubmatch(table, -1) {
		for folder := range strings.SplitSeq(cell[1], "`, `") {
			rows[folder] = row
		}
	}
	return rows
}

func TestAFolderImportsOnlyFoldersBelowIt(t *testing.T) {
	rows, checked := layers(t), 0
	for path, source := range files(t, ".go") {
		folder, _, _ := strings.Cut(path, "/")
		isTest := strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, "cmd/clitest/")
		if folder == ".ci" || isTest {
			continue
		}
		require.Contains(t, rows, folder, "DESIGN.md has no layer for %s", path)
		file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.ImportsOnly)
		require.NoError(t, err)
		for _, spec := range file.Imports {
			imported, isOwn := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "deliverystat/")
			target, _, _ := strings.Cut(imported, "/")
			if !isOwn || target == folder {
				continue
			}
			checked++
			if rows[target] <= rows[folder] {
				t.Errorf("%s imports %s, but %s is not below %s", path, imported, target, folder)
			}
		}
	}
	require.Positive(t, checked)
}
