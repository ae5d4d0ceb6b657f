package corrections

import (
	"fmt"
	"regexp"
	"strings"

	"deliverystat/internal/plaintext"
)

// How many invalid or skipped rows are reported individually: in all, and of one kind.
const (
	listedProblems = 1000
	listedRepeats  = 10
)

// Problems lists the first rows of a kind with their causes, and counts all of them.
type Problems struct {
	Count int
	first []string
	kinds map[string]int
}

// Add records the problem of a row. Problems are of one kind if they have the same text.
func (p *Problems) Add(line int64, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	p.add(line, text, text)
}

// rowValues matches what a text about an invalid row repeats of that row: quotations, dates such as 3 July 2026, and numbers.
var rowValues = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\d+ [A-Z][a-z]+ \d+|\d+`)

// addFault records why a row is invalid. Faults are of one kind if their texts differ only in the values of their rows.
func (p *Problems) addFault(line int64, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	p.add(line, rowValues.ReplaceAllString(text, ""), text)
}

func (p *Problems) add(line int64, kind, text string) {
	p.Count++
	if len(p.first) == listedProblems || p.kinds[kind] == listedRepeats {
		return
	}
	if p.kinds == nil {
		p.kinds = map[string]int{}
	}
	p.kinds[kind]++
	p.first = append(p.first, fmt.Sprintf("line %d: %s\n", line, plaintext.Printable(text)))
}

// String returns one line per row.
func (p *Problems) String() string {
	text := strings.Join(p.first, "")
	if more := p.Count - len(p.first); more > 0 {
		text += fmt.Sprintf("and %d more\n", more)
	}
	return text
}
