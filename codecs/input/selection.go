package input

import (
	"cmp"
	"slices"
	"strings"

	"deliverystat/codecs/input/internal/jsonpath"
)

// A writer schema names all members of a value in advance, so those that cannot affect its outcome
// need not be converted to JSON. This file must know every member that the other input files read;
// FuzzSelection in package schemas compares the outcomes.

// Selection is the part of a JSON value that a decoder can read. nil is the whole value.
type Selection struct {
	role  role
	paths []jsonpath.Path // from this value; none is empty
}

// role says which members of an object are read apart from the paths of the profile.
type role uint8

const (
	inMember role = iota // none
	inValue              // native fields, and those of envelopes
	inRow                // native fields, and the columns of an outbox
)

// Selection returns the part of a record's value that [Decoder.DecodeSelected] needs.
func (d *Decoder) Selection() *Selection {
	if d.mapping != nil && (d.mapping.events != nil || d.mapping.hasMarks()) { // a mark tells a null member from a missing one
		return nil
	}
	return &Selection{role: inValue, paths: d.valuePaths()}
}

// valuePaths returns the paths of all rules and filters that start in the event or in the value, without a root.
func (d *Decoder) valuePaths() (found []jsonpath.Path) {
	m := cmp.Or(d.mapping, &mapping{})
	var paths []jsonpath.Path
	for _, r := range slices.Concat(m.rules, m.closings, d.attributes) {
		paths = slices.Concat(paths, r.paths, r.times, r.parts)
	}
	for i := range m.filters {
		paths = append(paths, m.filters[i].path)
	}
	for _, p := range paths {
		switch p.Root() {
		case "":
			found = append(found, p)
		case jsonpath.Value:
			found = append(found, p[1:])
		}
	}
	return found
}

// DecodeSelected is [Decoder.DecodeAll] for a value that has only the members of [Decoder.Selection].
// It returns false if the record stands for several events: they repeat the value, so it is needed whole.
// So is that of a delete, whose columns are compared with its key, and that of a rejected record,
// whose advice can depend on any member.
func (d *Decoder) DecodeSelected(r *Record, out *Decoded) bool {
	_, several := d.decode(r, out)
	deletes := out.Event.Correction.FromStream() || r.Trace != nil && r.Trace.Deletes
	mayDelete := r.Trace == nil && out.Outcome == IsIgnored // only a trace tells an ignored delete from other records
	return several == nil && !deletes && !mayDelete && out.Cause == "" && out.Outcome != IsRejected
}

// Members returns the selection of each member that is needed of an object with these names, or nil if the
// whole object is. mayHave reports whether a member can be an object that has the member inner.
func (s *Selection) Members(names []string, mayHave func(member, inner string) bool) map[string]*Selection {
	if s == nil || s.role == inValue && mayBeOtherEnvelope(names, mayHave) {
		return nil
	}
	change := s.role == inValue && slices.Contains(names, "op")
	members := map[string]*Selection{}
	for _, name := range names {
		paths, ends := s.below(name)
		switch {
		case ends,
			s.role != inMember && (plainName(name) != "" || strings.HasPrefix(name, "__") || strings.HasPrefix(name, "deliverystat_")),
			s.role == inRow && (name == "scale" || name == "value" || mayHave(name, "scale")), // see HasBinaryDecimals
			s.role == inValue && name == "updateDescription",                                  // also of a flattened change
			change && (name == "op" || name == "source" || name == "ts_ms"):
			members[name] = nil
		case change && (name == "before" || name == "after"):
			// A deleted or previous row is read as if it were the new one.
			members[name] = nil
			if inNewRow, ends := s.below("after"); !ends {
				members[name] = &Selection{role: inRow, paths: slices.Concat(paths, inNewRow, s.paths)}
			}
		case paths != nil:
			members[name] = &Selection{paths: paths}
		}
	}
	return members
}

// DependsOnOrder reports whether the order of the members can matter, because several may name the same field.
func (s *Selection) DependsOnOrder() bool { return s == nil || s.role != inMember }

// below returns the paths that continue in a member, and whether one ends there.
func (s *Selection) below(name string) (paths []jsonpath.Path, ends bool) {
	for _, p := range s.paths {
		if p[:1].Name() != name {
			continue
		}
		if len(p) == 1 {
			return nil, true
		}
		paths = append(paths, p[1:])
	}
	return paths, false
}

// mayBeOtherEnvelope reports whether an object may be a correction, a CloudEvent, a value with an embedded
// schema, or the change event of a tool other than Debezium.
func mayBeOtherEnvelope(names []string, mayHave func(member, inner string) bool) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		switch name {
		case "op", "__op", "__deleted": // of Debezium
			return false
		case "schema":
			return slices.Contains(names, "payload")
		case "ts_ms": // a heartbeat
			return !slices.ContainsFunc(names, func(other string) bool { return !strings.HasPrefix(other, "ts_") })
		case "metadata":
			return mayHave(name, "operation")
		}
		return marksEnvelope(name)
	})
}
