package samples

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/model"
)

// row is one row of a table, in any form.
type row struct {
	cells   []string // trimmed, and valid until the next row is read
	line    int64
	fault   string // why the cells cannot be trusted
	unended bool   // the file ends without a line break after this row
}

// form is a table whose header has been consumed.
type form struct {
	names []string
	what  string // describes it, after "the file is"
	rows  interface{ read() (row, error) }
}

// formOf detects the form of the table in w, and consumes the text through its header.
func formOf(w *window) (*form, error) {
	w.text = bytes.TrimPrefix(w.text, []byte("\ufeff"))
	text := w.text
	if w.err == nil { // the last line may be incomplete
		text = text[:strings.LastIndexByte(string(text), '\n')+1]
	}
	head := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if err := otherLanguage(head); err != nil {
		return nil, err
	}
	if err := checkClientError(head[0], 1); err != nil {
		return nil, err
	}
	maskQueries(head)
	for _, detect := range []func(*window, []string) *form{newVertical, newDrawn, newRuled} {
		if f := detect(w, head); f != nil {
			return f, nil
		}
	}
	l, err := layoutOf(strings.Join(head, "\n"))
	if err != nil || !strings.ContainsRune(likelySeparators, l.separator) {
		if f := newSpaced(w, head); f != nil {
			return f, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return newDelimited(w, l)
}

// table converts rows to JSON objects with a string member for each non-empty cell.
type table struct {
	*form
	event  members
	remark []string
	alone  int // rows with one cell
	totals int // rows with a total and its name
	short  int // rows with fewer cells than columns

	line    int64 // of the last record
	nth     int   // records in that line
	size    int   // of the last record
	strict  bool  // see Reader.Strict
	replace bool  // see Reader.ReplaceDamaged
	updated bool  // occurred_at is the column updated_at
}

// newTable returns the records of the rows of f. Unless r wants the names as written, columns such as
// "Delivery ID" also supply the native field.
func newTable(f *form, r *Reader) (source, error) {
	if len(f.names) > maxColumns || len(strings.Join(f.names, "")) > maxHeader {
		return nil, fileError("the table has more than %d columns, or its header row more than %d KiB: export only the columns of the events", maxColumns, maxHeader>>10)
	}
	if !IsText([]byte(strings.Join(f.names, " "))) {
		return nil, fileError("in the header row, %s", NotUTF8)
	}
	t := &table{form: f, strict: r.Strict, replace: r.ReplaceDamaged, remark: []string{"the file is " + f.what}}
	for i, name := range f.names {
		switch {
		case name == "":
		case slices.Index(f.names, name) < i:
			t.remark = append(t.remark, fmt.Sprintf("several columns are named %q: the first one is used", name))
		case strings.Count(name, ".") >= maxNameParts:
			t.event = append(t.event, member{name: name, column: i})
		default:
			t.event.add(strings.Split(name, "."), name, i)
		}
	}
	if !r.NamesAsWritten {
		t.addNative()
	}
	return t, nil
}

var separators = strings.NewReplacer("_", "", "-", "", " ", "") //nolint:gochecknoglobals // building it for each name is slow

// Fold removes the case and the separators of a name.
func Fold(name string) string { return strings.ToLower(separators.Replace(name)) }

// idName matches the names of fields that may identify a delivery.
var idName = regexp.MustCompile(`(?i)(^|[^a-z])(id|uuid|no|number|key|code|ref)$|^deliveryid$|(?-i:[a-z](Id|ID|No|Number))$|번호$`)

// addNative adds the native fields whose columns differ only in case or separators.
func (t *table) addNative() {
	fields := []string{"delivery_id", "status", "occurred_at", "sequence", "event_id"}
	for a := range model.NumDimensions {
		fields = append(fields, a.String())
	}
	for _, field := range fields {
		i := slices.IndexFunc(t.names, func(name string) bool { return Fold(name) == Fold(field) })
		if i < 0 && field == "occurred_at" { // a table with one row per delivery, as in change events
			i = slices.IndexFunc(t.names, func(name string) bool { return Fold(name) == "updatedat" })
			t.updated = i >= 0
		}
		if i >= 0 && !slices.Contains(t.names, field) {
			t.event = append(t.event, member{name: field, column: i})
		}
	}
}

// next implements source.
func (t *table) next(r *Record) error {
	for {
		one, err := t.rows.read()
		if err != nil {
			return err
		}
		row := one.cells
		cells := filled(row)
		switch {
		case cells > 0 && isOmission(row):
			return fileError("the client left out rows in line %d: export all of them, for example as CSV", one.line)
		case cells == 0, isRuler(row), slices.Equal(row, t.names), isRemark(row[0]): // concatenated tables repeat the header row
			continue
		case one.fault == "" && cells == 1 && len(t.names) > 2 && hasSeparators(row[0], len(t.names)-1):
			one.fault = "the row has another separator than the header row: use one separator in the whole file"
		case one.fault != "", cells == 1 && t.strict && looksLikeRow(row):
		case cells == 1 && len(t.names) > 2: // a total
			t.alone++
			continue
		case cells == 2 && len(t.names) > 2 && isTotal(row): // "Total" is neither a delivery nor a status
			t.totals++
			continue
		}
		if t.nth++; one.line != t.line {
			t.line, t.nth = one.line, 1
		}
		r.Short = len(row) < len(t.names)
		if r.Short {
			t.short++
		}
		r.Place, r.Fault = placeOf(t.line, t.nth), one.fault
		if one.unended {
			r.UnendedCell = row[len(row)-1]
		}
		t.convert(row, r)
		return nil
	}
}

var total = regexp.MustCompile(`(?i)^(총?합계|총계|소계|누계|(grand |sub)?total|sum) ?:?$`)

// isTotal reports whether the first filled cell of a row says that it is a total.
func isTotal(row []string) bool {
	i := slices.IndexFunc(row, func(cell string) bool { return cell != "" })
	return i >= 0 && total.MatchString(row[i])
}

// convert turns a row into an event, unless its cells do not fit the columns.
func (t *table) convert(row []string, r *Record) {
	size, damaged := 0, false
	for i, cell := range row {
		size += len(cell)
		damaged = damaged || !utf8.ValidString(cell)
		if r.Fault == "" && i >= len(t.names) && cell != "" {
			r.Fault = fmt.Sprintf("the row has %d cells, but the table has %d columns: quote values that contain the separator", len(row), len(t.names))
		}
	}
	switch {
	case size > MaxRecord:
		r.TooLong = true
	case r.Fault != "", damaged && !t.replace:
		r.Value = []byte(strings.Join(row, ","))
	default:
		if damaged { // the JSON gets U+FFFD
			r.Fault = NotUTF8
		}
		r.Value = t.event.append(make([]byte, 0, t.size+t.size/4), row)
		t.size = len(r.Value)
	}
}

// looksLikeRow reports whether the only filled cell of a row is an ID or a row with another
// separator, and not a total, a remark or the continuation of a cell.
func looksLikeRow(row []string) bool {
	cell := row[0]
	return cell != "" && !isTotal(row) && (!strings.ContainsFunc(cell, unicode.IsSpace) || hasSeparators(cell, 2))
}

// hasSeparators reports whether a cell has one of the likely separators at least twice, and at least n times.
func hasSeparators(cell string, n int) bool {
	return slices.ContainsFunc([]rune(likelySeparators), func(r rune) bool { return strings.Count(cell, string(r)) >= max(2, n) })
}

func (t *table) notes() []string {
	notes := slices.Clone(t.remark)
	if d, ok := t.rows.(*delimited); ok {
		notes = append(notes, d.escapes.notes()...)
	}
	if t.alone > 0 {
		notes = append(notes, fmt.Sprintf("%d rows have only one cell and were skipped", t.alone))
	}
	if t.short > 0 {
		notes = append(notes, fmt.Sprintf("%d rows have fewer cells than the header row, so their last columns are empty", t.short))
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
	if isNull(cell) {
		return ""
	}
	return cell
}

// isNull reports whether a cell of a table is how a database client prints a null.
func isNull(cell string) bool {
	switch cell {
	case `\N`, "NULL", "null", "ᴺᵁᴸᴸ", "∅", "␀", "¤":
		return true
	}
	inBrackets := len(cell) == len("[null]") && strings.ContainsAny(cell[:1], "[(<{") &&
		strings.ContainsAny(cell[5:], "])>}")
	return inBrackets && strings.EqualFold(cell[1:5], "null")
}
