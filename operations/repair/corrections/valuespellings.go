package corrections

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"deliverystat/model"
)

// PlainValue returns what the spellings of a dimension's value have in common. A file loses the blanks that pad a
// CHAR(n) column, and some programs save an accented letter as two characters.
func PlainValue(value string) string { return norm.NFC.String(strings.TrimSpace(value)) }

// IsPadded reports whether a value has surrounding blanks, as that of a CHAR(n) column has.
func IsPadded(value string) bool { return len(strings.TrimSpace(value)) < len(value) }

// ValueSpellings knows how the table spells the values of dimensions. Another spelling would split the group.
type ValueSpellings map[plainDimension]string

// plainDimension is a result of PlainValue.
type plainDimension struct {
	dimension model.Dimension
	plain     string
}

// Add notes the values of a row of the table, which may be nil.
func (s ValueSpellings) Add(row *model.Row) {
	if row == nil {
		return
	}
	for a := range model.NumDimensions {
		value := row.Dimensions[a].Value
		if value == "" || a == model.OrderID { // order IDs form no groups, and are too many to keep
			continue
		}
		known := s[plainDimension{a, PlainValue(value)}]
		fromEvent := row.Corrections == ""
		if known == "" || known != value && fromEvent {
			value = strings.Clone(value)
			s[plainDimension{a, PlainValue(value)}] = value
		}
	}
}

// Restore gives the dimensions of e the spelling that the same values have in the table.
func (s ValueSpellings) Restore(e *model.Event) {
	for a := range model.NumDimensions {
		if known := s[plainDimension{a, PlainValue(e.Dimensions[a])}]; known != "" && e.Dimensions[a] != "" {
			e.Dimensions[a] = known
		}
	}
}
