package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// Query says which figures a report has.
type Query struct {
	Period Period
	By     Field // "" for only the total
	Where  []Filter
	// Failed has the statuses that are failed attempts.
	Failed []string
	// Settings are those of the table.
	Settings *counting.Settings
}

// Filter selects the deliveries with one value of a field. The value "" selects those without a value.
type Filter struct {
	Field Field
	Value string
}

// Field is the fixed name of a dimension, attr.NAME, or [Day].
type Field string

// Day is the day of the closing, in the zone of the period.
const Day Field = "day"

const attributePrefix = "attr."

// ParseField returns the dimension or the attribute with a name. The name of a dimension is a fixed one, and no label.
func ParseField(name string, labels model.DimensionLabels) (Field, error) {
	if attribute, ok := Field(name).Attribute(); ok {
		if !attr.ValidName(attribute) {
			return "", fmt.Errorf("%q is no attribute: want a name of %s", name, attr.NameRule)
		}
		return Field(name), nil
	}
	if dimension, ok := model.ParseDimension(name); ok && dimension != model.OrderID {
		return Field(name), nil
	}
	var dimensions []string
	for d := model.OrderID + 1; d < model.NumDimensions; d++ {
		dimensions = append(dimensions, labels.Describe(d.String()))
	}
	return "", fmt.Errorf("%q is no dimension: want %s, or an attribute such as attr.courier", name, strings.Join(dimensions, ", "))
}

// Attribute returns the name of the attribute, if the field is one.
func (f Field) Attribute() (name string, ok bool) {
	return strings.CutPrefix(string(f), attributePrefix)
}

// valueOf returns the value of a field in a summary, or "".
func (q *Query) valueOf(f Field, s *codecs.Summary) string {
	if name, ok := f.Attribute(); ok {
		return s.Attributes[name]
	}
	switch string(f) {
	case string(Day):
		return s.ClosedAt.In(q.Period.zone()).Format(time.DateOnly)
	case model.Region.String():
		return s.Region
	case model.Service.String():
		return s.Service
	case model.StoreID.String():
		return s.StoreID
	}
	return ""
}

// selects reports whether a summary describes a closing of the period that passes all filters.
func (q *Query) selects(s *codecs.Summary) bool {
	rejects := func(f Filter) bool { return q.valueOf(f.Field, s) != f.Value }
	return s.Outcome != model.ReopenedName && q.Period.contains(s.ClosedAt) && !slices.ContainsFunc(q.Where, rejects)
}

// Attributes returns the names of the attributes that the query uses.
func (q *Query) Attributes() (names []string) {
	fields := []Field{q.By}
	for _, filter := range q.Where {
		fields = append(fields, filter.Field)
	}
	for _, f := range fields {
		if name, ok := f.Attribute(); ok {
			names = append(names, name)
		}
	}
	return names
}

// FailedAttempts returns the statuses of a lifecycle that are failed attempts. A profile can mark only the outcomes that
// a second attempt may follow, so the names decide for live statuses and for final ones.
func FailedAttempts(l *model.Lifecycle) []string {
	names := []string{}
	for _, s := range l.Defined() {
		if s.FailedAttempt || (!s.Terminal || s.Final) && model.IsFailedAttemptName(s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}
