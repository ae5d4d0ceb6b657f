package corrections

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model/attr"
)

// attributePrefix begins the columns that have attributes. Without a prefix, a column such as reason would be
// taken for the attribute of that name by chance.
const attributePrefix = "attr_"

// attributeOf returns the attribute that a column names, or "". Clients change the case of names, and reports their
// separators. The separator after the prefix is required, because attribute_id is another column.
func attributeOf(column string) string {
	plain := strings.NewReplacer("-", "_", " ", "_").Replace(strings.ToLower(column))
	if name, ok := strings.CutPrefix(plain, attributePrefix); ok {
		return strings.Clone(name)
	}
	return ""
}

// attributeCell is a member of a row that has an attribute.
type attributeCell struct {
	name  string
	value gjson.Result
}

// readHeader notes the attributes among the columns of a table.
func (f *rowReader) readHeader(columns []string) {
	f.headerAttributes = nil
	for _, column := range columns {
		if name := attributeOf(column); name != "" && f.Attributes.addColumn(name) {
			f.headerAttributes = append(f.headerAttributes, name)
		}
	}
}

// readAttributes returns the attributes of the current row. An empty cell, or a null, gives an empty text. A
// member that a JSON row lacks says nothing, and neither does a value that cannot be read.
func (f *rowReader) readAttributes(r *samples.Record) attr.Values {
	cells := f.columns.attributes
	mayBeCutOff := r.Short && r.UnendedCell != ""
	if !mayBeCutOff { // the JSON of a table's row lacks the empty cells
		for _, name := range f.headerAttributes {
			cells = append(cells, attributeCell{name: name})
		}
	}
	f.columns.attributes = cells
	if len(cells) == 0 {
		return ""
	}
	slices.SortStableFunc(cells, func(a, b attributeCell) int { return strings.Compare(a.name, b.name) })
	values := make([]attr.Value, 0, attr.Max)
	for i, cell := range cells {
		if i > 0 && cell.name == cells[i-1].name || !f.Attributes.addColumn(cell.name) {
			continue
		}
		text, problem := f.attributeText(cell.value)
		if problem != "" {
			f.Attributes.noteUnreadable(cell.name, r.Place.Line(), problem)
			continue
		}
		if text != "" && text == r.UnendedCell {
			f.Attributes.unended = unendedValue{int32(r.Place.Line()), strings.Clone(text)}
		}
		f.Attributes.noteSpelling(cell.name, text)
		values = append(values, attr.Value{Name: cell.name, Text: text})
	}
	return attr.Of(values...)
}

// attributeText returns the text that an event with this value would have. The problem names no value.
func (f *rowReader) attributeText(v gjson.Result) (text, problem string) {
	const shortText = 64 // bytes; certainly within the limit of a value
	switch {
	case v.Type == gjson.Null, v.Type == gjson.String && strings.TrimSpace(v.Str) == "":
		return "", ""
	case samples.IsShortened(v.Str):
		return "", "a spreadsheet has shortened the number. " + samples.UnshortenAdvice
	case strings.Contains(v.Str, "??"), strings.ContainsRune(v.Str, utf8.RuneError):
		return "", "the database client has probably replaced characters: export in UTF-8"
	case v.Type == gjson.String && len(v.Str) <= shortText && !strings.ContainsFunc(v.Str, unicode.IsControl):
		return v.Str, ""
	}
	event := `{"delivery_id":"-","status":"-","occurred_at":"2026-01-01T00:00:00Z","deliverystat_attr_cell":%s}`
	text = decode(f.utc, input.Record{Value: fmt.Appendf(nil, event, v.Raw)}).Event.Attributes.Get("cell")
	if text == "" {
		return "", "the value is neither text nor an integer"
	}
	return text, ""
}
