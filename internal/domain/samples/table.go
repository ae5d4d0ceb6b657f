package samples

import (
	"bufio"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/codecs"
)

// table converts rows to JSON objects with a string member for each non-empty cell.
type table struct {
	rows   *csv.Reader
	limit  *limited
	above  int64 // lines before the header row
	names  []string
	event  members
	remark []string
	alone  int // rows with one cell
	totals int // rows with a total and its name

	size     int  // of the last record
	strict   bool // see Reader.Strict
	updated  bool // occurred_at is the column updated_at
	unclosed bool // a quoted cell of the last row has swallowed other rows
}

// newTable detects the layout of the table in w, and consumes the text through its header row.
// Unless asWritten, columns such as "Delivery ID" also supply the native field.
func newTable(w *window, asWritten bool) (*table, error) {
	text := w.text
	if w.err == nil { // the last line may be incomplete
		text = text[:strings.LastIndexByte(string(text), '\n')+1]
	}
	l, err := layoutOf(string(text))
	if err != nil {
		return nil, err
	}
	if len(l.names) > maxColumns || len(strings.Join(l.names, "")) > maxHeader {
		return nil, fileError("the table has more than %d columns, or its header row more than %d KiB: export only the columns of the events", maxColumns, maxHeader>>10)
	}
	w.pass(l.begin)
	t := &table{limit: &limited{from: w}, above: w.line - 1, names: l.names}
	t.rows = newRows(t.limit, l.separator)
	t.rows.ReuseRecord = true
	if _, err := t.read(); err != nil { // the header row
		return nil, err
	}
	t.remark = append(t.remark, fmt.Sprintf("the file is a table separated by %s, with its header row in line %d",
		separatorName(l.separator), t.above+1))
	for i, name := range l.names {
		switch {
		case name == "":
		case slices.Index(l.names, name) < i:
			t.remark = append(t.remark, fmt.Sprintf("several columns are named %q: the first one is used", name))
		case strings.Count(name, ".") >= maxNameParts:
			t.event = append(t.event, member{name: name, column: i})
		default:
			t.event.add(strings.Split(name, "."), name, i)
		}
	}
	if !asWritten {
		t.addNative()
	}
	return t, nil
}

// addNative adds the native fields whose columns differ only in case or separators.
func (t *table) addNative() {
	fold := func(name string) string {
		return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name))
	}
	fields := []string{"delivery_id", "status", "occurred_at", "sequence", "event_id"}
	for a := range codecs.NumAttributes {
		fields = append(fields, a.String())
	}
	for _, field := range fields {
		i := slices.IndexFunc(t.names, func(name string) bool { return fold(name) == fold(field) })
		if i < 0 && field == "occurred_at" { // a table with one row per delivery, as in change events
			i = slices.IndexFunc(t.names, func(name string) bool { return fold(name) == "updatedat" })
			t.updated = i >= 0
		}
		if i >= 0 && !slices.Contains(t.names, field) {
			t.event = append(t.event, member{name: field, column: i})
		}
	}
}

func newRows(from io.Reader, separator rune) *csv.Reader {
	if separator == '\t' || separator == '|' {
		from = &literalQuotes{from: bufio.NewReader(from), separator: byte(separator)}
	}
	rows := csv.NewReader(from)
	rows.Comma, rows.LazyQuotes, rows.FieldsPerRecord = separator, true, -1
	return rows
}

// read returns the next row with trimmed cells.
func (t *table) read() ([]string, error) {
	t.limit.left = 2 * MaxRecord
	row, err := t.rows.Read()
	if err != nil {
		if errors.Is(err, errTooLong) {
			return nil, fileError("a row after line %d has more than %d bytes: a quote is missing, or the file is padded with blank lines", t.above+t.limit.lastLine, MaxRecord)
		}
		return nil, err
	}
	line, _ := t.rows.FieldPos(0)
	t.limit.lastLine = int64(line)
	t.unclosed = t.swallowsRows(row)
	for i, cell := range row {
		row[i] = trimCell(cell)
	}
	return row, nil
}

// next implements source.
func (t *table) next(r *Record) error {
	for {
		row, err := t.read()
		if err != nil {
			return err
		}
		cells := filled(row)
		switch {
		case cells == 0, isRuler(row), slices.Equal(row, t.names): // concatenated tables repeat the header row
			continue
		case cells == 1 && t.strict && looksLikeRow(row):
		case cells == 1 && len(t.names) > 2: // a total, or the number of rows
			if !rowCount.MatchString(row[0]) {
				t.alone++
			}
			continue
		case cells == 2 && len(t.names) > 2 && isTotal(row): // "Total" is neither a delivery nor a status
			t.totals++
			continue
		}
		r.Place = placeOf(t.above+t.limit.lastLine, 1)
		t.convert(row, r)
		return nil
	}
}

var rowCount = regexp.MustCompile(`^\(\d+ rows?\)$`) // the footer of psql

var total = regexp.MustCompile(`(?i)^(총?합계|총계|소계|누계|(grand |sub)?total|sum) ?:?$`)

// isTotal reports whether the first filled cell of a row says that it is a total.
func isTotal(row []string) bool {
	i := slices.IndexFunc(row, func(cell string) bool { return cell != "" })
	return i >= 0 && total.MatchString(row[i])
}

