package samples

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

// aligned reads a table whose columns are padded with spaces, as sqlcmd, SQL*Plus, Db2, sqlite3 and
// PowerShell print it. SQL*Plus folds a wide row, and its header, into several lines.
type aligned struct {
	w      *window
	header []string  // its lines, which each page repeats
	folds  [][][]int // for each line of a row, where each column begins and ends
}

var (
	spacedRuler = regexp.MustCompile(`^ *[-=─]+( +[-=─]+)* *$`)
	dashes      = regexp.MustCompile(`[^ ]+`)
	spacedName  = regexp.MustCompile(`\S+( \S+)*`)
)

// newRuled detects a table with a ruler under each name.
func newRuled(w *window, head []string) *form {
	isHeader := func(i int) bool {
		return i+1 < len(head) && spacedRuler.MatchString(head[i+1]) && strings.ContainsFunc(head[i], unicode.IsLetter)
	}
	for first := 0; first < min(len(head), enoughLines); first++ {
		a, end := &aligned{w: w}, first
		for ; isHeader(end); end += 2 {
			a.header = append(a.header, head[end])
			a.folds = append(a.folds, dashes.FindAllStringIndex(strings.ReplaceAll(head[end+1], "─", "-"), -1))
		}
		// An underlined title looks like a fold, but has words over one ruler, or no blank line after the first row.
		if after := end + len(a.folds); len(a.folds) > 1 && (len(a.folds[0]) == 1 && len(strings.Fields(head[first])) > 1 || after < len(head) && strings.TrimSpace(head[after]) != "") {
			continue
		}
		if f := a.start(end); f != nil {
			return f
		}
	}
	return nil
}

// newSpaced detects a table without a ruler, whose names are two or more spaces apart, as column -t prints it.
func newSpaced(w *window, head []string) *form {
	first := slices.IndexFunc(head, func(line string) bool { return strings.TrimSpace(line) != "" })
	if first < 0 || first+1 == len(head) || head[first][0] == ' ' {
		return nil
	}
	var columns [][]int
	for _, at := range spacedName.FindAllStringIndex(head[first], maxColumns+1) {
		columns = append(columns, []int{widthOf(head[first][:at[0]]), widthOf(head[first][:at[1]])})
	}
	if cells, fits := cutAligned(head[first+1], columns); !fits || filled(cells) < 3 {
		return nil
	}
	return (&aligned{w: w, header: head[first : first+1], folds: [][][]int{columns}}).start(first + 1)
}

// start consumes the lines through the header, unless that has no names.
func (a *aligned) start(lines int) *form {
	var names []string
	for i, line := range a.header {
		cells, fits := cutAligned(line, a.folds[i])
		if !fits {
			return nil
		}
		names = append(names, cells...)
	}
	if filled(names) < 2 || !areNames(names) {
		return nil
	}
	a.w.passLines(lines)
	return &form{names: names, what: fmt.Sprintf("a table aligned with spaces, with its first row in line %d", a.w.line), rows: a}
}

func (a *aligned) read() (row, error) {
	var r row
	for fold := 0; fold < len(a.folds); {
		at := a.w.line
		line, err := a.w.readLine()
		if err != nil && (fold == 0 || !errors.Is(err, io.EOF)) {
			return r, err
		}
		if fold == 0 {
			if r.line = at; strings.TrimSpace(line) == "" || slices.Contains(a.header, line) || spacedRuler.MatchString(line) || isRemark(strings.TrimSpace(line)) {
				continue
			}
		}
		if err := checkClientError(line, at); err != nil {
			return r, err
		}
		cells, fits := cutAligned(line, a.folds[fold])
		if r.cells = append(r.cells, cells...); !fits {
			r.fault = misaligned
		}
		fold++
	}
	if len(a.folds) > 1 {
		if line, _ := a.w.readLine(); strings.TrimSpace(line) != "" { // the next read returns the error
			r.fault = misaligned
		}
	}
	if filled(r.cells) == 1 && len(r.cells) > 2 && !isTotal(r.cells) { // the rest of a value that was wrapped
		r.fault = misaligned
	}
	return r, nil
}

const misaligned = "the line does not fit the columns of the header, as when a value is wrapped: export the rows as CSV (in SQL*Plus, SET MARKUP CSV ON)"

// cutAligned returns the cells of a line, and whether there is a blank between all of them. Clients pad to
// a number of screen columns, characters or bytes, so the measure that aligns the most cells applies.
func cutAligned(line string, columns [][]int) (cells []string, fits bool) {
	best := -2
	for _, measure := range []func(rune) int{runeWidth, func(rune) int { return 1 }, utf8.RuneLen} {
		text, offsets := layOut(line, measure)
		if cut, flush := cutAt(text, offsets, columns); flush > best {
			cells, best = cut, flush
		}
		if utf8.RuneCountInString(line) == len(line) {
			break
		}
	}
	return cells, best >= 0
}

// layOut expands the tabs of a line, and returns it with the offset of the character in each position.
func layOut(line string, measure func(rune) int) (text string, offsets []int) {
	const tabStop = 8
	var b strings.Builder
	offsets = make([]int, 0, len(line))
	for rest := line; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		if r == '\t' {
			for next := true; next; next = len(offsets)%tabStop != 0 {
				offsets = append(offsets, b.Len())
				b.WriteByte(' ')
			}
		} else {
			for range measure(r) {
				offsets = append(offsets, b.Len())
			}
			b.WriteString(rest[:size])
		}
		rest = rest[size:]
	}
	return b.String(), offsets
}

// cutAt cuts text in the gaps between columns. flush counts the cells that touch an edge of their column, and
// is -1 if a gap has no blank.
func cutAt(text string, offsets []int, columns [][]int) (cells []string, flush int) {
	blank := func(at int) bool { return at < 0 || at >= len(offsets) || text[offsets[at]] == ' ' }
	begin, fits := 0, true
	for i, column := range columns {
		if !blank(column[0]) && blank(column[0]-1) || !blank(column[1]-1) && blank(column[1]) {
			flush++
		}
		end := len(text)
		if i+1 < len(columns) {
			cut := columns[i+1][0] - 1
			for cut >= column[1] && !blank(cut) { // a number may be wider than its ruler, to the left
				cut--
			}
			if cut < column[1] {
				cut, fits = column[1], false
			}
			if cut < len(offsets) {
				end = offsets[cut]
			}
		}
		cells, begin = append(cells, trimCell(text[begin:end])), end
	}
	if !fits {
		return cells, -1
	}
	return cells, flush
}

// runeWidth returns the columns that a character takes on a screen.
func runeWidth(r rune) int {
	switch {
	case r < utf8.RuneSelf:
		return 1
	case unicode.Is(unicode.Mn, r):
		return 0
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

func widthOf(text string) int {
	_, offsets := layOut(text, runeWidth)
	return len(offsets)
}
