package samples

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// drawn reads a table with Unicode lines, as psql, sqlite3, DuckDB, ClickHouse and Polars draw it.
type drawn struct {
	w      *window
	framed bool // it has a line at each side
}

var (
	upright   = regexp.MustCompile(`[│┃║┆┊┌┬┐]`)
	innerRule = regexp.MustCompile(`[┼╪╇╋╬╫]`)
	border    = regexp.MustCompile(`^[\s\x{2500}-\x{257f}]*[─━═][\s\x{2500}-\x{257f}]*$`)
)

func newDrawn(w *window, head []string) *form {
	head = head[:min(len(head), enoughLines)]
	first := slices.IndexFunc(head, func(line string) bool {
		return upright.MatchString(line) && strings.ContainsFunc(line, unicode.IsLetter)
	})
	if first < 0 || !slices.ContainsFunc(head, border.MatchString) && !strings.Contains(head[first], "─┬") {
		return nil
	}
	d := &drawn{w: w, framed: strings.TrimSpace(upright.Split(head[first], 2)[0]) == ""}
	names := d.cells(head[first])
	if filled(names) < 2 || !areNames(names) {
		return nil
	}
	// The header may have further lines, with the types of the columns.
	w.passLines(first + 1 + max(0, slices.IndexFunc(head[first+1:min(len(head), first+5)], innerRule.MatchString)))
	return &form{names: names, what: fmt.Sprintf("a table drawn with lines, with its header row in line %d", first+1), rows: d}
}

func (d *drawn) cells(line string) []string {
	cells := upright.Split(line, -1)
	if d.framed && len(cells) > 2 { // ClickHouse numbers the rows outside the frame
		cells = cells[1 : len(cells)-1]
	}
	for i, cell := range cells {
		cells[i] = trimCell(strings.Trim(cell, "─"))
	}
	return cells
}

var drawnCount = regexp.MustCompile(`^│ \d+ rows?\b[^│]*│$`)

func (d *drawn) read() (row, error) {
	for {
		r := row{line: d.w.line}
		line, err := d.w.readLine()
		if err != nil {
			return r, err
		}
		if line == "" || border.MatchString(line) || drawnCount.MatchString(line) {
			continue
		}
		r.cells = d.cells(line)
		if err := checkClientError(line, r.line); err != nil && len(r.cells) == 1 {
			return r, err
		}
		if slices.ContainsFunc(r.cells, func(cell string) bool { return strings.HasSuffix(cell, "…") }) {
			r.fault = "the client shortened a value with …: export the rows as CSV"
		}
		return r, nil
	}
}
