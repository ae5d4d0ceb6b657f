package input

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// Repairs is the set of optional fields of an event that were invalid, and were trimmed or
// dropped so that its status still counts.
type Repairs uint16

const (
	// AllRepairs contains every repair of a dimension or the event ID.
	AllRepairs Repairs = 1<<(2*(model.NumDimensions+1)) - 1
	// ScheduleRepairs contains every repair of a promised time or a start time.
	ScheduleRepairs = dropped<<(2*promisedByBits) | (trimmed|dropped)<<(2*startsAtBits)
	// ClosingRepairs contains the repair of a closing time, which the time of the report replaces.
	ClosingRepairs = dropped << (2 * closedAtBits)
	// AttributeRepairs contains every repair of an attribute. All of them share the field "attributes".
	AttributeRepairs = attributeTrimmed | attributeDropped
)

// Each field has two bits: the dimensions by their number, then these.
const (
	eventIDBits = int(model.NumDimensions) + iota
	promisedByBits
	startsAtBits
	closedAtBits
)

const (
	trimmed Repairs = 1
	dropped Repairs = 2

	// Every pair of bits has a field, but these two times are never trimmed.
	attributeTrimmed = trimmed << (2 * promisedByBits)
	attributeDropped = trimmed << (2 * closedAtBits)
)

func repairedField(bits int) string {
	if bits < eventIDBits {
		return model.Dimension(bits).String()
	}
	return [...]string{"event_id", fieldPromisedBy, fieldStartsAt, fieldClosedAt}[bits-eventIDBits]
}

// All yields the name of each field in r with its action, "trimmed" or "dropped".
func (r Repairs) All() iter.Seq2[string, string] {
	return func(yield func(field, action string) bool) {
		if r&attributeTrimmed != 0 && !yield("attributes", "trimmed") || r&attributeDropped != 0 && !yield("attributes", "dropped") {
			return
		}
		r := r &^ AttributeRepairs
		for a := range closedAtBits + 1 {
			field := repairedField(a)
			if r>>(2*a)&trimmed != 0 && !yield(field, "trimmed") || r>>(2*a)&dropped != 0 && !yield(field, "dropped") {
				return
			}
		}
	}
}

// repairOptional repairs an invalid event ID or dimension.
func (f *fields) repairOptional(out *Decoded) {
	if !isClean(&f.eventID) {
		f.repair(eventIDBits, &f.eventID, out)
	}
	for a := range model.NumDimensions {
		if v := &f.dimensions[a]; !isClean(v) {
			f.repair(int(a), v, out)
		}
	}
}

// isClean is the quick test that nearly every value passes.
func isClean(v *jsonvalue.Value) bool {
	return v.Absent() || v.Note == jsonvalue.PrintableASCII && len(v.Text) <= model.MaxText
}

func (f *fields) repair(field int, v *jsonvalue.Value, out *Decoded) {
	if f.isDefault(*v) {
		*v = jsonvalue.Value{}
		return
	}
	out.Repairs |= repairText(v) << (2 * field)
}

// repairText makes an optional text valid, and returns trimmed, dropped or 0.
func repairText(v *jsonvalue.Value) Repairs {
	switch {
	case v.Kind != gjson.String || v.Note == jsonvalue.BinaryDecimal:
		*v = jsonvalue.Value{}
		return dropped
	case len(v.Text) <= model.MaxText && model.IsPrintable(v.Text):
		return 0
	}
	if v.Text = trim(v.Text); v.Text == "" {
		return dropped
	}
	return trimmed
}

// isDefault reports whether v is the default of a Protobuf field that was not sent.
func (f *fields) isDefault(v jsonvalue.Value) bool {
	return f.marksDefaults && v.Note == jsonvalue.Escaped
}

// trim returns at most maxText bytes of text, with one space for each run of spaces and control
// characters, and none at the ends.
func trim(text string) string {
	var b strings.Builder
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return unicode.IsControl(r) || unicode.IsSpace(r) }) {
		if b.Len() > model.MaxText {
			break
		}
		b.WriteString(word[:min(len(word), model.MaxText+utf8.UTFMax)])
		b.WriteByte(' ')
	}
	return strings.TrimSpace(strings.ToValidUTF8(b.String()[:min(b.Len(), model.MaxText)], ""))
}
