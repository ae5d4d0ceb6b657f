package corrections

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"deliverystat/model"
)

// PlainValue returns what the spellings of an attribute's value have in common. A file loses the blanks that pad a
// CHAR(n) column, and some programs save an accented letter as two characters.
func PlainValue(value string) string { return norm.NFC.String(strings.TrimSpace(value)) }

// IsPadded reports whether a value has surrounding blanks, as that of a CHAR(n) column has.
func IsPadded(value string) bool { return len(strings.TrimSpace(value)) < len(value) }

// ValueSpellings knows how the table spells the values of attributes. Another spelling would split the group.
type ValueSpellings map[attributeValue]string

// attributeValue is a result of PlainValue.
type attributeValue struct {
	attribute model.Attribute
	plain     string
}

// Add notes the values of a row of the table, which may be nil.
func (s ValueSpellings) Add(row *model.Row) {
	if row == nil {
		return
	}
	for a := range model.NumAttributes {
		value := row.Attributes[a].Value
		if value == "" || a == model.OrderID { // order IDs form no groups, and are too many to keep
			continue
		}
		known := s[attributeValue{a, PlainValue(value)}]
		fromEvent := row.Corrections == ""
		if known == "" || known != value && fromEvent {
			value = strings.Clone(value)
			s[attributeValue{a, PlainValue(value)}] = value
		}
	}
}

// Restore gives the attributes of e the spelling that the same values have in the table.
func (s ValueSpellings) Restore(e *model.Event) {
	for a := range model.NumAttributes {
		if known := s[attributeValue{a, PlainValue(e.Attributes[a])}]; known != "" && e.Attributes[a] != "" {
			e.Attributes[a] = known
		}
	}
}
