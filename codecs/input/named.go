package input

import (
	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model/named"
)

// Named attributes are read after a record has been accepted, and their rules are no part of the mapping. So they
// cannot change the outcome of a record.

// namedPrefix begins the members of a native event that are named attributes. The members are flat, so that the event
// keeps the fast path.
const namedPrefix = "deliverystat_attr_"

// namedFields holds the unvalidated named attributes of an event. A slice would cost an allocation for each event.
type namedFields struct {
	all     [named.Max]namedField // the first ones by name, in that order
	count   int
	dropped bool            // a name was invalid, or beyond the limit
	cleared jsonvalue.Value // see memberClear
}

// isEmpty reports whether the event has no member about named attributes.
func (n *namedFields) isEmpty() bool { return n.count == 0 && !n.dropped && n.cleared.Absent() }

type namedField struct {
	name  string
	value jsonvalue.Value
}

// field returns the value of an attribute, which it adds if needed, or nil. The pointer is valid until the next call.
func (n *namedFields) field(name string) *jsonvalue.Value {
	i := n.count
	for i > 0 && n.all[i-1].name >= name { // sources write the names in order
		i--
	}
	switch {
	case i < n.count && n.all[i].name == name:
		return &n.all[i].value
	case i == named.Max || !named.ValidName(name):
		n.dropped = true
		return nil
	case n.count == named.Max:
		n.dropped = true
	default:
		n.count++
	}
	copy(n.all[i+1:n.count], n.all[i:])
	n.all[i] = namedField{name: name}
	return &n.all[i].value
}

// set adds or replaces an attribute, unless v is absent.
func (n *namedFields) set(name string, v jsonvalue.Value) {
	if v.Absent() {
		return
	}
	if to := n.field(name); to != nil {
		*to = v
	}
}

// override replaces the attributes of n by those that inner has.
func (n *namedFields) override(inner *namedFields) {
	n.dropped = n.dropped || inner.dropped
	if !inner.cleared.Absent() {
		n.cleared = inner.cleared
	}
	for _, field := range inner.all[:inner.count] {
		n.set(field.name, field.value)
	}
}

// checkNamed gives an accepted event its named attributes. Invalid values are trimmed or dropped.
// A terminal status clears nothing: many systems release the courier then, and the summary needs that courier.
func (d *Decoder) checkNamed(r *Record, f *fields, out *Decoded) {
	mayClear := !d.lifecycle.Terminal(out.Event.Status)
	if d.attributes != nil {
		(&scope{d: d, f: f, r: r}).resolveNamed(mayClear)
	}
	if mayClear && !f.namedFields.cleared.Absent() {
		f.clearListed()
	}
	if f.namedFields.dropped {
		out.Repairs |= namedDropped
	}
	valid := make([]named.Value, 0, named.Max)
	for i := range f.namedFields.count {
		field := &f.namedFields.all[i]
		text := f.namedText(field.value.AsText(), out)
		if text != "" || field.value.Note == jsonvalue.SentNull {
			valid = append(valid, named.Value{Name: field.name, Text: text})
		}
	}
	out.Event.Named = named.Of(valid...)
	d.usage.noteNamed(out.Event.Named)
}

// namedText returns the valid text of a named attribute, or "".
func (f *fields) namedText(v jsonvalue.Value, out *Decoded) string {
	if f.isUnset(v) {
		return ""
	}
	switch {
	case isClean(&v) || repairText(&v) == 0:
	case v.Text == "":
		out.Repairs |= namedDropped
	default:
		out.Repairs |= namedTrimmed
	}
	return v.Text
}

func (f *fields) isUnset(v jsonvalue.Value) bool {
	return v.Absent() || v.Kind == gjson.String && v.Text == "" || isUnavailable(v) || f.isDefault(v)
}

// resolveNamed sets the attributes that the profile names, without the values that an update may have invented;
// see [scope.dropFilledColumns].
func (s *scope) resolveNamed(mayClear bool) {
	var previous *scope
	if c := s.f.change; c != nil && c.Op == changeevent.Update && c.FillsUpdate() {
		previous = &scope{d: s.d, f: s.versionAlone(c.Before), r: &Record{}}
	}
	for i := range s.d.attributes {
		rule := &s.d.attributes[i]
		v := s.namedValue(rule)
		if previous == nil || previous.namedValue(rule).Text != v.Text {
			s.f.namedFields.set(rule.field, v)
		}
		if rule.nullClears && mayClear && v.Absent() && s.sendsNull(rule) {
			s.f.clear(rule.field)
		}
	}
}

func (s *scope) namedValue(rule *mappingRule) jsonvalue.Value {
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
