package guide

import (
	"regexp"
	"strings"
)

var (
	elidedLines = regexp.MustCompile(`(?m)^…\n`)
	spaces      = regexp.MustCompile(` +`)
)

// Shows reports whether printed is the complete output of a command as a page shortens it. In the page, a line with
// only "…" stands for one or more lines, and any other "…" for a part of a line. The padding of columns is ignored,
// because their widths depend on the elided text.
func Shows(printed, output string) bool {
	pattern := regexp.QuoteMeta(spaces.ReplaceAllString(printed, " "))
	pattern = elidedLines.ReplaceAllLiteralString(pattern, `(?:.*\n)+`)
	pattern = strings.ReplaceAll(pattern, "…", ".+")
	return regexp.MustCompile(`\A` + pattern + `\z`).MatchString(spaces.ReplaceAllString(output, " "))
}
