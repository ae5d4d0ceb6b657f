package docs_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// files returns the text of each file whose name ends in suffix, by its path from the repository's root.
func files(t *testing.T, suffix string) map[string]string {
	t.Helper()
	found := map[string]string{}
	root := os.DirFS("..")
	require.NoError(t, fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == ".git" || entry.Name() == ".cache" || entry.Name() == "bin" || entry.Name() == "node_modules"):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(path, suffix):
			return nil
		}
		text, err := fs.ReadFile(root, path)
		found[path] = string(text)
		return err
	}))
	require.NotEmpty(t, found)
	return found
}

var fenced = regexp.MustCompile("(?ms)^ *```.*?^ *```")

// Every test that a page or a package's documentation cites exists.
func TestNamedTestsExist(t *testing.T) {
	checked := 0
	defer func() { require.Positive(t, checked) }()
	var code strings.Builder
	for _, text := range files(t, "_test.go") {
		code.WriteString(text)
	}
	for path, page := range files(t, ".md") {
		for _, test := range regexp.MustCompile("`((?:Test|Benchmark|Fuzz)[A-Z]\\w+)`").FindAllStringSubmatch(page, -1) {
			if checked++; !strings.Contains(code.String(), "func "+test[1]+"(") {
				t.Errorf("%s names %s, which is missing", path, test[1])
			}
		}
	}
	for path, text := range files(t, "/doc.go") {
		for _, test := range regexp.MustCompile(`\bTest[A-Z]\w+`).FindAllString(text, -1) {
			if !strings.Contains(code.String(), "func "+test+"(") {
				t.Errorf("%s names %s, which is missing", path, test)
			}
		}
	}
}

// The file map of DESIGN.md names every package or a folder above it, and no folder without a package.
func TestFileMapIsComplete(t *testing.T) {
	_, table, found := strings.Cut(files(t, "DESIGN.md")["DESIGN.md"], "<!-- file map -->")
	require.True(t, found, "DESIGN.md lacks the marker of its file map")
	table, _, _ = strings.Cut(table, "<!-- end of file map -->")
	var folders []string
	for _, cell := range regexp.MustCompile("(?m)^\\| `([^|]+)` \\|").FindAllStringSubmatch(table, -1) {
		folders = append(folders, strings.Split(cell[1], "`, `")...)
	}
	empty := slices.Clone(folders)
	for path := range files(t, ".go") {
		contains := func(folder string) bool { return strings.HasPrefix(path, folder+"/") }
		require.True(t, contains(".ci") || slices.ContainsFunc(folders, contains), "no row covers %s", path)
		empty = slices.DeleteFunc(empty, contains)
	}
	require.Empty(t, empty)
}

type release struct{ number, revision string }

// releases returns the rows of the changelog's table.
func releases(t *testing.T, changelog string) (all []release) {
	t.Helper()
	for _, row := range regexp.MustCompile("(?m)^\\| (\\d+\\.\\d+\\.\\d+) \\| `([0-9a-f]{7,})` \\|$").FindAllStringSubmatch(changelog, -1) {
		all = append(all, release{row[1], row[2]})
	}
	require.NotEmpty(t, all)
	return all
}

// Pages name releases by number. Only the changelog maps the numbers to revisions.
func TestOnlyTheChangelogNamesRevisionsOfReleases(t *testing.T) {
	pages := files(t, ".md")
	for _, release := range releases(t, pages["CHANGELOG.md"]) {
		number, revision := release.number, release.revision
		require.Contains(t, pages["CHANGELOG.md"], "\n## "+number+"\n")
		for path, page := range pages {
			if path != "CHANGELOG.md" && strings.Contains(page, revision) {
				t.Errorf("%s names revision %s instead of release %s", path, revision, number)
			}
		}
	}
}
