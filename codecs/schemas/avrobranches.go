package schemas

import (
	"slices"

	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
)

// typeMember holds the full name of a record that is one of several in a union. The branch of such a union often is
// the kind of the event, which no field repeats. No valid Avro name begins with @.
const typeMember = "@type"

// branchNames holds the full names of the types that share a union with another record.
type branchNames map[string]bool

// collect adds the branches of all unions within s.
func (b branchNames) collect(s *avro.SchemaNode, namespace string) {
	if s == nil {
		return
	}
	for i := range s.Fields {
		b.collect(&s.Fields[i].Type, namespaceOf(s))
	}
	b.collect(s.Items, namespace)
	b.collect(s.Values, namespace)
	var names []string
	for i := range s.Branches {
		branch := &s.Branches[i]
		b.collect(branch, namespace)
		if branch.Type == "record" {
			names = append(names, fullName(branch.Name, branch.Namespace))
		} else if !slices.Contains(typeNames(), branch.Type) { // a reference, usually to a record
			names = append(names, fullName(branch.Type, namespace))
		}
	}
	if len(names) > 1 {
		for _, name := range names {
			b[name] = true
		}
	}
}

// typeOf returns the value of typeMember for a record as JSON, or "" if the record has no such member.
func (b branchNames) typeOf(record *avro.SchemaNode) text {
	if len(b) == 0 {
		return ""
	}
	name := fullName(record.Name, record.Namespace)
	isTaken := func(f avro.SchemaField) bool { return f.Name == typeMember } // invalid names are accepted
	if !b[name] || slices.ContainsFunc(record.Fields, isTaken) {
		return ""
	}
	return text(gjson.AppendJSONString(nil, name))
}
