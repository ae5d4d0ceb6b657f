package proposal

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
)

// value is the value of a field in one record.
type value struct {
	field *field
	text  string // the content of a string, otherwise the raw JSON
	kind  gjson.Type

	origin *field // the field that had the value before [Sample.widen], or nil
}

// field is a path in the events, with statistics of its values.
type field struct {
	index  int // the order of discovery, by which the values of a row are sorted
	path   string
	also   []string // other paths whose values were merged into this field
	name   string   // the last name in the path, in the form of [words]: "_order_id_"
	parent string   // the name before the last, in the same form
	inList bool
	lists  []*list // that enclose the field; nil stands for a list without statistics
	outer  bool    // the field is in the envelope, the key, a header or the topic, and not in the event
	around bool    // the field is beside the list of a batch, so all events of the record share its value

	previous bool // the field is in an object such as before or old_image, which holds a row's former values

	fallback *field // a coarser status that fills in where this field is absent; see roles.fallBack

	n       int            // rows that have the field
	values  map[string]int // frequencies, of up to maxValues values
	order   []string       // the values in order of first appearance
	numbers int            // values that are numbers
	texts   int
}

// words returns the names of f and of its parent as one name.
func (f *field) words() string { return f.parent + f.name[1:] }

// onlyTextsAndNumbers reports whether at most a few values of f are of another kind, such as a boolean.
func (f *field) onlyTextsAndNumbers() bool { return isFew(f.n-f.texts-f.numbers, f.n) }

// isAmongSeveral reports whether f is in a list that has had more than one element.
func (f *field) isAmongSeveral() bool {
	return slices.ContainsFunc(f.lists, func(l *list) bool { return l == nil || l.several })
}

// filled returns the number of rows in which f is not empty.
func (f *field) filled() int { return f.n - f.values[""] }

// isOneOf reports whether f is among the fields. The list may contain nil.
func (f *field) isOneOf(fields ...*field) bool { return slices.Contains(fields, f) }

// score returns how strongly the name of f suggests the role that the hints describe. A generic name such as id says
// little, so the parent's name is tried with it: customer.id is scored as customer_id. The state of an address is
// a province, and no status.
func (f *field) score(hints []hint) float64 {
	if vocabulary().province.MatchString(f.words()) {
		return best(hints, "_province_")
	}
	plain := best(hints, f.name)
	qualified := best(hints, strings.TrimSuffix(f.parent, "_")+f.name)
	if vocabulary().generic.MatchString(f.name) && (qualified < 0 || qualified > plain) {
		return qualified
	}
	return plain
}

func (f *field) add(v *value) {
	f.n++
	switch v.kind {
	case gjson.Number:
		f.numbers++
	case gjson.String:
		f.texts++
	default:
	}
	text := v.text[:min(len(v.text), maxValue)]
	if _, known := f.values[text]; !known {
		if len(f.values) == maxValues {
			return
		}
		text = strings.Clone(text)
		f.order = append(f.order, text)
	}
	f.values[text]++
}

// row is one event of the sample.
type row struct {
	values []value        // in the order of the fields
	sent   int64          // the commit time, or else the record timestamp; 0 if there is none
	op     changeevent.Op // Invalid if the event is not a change event, or comes from an outbox table
	sparse bool           // a change that has only some columns
	blind  bool           // an update that has the whole row, but not the previous one

	topic     string
	key       string // of the record
	before    string // the row before an update, if the connector may make up unchanged columns
	published int64  // if sent is a commit time: the record timestamp, or else the connector's time
	afterGap  bool   // an earlier record was left out, because the sample was full
}

// count sorts the values of r, and adds them to the statistics of their fields. If a JSON object repeats a member, the
// last value counts, as in the decoder.
func (r *row) count() {
	slices.Reverse(r.values)
	slices.SortStableFunc(r.values, func(a, b value) int { return byField(a, b.field) })
	r.values = slices.CompactFunc(r.values, func(a, b value) bool { return a.field == b.field })
	for i := range r.values {
		r.values[i].field.add(&r.values[i])
	}
}

func (r *row) at(f *field) (*value, bool) {
	i, ok := slices.BinarySearchFunc(r.values, f, byField)
	if !ok {
		return nil, false
	}
	return &r.values[i], true
}

func byField(v value, f *field) int { return v.field.index - f.index }

// text returns the value of f, "" if there is none.
func (r *row) text(f *field) string {
	if v, ok := r.at(f); ok {
		return v.text
	}
	return ""
}

// firstText returns the value of the first of the fields that has one, or "".
func (r *row) firstText(fields []*field) string {
	for _, f := range fields {
		if r.text(f) != "" {
			return r.text(f)
		}
	}
	return ""
}

// json returns the value of f as JSON. It returns null if f is nil, or if the row lacks f.
func (r *row) json(f *field) []byte {
	if f != nil {
		if v, ok := r.at(f); ok && v.kind == gjson.String {
			return quoted(v.text)
		} else if ok {
			return []byte(v.text)
		}
	}
	return []byte("null")
}
