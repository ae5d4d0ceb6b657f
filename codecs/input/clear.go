package input

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// This file finds the attributes that an event clears.

// memberClear lists the attributes that a native event clears. A null or an empty attribute cannot say that, because
// existing events use both for "unchanged". Sources write the names in one string, which keeps the fast path.
const memberClear = "deliverystat_clear"

// clear marks an attribute as cleared, unless the event has a value for it.
func (f *fields) clear(name string) {
	if to := f.attributeFields.field(name); to != nil && f.isUnset(*to) {
		*to = jsonvalue.Value{Note: jsonvalue.SentNull}
	}
}

// clearListed clears the attributes of [memberClear], which is a string with commas or an array of strings.
func (f *fields) clearListed() {
	switch list := f.attributeFields.cleared; {
	case f.isUnset(list):
	case list.Kind == gjson.String:
		for name := range strings.SplitSeq(list.Text, ",") {
			f.clear(strings.TrimSpace(name))
		}
	case list.Kind == gjson.JSON && !list.IsObject():
		for _, name := range gjson.Parse(list.Text).ForEach {
			f.clear(name.Str)
		}
	default:
		f.attributeFields.dropped = true
	}
}

// appendCleared appends [memberClear] and a comma. values must clear an attribute.
func appendCleared(b []byte, values model.Attributes) []byte {
	separator := `"` + memberClear + `":"`
	for v := range attr.Stored(values) {
		if v.Text == "" {
			b, separator = append(append(b, separator...), v.Name...), ","
		}
	}
	return append(b, `",`...)
}

// sendsNull reports whether an event says that an attribute, for which it has no value, is null.
func (s *scope) sendsNull(rule *mappingRule) bool {
	c := s.f.change
	if c != nil && c.Row == "" { // a null in place of the whole row says nothing about its columns
		return false
	}
	if !s.hasNull(rule) {
		return false
	}
	if c == nil || !c.MayFillNulls() {
		return true
	}
	previous := scope{d: s.d, f: s.versionAlone(c.Before), r: &Record{}}
	return !previous.hasNull(rule)
}

// hasNull reports whether a part of rule is null, or one of its alternative paths. An alternative whose value was left
// out by the change stream may still have a value.
func (s *scope) hasNull(rule *mappingRule) bool {
	isNull := func(p jsonpath.Path) bool { return s.reach(p).Note == jsonvalue.SentNull || s.isDropped(p) }
	if rule.parts != nil {
		return slices.ContainsFunc(rule.parts, isNull)
	}
	found := false
	for _, p := range rule.paths {
		if isUnavailable(s.reach(p)) {
			return false
		}
		found = found || isNull(p)
	}
	return found
}

// reach is [jsonpath.Path.Reach] in the innermost object that has the first member of p. A key, a header and a topic
// have no nulls.
func (s *scope) reach(p jsonpath.Path) jsonvalue.Value {
	kind := plainLayer
	switch p.Root() {
	case "":
	case jsonpath.Value:
		p, kind = p[1:], wholeValue
	case jsonpath.CloudEvent:
		p, kind = p[1:], cloudLayer
	default:
		return jsonvalue.Value{}
	}
	if s.f.projector != nil && kind != cloudLayer {
		return s.f.projector.reach(p)
	}
	for _, l := range slices.Backward(s.f.layers) {
		if l.kind != kind {
			continue
		}
		if v := l.reach(s.f.index, p); v != (jsonvalue.Value{}) {
			return v
		}
	}
	return jsonvalue.Value{}
}

func (l layer) reach(x *jsonvalue.Index, p jsonpath.Path) jsonvalue.Value {
	if l.found == nil {
		return p.Reach(x, gjson.Parse(l.raw))
	}
	key := "\x00" + p.String() // no path has that byte
	v, ok := l.found[key]
	if !ok {
		v = p.Reach(x, gjson.Parse(l.raw))
		l.found[key] = v
	}
	return v
}
