package docs_test

import (
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// files returns the paths from the root of the repository that end in suffix, with
// their texts.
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

// anchors returns what a link may name of a page, made of its titles as GitHub does.
func anchors(page string) map[string]bool {
	found := map[string]bool{"": true}
	for _, title := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		anchor := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(title[1]), "")
		found[strings.ReplaceAll(anchor, " ", "-")] = true
	}
	return found
}

func TestLinksLeadSomewhere(t *testing.T) {
	pages := files(t, ".md")
	links := 0
	for path, page := range pages {
		for _, link := range regexp.MustCompile(`\]\(([^)\s]+)\)`).FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
			target, err := url.Parse(link[1])
			require.NoError(t, err, "%s: %s", path, link[1])
			if target.Scheme != "" {
				continue
			}
			links++
			to := path
			if target.Path != "" {
				to = filepath.ToSlash(filepath.Join(filepath.Dir(path), target.Path))
			}
			if _, err := os.Stat(filepath.Join("..", to)); err != nil {
				t.Errorf("%s links to %s, which is missing", path, link[1])
			} else if strings.HasSuffix(to, ".md") && !anchors(pages[to])[target.Fragment] {
				t.Errorf("%s links to %s, but there is no such title", path, link[1])
			}
		}
	}
	require.Greater(t, links, 100)
}

// A test that a page names as proof exists.
func TestNamedTestsExist(t *testing.T) {
	var code strings.Builder
	for _, text := range files(t, "_test.go") {
		code.WriteString(text)
	}
	named := 0
	for path, page := range files(t, ".md") {
		for _, test := range regexp.MustCompile("`((?:Test|Benchmark|Fuzz)[A-Z]\\w+)`").FindAllStringSubmatch(page, -1) {
			named++
			if !strings.Contains(code.String(), "func "+test[1]+"(") {
				t.Errorf("%s names %s, which is missing", path, test[1])
			}
		}
	}
	require.Greater(t, named, 50)
}

// The file map of DESIGN.md has every folder at the top, every one of processors, and
// none that is gone.
func TestFileMapIsComplete(t *testing.T) {
	want := map[string]bool{}
	for path := range files(t, ".go") {
		parts := strings.Split(filepath.ToSlash(filepath.Dir(path)), "/")
		switch {
		case strings.HasPrefix(parts[0], "."):
			continue
		case parts[0] == "cmd", parts[0] == "internal":
			parts = parts[:2]
		case parts[0] != "processors":
			parts = parts[:1]
		}
		want[strings.Join(parts, "/")] = true
	}
	_, table, _ := strings.Cut(files(t, "DESIGN.md")["DESIGN.md"], "\n## File map\n")
	table, _, _ = strings.Cut(table, "\n## ")
	got := map[string]bool{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]+)` \\|").FindAllStringSubmatch(table, -1) {
		got[row[1]] = true
	}
	require.Equal(t, want, got)
}

// The locks of DESIGN.md are there by these names.
func TestNamedLocksExist(t *testing.T) {
	var code strings.Builder
	for path, text := range files(t, ".go") {
		if strings.HasPrefix(path, "processors/") || strings.HasPrefix(path, "views/") {
			code.WriteString(text)
		}
	}
	_, section, _ := strings.Cut(files(t, "DESIGN.md")["DESIGN.md"], "\n## Lock order\n")
	section, _, _ = strings.Cut(section, "\n## ")
	locks := regexp.MustCompile("`(\\w+)\\.(\\w+)`").FindAllStringSubmatch(section, -1)
	require.NotEmpty(t, locks)
	for _, lock := range locks {
		fields := regexp.MustCompile(`(?s)\ntype ` + lock[1] + ` struct \{(.*?)\n\}`).FindStringSubmatch(code.String())
		require.NotNil(t, fields, lock[0])
		require.Regexp(t, `(?m)^\t`+lock[2]+` +sync\.`, fields[1], lock[0])
	}
}
