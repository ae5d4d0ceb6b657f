package docs_test

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	comment    = regexp.MustCompile(`(?s)<!--.*?-->`)
	linkTarget = regexp.MustCompile(`\]\([^)]*\)`)
)

// prose returns what a reader sees of a page, without its code blocks.
func prose(page string) string {
	return linkTarget.ReplaceAllString(comment.ReplaceAllString(fenced.ReplaceAllString(page, ""), ""), "]")
}

func TestIndexLinksEveryPage(t *testing.T) {
	pages, linked := files(t, ".md"), map[string]bool{"docs/README.md": true}
	require.Contains(t, pages, "docs/README.md")
	for _, link := range markdownLink.FindAllStringSubmatch(pages["docs/README.md"], -1) {
		target, _, _ := strings.Cut(link[1], "#")
		linked[path.Join("docs", target)] = true
	}
	for name := range pages {
		if strings.HasPrefix(name, "docs/") && !linked[name] {
			t.Errorf("docs/README.md does not link %s", name)
		}
	}
}

// A new installation has one semantics version and no earlier release, so its readers need neither.
func TestOnlyUpgradePagesMentionOlderReleases(t *testing.T) {
	allowed := []string{
		"docs/how-to/upgrade.md", "docs/reference/upgrade-notes.md", "CHANGELOG.md",
		"docs/reference/commands.md", // the reference of flags
		"CONTRIBUTING.md", "DESIGN.md", "DECISIONS.md",
	}
	pages := files(t, ".md")
	mentions := []string{`semantics\s+version`}
	for _, release := range releases(t, pages["CHANGELOG.md"]) {
		mentions = append(mentions, `(?:^|[\s(])`+regexp.QuoteMeta(release.number)+`\b`)
	}
	mention := regexp.MustCompile("(?i)" + strings.Join(mentions, "|"))
	for name, page := range pages {
		if found := mention.FindString(prose(page)); found != "" && !slices.Contains(allowed, name) {
			t.Errorf("%s mentions %q, which belongs in docs/reference/upgrade-notes.md", name, strings.TrimSpace(found))
		}
	}
}

// A reader decides from the highlights whether a release matters. Other changes are listed below them.
func TestNoReleaseHasMoreThanFiveHighlights(t *testing.T) {
	sections := strings.Split(files(t, "CHANGELOG.md")["CHANGELOG.md"], "\n## ")[1:]
	require.NotEmpty(t, sections)
	listItem := regexp.MustCompile(`(?m)^ *(?:[-*]|\d+\.) `)
	for _, section := range sections {
		name, _, _ := strings.Cut(section, "\n")
		_, highlights, found := strings.Cut(section, "\n### Highlights\n")
		if !found && name != "Unreleased" {
			t.Errorf("CHANGELOG.md: %s has no highlights", name)
		}
		highlights, _, _ = strings.Cut(highlights, "\n### ")
		if count := len(listItem.FindAllString(highlights, -1)); count > 5 {
			t.Errorf("CHANGELOG.md: %s has %d highlights, want at most 5", name, count)
		}
	}
}
