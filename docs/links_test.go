package docs_test

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

// anchors returns the fragments that GitHub derives from the headings of a page, and those of its HTML anchors.
func anchors(page string) map[string]bool {
	found := map[string]bool{"": true}
	for _, title := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		anchor := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(title[1]), "")
		found[strings.ReplaceAll(anchor, " ", "-")] = true
	}
	return found
}

// markdownLink matches the target of an inline link, or of a link's definition.
var markdownLink = regexp.MustCompile(`(?m)(?:\]\(|^\[[^\]]+\]: )([^)\s]+)`)

func TestLinksLeadSomewhere(t *testing.T) {
	testtier.Slow(t)
	pages, checked := files(t, ".md"), 0
	defer func() { require.Positive(t, checked) }()
	for path, page := range pages {
		for _, link := range markdownLink.FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
			target, err := url.Parse(link[1])
			require.NoError(t, err, "%s: %s", path, link[1])
			if target.Scheme != "" {
				continue
			}
			checked++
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
}

// printedLink matches a page that is named by its path in the repository, or a runbook by its URL.
// A title in quotes may follow.
var printedLink = regexp.MustCompile(`(?:\b((?:docs|deploy)/[\w/-]+\.md)|runbooks(?:\.example)?/(\w+\.md))(?:#([\w-]+))?(, \\?")?`)

// Messages, flags, alerts, dashboards, the API's specification, the board and the chart name pages.
func TestPrintedLinksLeadSomewhere(t *testing.T) {
	testtier.Slow(t)
	pages, checked := files(t, ".md"), map[string]bool{}
	for _, suffix := range []string{".go", ".yaml", ".json", ".js", ".html", ".tpl", "NOTES.txt"} {
		for path, text := range files(t, suffix) {
			for _, link := range printedLink.FindAllStringSubmatch(text, -1) {
				to, runbook, anchor, quotedTitle := link[1], link[2], link[3], link[4]
				if runbook != "" {
					to = "deploy/runbooks/" + runbook
				}
				checked[suffix] = true
				switch page, exists := pages[to]; {
				case !exists:
					t.Errorf("%s names %s, which is missing", path, to)
				case !anchors(page)[anchor]:
					t.Errorf("%s names %s#%s, but there is no such title", path, to, anchor)
				case quotedTitle != "":
					t.Errorf("%s cites a title of %s in quotes; write PAGE#ANCHOR, which this test can check", path, to)
				}
			}
		}
	}
	require.True(t, checked[".go"] && checked[".yaml"], "links of messages and alerts are found")
}
