package samples

import (
	"fmt"
	"slices"
	"strings"
)

// The characters that follow a backslash in the tab-separated output of mysql and of PostgreSQL's COPY,
// and those that they stand for.
const (
	escapeLetters = `\0bfnrtv`
	escapedBytes  = "\\\x00\b\f\n\r\t\v"
)

// escapes undoes the backslash escapes of a tab-separated file, until a backslash shows that it has none.
type escapes struct {
	on     bool
	undone int   // cells
	until  int64 // the line with a backslash that is no escape, 0 if there is none
}

// mayBeEscaped reports whether each backslash in text begins an escape or is a null, \N. The text may end
// anywhere.
func mayBeEscaped(text string) bool {
	for {
		before, rest, found := strings.Cut(text, `\`)
		if !found || rest == "" {
			return true
		}
		null := rest[0] == 'N' && (before == "" || before[len(before)-1] < ' ') && (len(rest) == 1 || rest[1] < ' ')
		if !null && strings.IndexByte(escapeLetters, rest[0]) < 0 {
			return false
		}
		text = rest[1:]
	}
}

func (e *escapes) undo(r row) {
	if !e.on || !slices.ContainsFunc(r.cells, func(cell string) bool { return strings.Contains(cell, `\`) }) {
		return
	}
	if !mayBeEscaped(strings.Join(r.cells, "\t") + "\n") {
		e.on, e.until = false, r.line
		return
	}
	for i, cell := range r.cells {
		if !strings.Contains(cell, `\`) {
			continue
		}
		plain := make([]byte, 0, len(cell))
		for at := 0; at < len(cell); at++ {
			c := cell[at]
			if c == '\\' && cell[at+1] != 'N' {
				at++
				c = escapedBytes[strings.IndexByte(escapeLetters, cell[at])]
			}
			plain = append(plain, c)
		}
		r.cells[i] = string(plain)
		e.undone++
	}
}

func (e *escapes) notes() []string {
	if e.undone == 0 {
		return nil
	}
	note := fmt.Sprintf("the backslashes in %d cells were read as the escapes of mysql and COPY", e.undone)
	if e.until > 0 {
		note += fmt.Sprintf(", but line %d has one that is no escape: if they are all literal, save the file as CSV", e.until)
	}
	return []string{note}
}
