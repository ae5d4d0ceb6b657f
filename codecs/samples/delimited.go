package samples

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// delimited reads the rows of CSV with any separator.
type delimited struct {
	rows    *csv.Reader
	limit   *limited
	above   int64 // lines before the header row
	last    int64 // the line in which the last row began
	columns int
	ids     []int // the columns of a CSV file that are named like an ID
	escapes escapes
}

func newDelimited(w *window, l layout) (*form, error) {
	w.pass(l.begin)
	d := &delimited{limit: &limited{from: w}, above: w.line - 1, columns: len(l.names)}
	d.rows = newRows(d.limit, l.separator)
	d.rows.ReuseRecord = true
	escaped := l.separator == '\t' && mayBeEscaped(string(w.text))
	if _, err := d.read(); err != nil { // the header row
		return nil, err
	}
	d.escapes.on = escaped
	for i, name := range l.names {
		if (l.separator == ',' || l.separator == ';') && idName.MatchString(name) {
			d.ids = append(d.ids, i)
		}
	}
	what := fmt.Sprintf("a table separated by %s, with its header row in line %d", separatorName(l.separator), d.above+1)
	return &form{names: l.names, what: what, rows: d}, nil
}

func newRows(from io.Reader, separator rune) *csv.Reader {
	if separator == '\t' || separator == '|' {
		from = &literalQuotes{from: bufio.NewReader(from), separator: byte(separator)}
	}
	rows := csv.NewReader(from)
	rows.Comma, rows.LazyQuotes, rows.FieldsPerRecord = separator, true, -1
	return rows
}

func (d *delimited) read() (row, error) {
	d.limit.left = 2 * MaxRecord
	begin := d.rows.InputOffset()
	cells, err := d.rows.Read()
	if errors.Is(err, errTooLong) {
		err = fileError("a row after line %d has more than %d bytes: a quote is missing, or the file is padded with blank lines", d.last, MaxRecord)
	}
	if err != nil {
		return row{}, err
	}
	line, _ := d.rows.FieldPos(0)
	d.last = d.above + int64(line)
	r := row{cells: cells, line: d.last}
	if d.swallowsRows(cells) {
		r.fault = "a quote is not closed, so a cell contains the following rows: close or remove it, or leave that column out"
	}
	raw := d.limit.text.Next(int(d.rows.InputOffset() - begin)) // valid until the next row is read
	r.unended = !bytes.HasSuffix(raw, []byte("\n"))
	// A complete row may begin with a note that quotes an error. Only sqlcmd has separators in its own errors.
	if len(cells) < d.columns || strings.HasPrefix(cells[0], "Msg ") {
		if err := checkClientError(strings.TrimSpace(string(raw)), r.line); err != nil {
			return r, err
		}
	}
	for i, cell := range cells {
		if trimmed := trimCell(cell); len(trimmed) != len(cell) && (trimmed == "" || !slices.Contains(d.ids, i) || !d.quotedAlone(raw, cells, i)) {
			cells[i] = trimmed
		}
	}
	d.escapes.undo(r)
	return r, nil
}

// quotedAlone reports whether a cell has quotes although another text of its row has none. Its blanks are
// then data. Where all text is quoted, the quotes say nothing about them.
func (d *delimited) quotedAlone(raw []byte, cells []string, column int) bool {
	raw = bytes.TrimLeft(raw, "\n")
	first, _ := d.rows.FieldPos(0)
	begins := func(i int) byte {
		if line, at := d.rows.FieldPos(i); line == first && at <= len(raw) {
			return raw[at-1]
		}
		return 0
	}
	for i, cell := range cells {
		if _, notBool := strconv.ParseBool(cell); notBool != nil && trimCell(cell) != "" && !isData(cell) && begins(i) != '"' && begins(i) != 0 {
			return begins(column) == '"' && strings.Trim(cells[column], " ") == trimCell(cells[column])
		}
	}
	return false
}

// swallowsRows reports whether the further lines of a cell look like rows of the table. Tabs and
// vertical bars hardly occur in text, so one such line is enough; commas do.
func (d *delimited) swallowsRows(row []string) bool {
	rare := d.rows.Comma == '\t' || d.rows.Comma == '|'
	for column, cell := range row {
		_, rest, _ := strings.Cut(cell, "\n")
		lines, rows := 0, 0
		for line := range strings.Lines(rest) {
			lines++
			n := strings.Count(line, string(d.rows.Comma))
			if n == d.columns-1 || rare && n == column && n > 0 { // the second ends within a row
				rows++
			}
		}
		if d.columns > 2 && rows > 0 && (rare || rows >= lines-lines/2) {
			return true
		}
	}
	return false
}

var errTooLong = errors.New("too long")

// limited limits the size of a row, which an unclosed quote would extend to the end of the file.
type limited struct {
	from io.Reader
	left int
	text bytes.Buffer // what was read and not yet taken
}

// Read implements io.Reader.
func (l *limited) Read(p []byte) (int, error) {
	if l.left <= 0 {
		return 0, errTooLong
	}
	n, err := l.from.Read(p)
	l.left -= n
	_, _ = l.text.Write(p[:n]) // a bytes.Buffer does not fail
	return n, err
}