// convert turns a row into an event, unless its cells do not fit the columns.
func (t *table) convert(row []string, r *Record) {
	size := 0
	for i, cell := range row {
		size += len(cell)
		switch {
		case i >= len(t.names) && cell != "":
			r.Fault = fmt.Sprintf("the row has %d cells, but the table has %d columns: quote values that contain the separator", len(row), len(t.names))
		case t.unclosed:
			r.Fault = "a quote is not closed, so a cell contains the following rows: close or remove it, or leave that column out"
		case !utf8.ValidString(cell):
			r.Fault = "a cell is not valid UTF-8"
		}
	}
	switch {
	case size > MaxRecord:
		r.TooLong = true
	case r.Fault != "":
		r.Value = []byte(strings.Join(row, string(t.rows.Comma)))
	default:
		r.Value = t.event.append(make([]byte, 0, t.size+t.size/4), row)
		t.size = len(r.Value)
	}
}

// swallowsRows reports whether the further lines of a cell look like rows of the table. Tabs and
// vertical bars hardly occur in text, so one such line is enough; commas do.
func (t *table) swallowsRows(row []string) bool {
	rare := t.rows.Comma == '\t' || t.rows.Comma == '|'
	for column, cell := range row {
		_, rest, _ := strings.Cut(cell, "\n")
		lines, rows := 0, 0
		for line := range strings.Lines(rest) {
			lines++
			n := strings.Count(line, string(t.rows.Comma))
			if n == len(t.names)-1 || rare && n == column && n > 0 { // the second ends within a row
				rows++
			}
		}
		if len(t.names) > 2 && rows > 0 && (rare || rows >= lines-lines/2) {
			return true
		}
	}
	return false
}

// looksLikeRow reports whether the only filled cell of a row is an ID or a row with another
// separator, and not a total, a remark or the continuation of a cell.
func looksLikeRow(row []string) bool {
	cell := row[0]
	return cell != "" && !isTotal(row) && (!strings.ContainsFunc(cell, unicode.IsSpace) ||
		slices.ContainsFunc([]rune(likelySeparators), func(r rune) bool { return strings.Count(cell, string(r)) > 1 }))
}

func (t *table) notes() []string {
	notes := slices.Clone(t.remark)
	if t.alone > 0 {
		notes = append(notes, fmt.Sprintf("%d rows have only one cell and were skipped", t.alone))
	}
	if t.totals > 0 {
		notes = append(notes, fmt.Sprintf("%d rows are totals and were skipped", t.totals))
	}
	return notes
}

// maxNameParts is how deep the dots in the name of a column may nest it.
const maxNameParts = 16

// members describes the JSON object of a row. The column "to.region" becomes the member region of
// the object to, which reverses the usual flattening of JSON.
type members []member

type member struct {
	name   string
	column int // if inside is nil
	inside members

	encoded []byte // the name in JSON, with its colon
}

// add adds a column. If a prefix of its name is also a column, it is not nested.
func (m *members) add(parts []string, name string, column int) {
	if len(parts) > 1 && !slices.Contains(parts, "") && !strings.ContainsFunc(name, unicode.IsSpace) {
		i := slices.IndexFunc(*m, func(other member) bool { return other.name == parts[0] })
		if i < 0 {
			*m = append(*m, member{name: parts[0], inside: members{}})
			i = len(*m) - 1
		}
		if inside := (*m)[i].inside; inside != nil {
			(*m)[i].inside.add(parts[1:], strings.Join(parts[1:], "."), column)
			return
		}
	}
	*m = append(*m, member{name: name, column: column})
}

// append appends the JSON object of a row.
func (m members) append(to []byte, row []string) []byte {
	to = append(to, '{')
	first := len(to)
	for i := range m {
		one := &m[i]
		if one.encoded == nil {
			one.encoded = append(gjson.AppendJSONString(nil, one.name), ':')
		}
		if one.inside == nil && (one.column >= len(row) || row[one.column] == "") {
			continue
		}
		before := len(to)
		if before > first {
			to = append(to, ',')
		}
		to = append(to, one.encoded...)
		if value := len(to); one.inside == nil {
			to = appendString(to, row[one.column])
		} else if to = one.inside.append(to, row); string(to[value:]) == "{}" {
			to = to[:before]
		}
	}
	return append(to, '}')
}

// appendString appends text as a JSON string. Most cells need no escapes, and are copied directly.
func appendString(to []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return gjson.AppendJSONString(to, text)
		}
	}
	return append(append(append(to, '"'), text...), '"')
}

// trimCell removes surrounding blanks and the ="…" formula that keeps spreadsheets from converting
// text. A database null becomes "".
func trimCell(cell string) string {
	cell = strings.TrimFunc(cell, isBlank)
	if inside, ok := strings.CutPrefix(cell, `="`); ok && strings.HasSuffix(inside, `"`) {
		cell = strings.TrimSuffix(inside, `"`)
	}
	if cell == `\N` || cell == "NULL" || cell == "null" {
		return ""
	}
	return cell
}

var errTooLong = errors.New("too long")

// limited limits the size of a row, which an unclosed quote would extend to the end of the file.
type limited struct {
	from     io.Reader
	left     int
	lastLine int64 // where the last row began
}

// Read implements io.Reader.
func (l *limited) Read(p []byte) (int, error) {
	if l.left <= 0 {
		return 0, errTooLong
	}
	n, err := l.from.Read(p)
	l.left -= n
	return n, err
}
