// Package spreadsheet writes CSV in which text stays text when a spreadsheet opens the file.
package spreadsheet

import (
	"regexp"
	"strings"
	"unicode/utf16"
)

// ByteOrderMark begins a file, so that Excel reads it as UTF-8.
const ByteOrderMark = "\ufeff"

// longestLiteral is how many UTF-16 units of text a formula may hold.
const longestLiteral = 255

// converted matches the text that a spreadsheet would take for another value, or would trim.
var converted = regexp.MustCompile(`(?i)` + strings.Join([]string{
	`^[(.$€£¥₩]*\s*\d`, // a number, a date or a time
	`^(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[\s./-]*\d`,
	`^#[a-z][\w/]*[!?]?$`, // an error such as #N/A
	`^(true|false)$`,
	`^\s|\s$`,
}, "|"))

// NoFormula keeps a spreadsheet from evaluating a cell as a formula.
func NoFormula(cell string) string {
	if strings.IndexAny(strings.TrimSpace(cell), "=+-@＝＋－＠") == 0 {
		return "'" + cell
	}
	return cell
}

// Text is [NoFormula], and also keeps text such as 007 or 3-1 from becoming a number or a date. Such a cell is a formula
// whose result is the text, as in the downloads of the board.
func Text(cell string) string {
	switch {
	case !converted.MatchString(cell):
		return NoFormula(cell)
	case len(utf16.Encode([]rune(cell))) > longestLiteral:
		return "'" + cell
	}
	return "=" + quoted(cell)
}

// Line returns one line of CSV. Unlike encoding/csv, it also quotes semicolons and tabs, at which the spreadsheets of
// some countries begin a new cell.
func Line(cells []string) string {
	var b strings.Builder
	for i, cell := range cells {
		if i > 0 {
			b.WriteByte(',')
		}
		if strings.ContainsAny(cell, "\",;\t\r\n") {
			cell = quoted(cell)
		}
		b.WriteString(cell)
	}
	return b.String() + "\n"
}

func quoted(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
