package input

import (
	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model/attr"
)

// Attributes are read after a record has been accepted, and their rules are no part of the mapping. So they
// cannot change the outcome of a record.

// attributePrefix begins the members of a native event that are attributes. The members are flat, so that the event
// keeps the fast path.
const attributePrefix = "deliverystat_attr_"

// attributeFields holds the unvalidated attributes of an event. A slice would cost an allocation for each event.
type attributeFields struct {
	all     [attr.Max]attributeField // the first ones by name, in that order
	count   int
	dropped bool            // a name was invalid, or beyond the limit
	cleared jsonvalue.Value // see memberClear
}

// isEmpty reports whether the event has no member about attributes.
func (n *attributeFields) isEmpty() bool { return n.count == 0 && !n.dropped && n.cleared.Absent() }

type attributeField struct {
	name  string
	value jsonvalue.Value
}

// field returns the value of an attribute, which it adds if needed, or nil. The pointer is valid until the next call.
func (n *attributeFields) field(name string) *jsonvalue.Value {
	i := n.count
	for i > 0 && n.all[i-1].name >= name { // sources write the names in order
		i--
	}
	switch {
	case i < n.count && n.all[i].name == name:
		return &n.all[i].value
	case i == attr.Max || !attr.ValidName(name):
		n.dropped = true
		return nil
	case n.count == attr.Max:
		n.dropped = true
	default:
		n.count++
	}
	copy(n.all[i+1:n.count], n.all[i:])
	n.all[i] = attributeField{name: name}
	return &n.all[i].value
}

// set adds or replaces an attribute, unless v is absent.
func (n *attributeFields) set(name string, v jsonvalue.Value) {
	if v.Absent() {
		return
	}
	if to := n.field(name); to != nil {
		*to = v
	}
}

// override replaces the attributes of n by those that inner has.
func (n *attributeFields) override(inner *attributeFields) {
	n.dropped = n.dropped || inner.dropped
	if !inner.cleared.Absent() {
		n.cleared = inner.cleared
	}
	for _, field := range inner.all[:inner.count] {
		n.set(field.name, field.value)
	}
}

// checkAttributes gives an accepted event its attributes. Invalid values are trimmed or dropped.
// A terminal status clears nothing: many systems release the courier then, and the summary needs that courier.
func (d *Decoder) checkAttributes(r *Record, f *fields, out *Decoded) {
	mayClear := !d.lifecycle.Terminal(out.Event.Status)
	if d.attributes != nil {
		(&scope{d: d, f: f, r: r}).resolveAttributes(mayClear)
	}
	if mayClear && !f.attributeFields.cleared.Absent() {
		f.clearListed()
	}
	if f.attributeFields.dropped {
		out.Repairs |= attributeDropped
	}
	valid := make([]attr.Value, 0, attr.Max)
	for i := range f.attributeFields.count {
		field := &f.attributeFields.all[i]
		text := f.attributeText(field.value.AsText(), out)
		if text != "" || field.value.Note == jsonvalue.SentNull {
			valid = append(valid, attr.Value{Name: field.name, Text: text})
		}
	}
	out.Event.Attributes = attr.Of(valid...)
	d.usage.noteAttributes(out.Event.Attributes)
}

// attributeText returns the valid text of an attribute, or "".
func (f *fields) attributeText(v jsonvalue.Value, out *Decoded) string {
	if f.isUnset(v) {
		return ""
	}
	switch {
	case isClean(&v) || repairText(&v) == 0:
	case v.Text == "":
		out.Repairs |= attributeDropped
	default:
		out.Repairs |= attributeTrimmed
	}
	return v.Text
}

func (f *fields) isUnset(v jsonvalue.Value) bool {
	return v.Absent() || v.Kind == gjson.String && v.Text == "" || isUnavailable(v) || f.isDefault(v)
}

// resolveAttributes sets the attributes that the profile names, without the values that an update may have invented;
// see [scope.dropFilledColumns].
func (s *scope) resolveAttributes(mayClear bool) {
	var previous *scope
	if c := s.f.change; c != nil && c.Op == changeevent.Update && c.FillsUpdate() {
		previous = &scope{d: s.d, f: s.versionAlone(c.Before), r: &Record{}}
	}
	for i := range s.d.attributes {
		rule := &s.d.attributes[i]
		v := s.attributeValue(rule)
		if previous == nil || previous.attributeValue(rule).Text != v.Text {
			s.f.attributeFields.set(rule.field, v)
		}
		if rule.nullClears && mayClear && v.Absent() && s.sendsNull(rule) {
			s.f.clear(rule.field)
		}
	}
}

func (s *scope) attributeValue(rule *mappingRule) jsonvalue.Value {
	if rule.parts != nil {
		return s.join(rule)
	}
	for _, p := range rule.paths {
		switch v := s.find(p); {
		case s.f.isUnset(v):
		case s.f.seen&changes != 0:
			return s.f.column(v)
		default:
			return v
		}
	}
	return jsonvalue.Value{}
}
