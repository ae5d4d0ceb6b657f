package corrections

import (
	"strings"

	"deliverystat/codecs"
)

// Paddings knows how the table spells the values of attributes. The events of a CHAR(n) column have blanks after the
// value, which a file loses. A correction without those blanks would split the group.
type Paddings map[attributeValue]string

// attributeValue is a value without the blanks around it.
type attributeValue struct {
	attribute codecs.Attribute
	trimmed   string
}

// Add notes the values of a row of the table, which may be nil.
func (p Paddings) Add(row *codecs.Row) {
	if row == nil {
		return
	}
	for a := range codecs.NumAttributes {
		value := row.Attributes[a].Value
		if value == "" || a == codecs.OrderID { // order IDs form no groups, and are too many to keep
			continue
		}
		known := p[attributeValue{a, strings.TrimSpace(value)}]
		fromEvent := row.Corrections == ""
		if known == "" || known != value && fromEvent {
			value = strings.Clone(value)
			p[attributeValue{a, strings.TrimSpace(value)}] = value
		}
	}
}

// Restore gives the attributes of e the blanks that the same values have in the table.
func (p Paddings) Restore(e *codecs.Event) {
	for a := range codecs.NumAttributes {
		if known := p[attributeValue{a, strings.TrimSpace(e.Attributes[a])}]; known != "" && e.Attributes[a] != "" {
			e.Attributes[a] = known
		}
	}
}
