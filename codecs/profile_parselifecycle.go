package codecs

import (
	"regexp"
	"slices"

	"gopkg.in/yaml.v3"
)

// lifecycle reads the statuses and the aliases of a profile; either may be nil. What it
// does not say is that of base, which may be nil too. It returns nil if anything is wrong.
func (r *profileReader) lifecycle(base *Lifecycle, list, aliases, final *yaml.Node) *Lifecycle {
	before := len(r.faults)
	statuses, lines := builtinStatuses(), []int(nil)
	if base != nil {
		statuses = base.defined()
	}
	if list != nil {
		statuses, lines = r.statuses(list)
	}
	if base != nil {
		inheritAliases(statuses, base, aliases)
	}
	aliasLines := map[string]int{}
	if aliases != nil {
		for _, m := range r.members(aliases, "aliases") {
			r.alias(m, statuses)
			aliasLines[m.key] = m.line
		}
	}
	if list != nil && statuses == nil && len(r.faults) > before {
		return nil // it can not be read, which was said
	}
	if final != nil {
		r.final(final, statuses)
	}
	for _, f := range checkStatuses(statuses) {
		switch {
		case f.isAlias:
			r.fault(aliasLines[f.alias], "%s", f.text)
		case f.status >= 0:
			r.fault(lines[f.status], "%s", f.text)
		default:
			r.fault(list.Line, "%s", f.text)
		}
	}
	if len(r.faults) > before {
		return nil
	}
	return newLifecycle(statuses)
}

// final marks the statuses that n lists.
func (r *profileReader) final(n *yaml.Node, statuses []StatusInfo) {
	for _, name := range r.texts(n, "final") {
		i := slices.IndexFunc(statuses, func(s StatusInfo) bool { return s.Name == name })
		if i < 0 || !statuses[i].Terminal {
			r.fault(n.Line, "final lists %s, which is not a terminal status of the lifecycle", name)
			continue
		}
		statuses[i].Final = true
	}
}

// inheritAliases gives statuses the aliases that those of the same names have in base, but
// for names that the profile gives a meaning itself.
func inheritAliases(statuses []StatusInfo, base *Lifecycle, own *yaml.Node) {
	taken := func(name string) bool {
		if slices.ContainsFunc(statuses, func(s StatusInfo) bool { return s.Name == name }) {
			return true
		}
		if own = resolve(own); own == nil || own.Kind != yaml.MappingNode {
			return false
		}
		for i := 0; i < len(own.Content); i += 2 {
			if own.Content[i].Value == name {
				return true
			}
		}
		return false
	}
	for i := range statuses {
		statuses[i].Aliases = nil
		if status, ok := base.Lookup(statuses[i].Name); ok {
			statuses[i].Aliases = slices.DeleteFunc(slices.Clone(base.Info(status).Aliases), taken)
		}
	}
}

// alias adds a name that is sent to the status that it means.
func (r *profileReader) alias(m keyed, statuses []StatusInfo) {
	name, ok := r.text(m.value, "alias "+m.key)
	if !ok {
		return
	}
	i := slices.IndexFunc(statuses, func(s StatusInfo) bool { return s.Name == name })
	switch {
	case name == UnknownName:
		r.fault(m.line, "alias %s maps to UNKNOWN, which is already the default for unlisted names", m.key)
	case name == AbandonedName:
		r.fault(m.line, "alias %s maps to ABANDONED, which producers cannot send", m.key)
	case i >= 0:
		statuses[i].Aliases = append(statuses[i].Aliases, m.key)
	default:
		r.fault(m.line, "alias %s maps to %s, which is not a status of the lifecycle", m.key, name)
	}
}

// statuses returns the statuses of a list and their lines.
func (r *profileReader) statuses(list *yaml.Node) (statuses []StatusInfo, lines []int) {
	if list.Kind != yaml.SequenceNode {
		r.fault(list.Line, "lifecycle is %s, not a list of statuses in rank order", kindOf(list))
		return nil, nil
	}
	for _, n := range list.Content {
		if n = resolve(n); n.Kind != yaml.MappingNode {
			r.fault(n.Line, "a status is %s, not a mapping such as {name: CREATED}", kindOf(n))
			continue
		}
		var s StatusInfo
		named := false
		for _, m := range r.members(n, "a status") {
			switch m.key {
			case "name":
				s.Name, named = r.text(m.value, "name of a status")
			case "terminal":
				s.Terminal = r.truth(m.value, "terminal")
			case "final":
				s.Final = r.truth(m.value, "final")
			case "labels":
				s.Labels = r.labels(m.value)
			case "aliases":
				r.fault(m.line, "aliases belong at the top level of the profile, as \"name in the event: STATUS\"")
			default:
				r.fault(m.line, "unknown key %q; a status has name, terminal, final and labels", m.key)
			}
		}
		if !named {
			r.fault(n.Line, "a status has no name")
			continue
		}
		statuses, lines = append(statuses, s), append(lines, n.Line)
	}
	return statuses, lines
}

var language = regexp.MustCompile(`^[a-z]{2,3}$`)

func (r *profileReader) labels(n *yaml.Node) map[string]string {
	labels := map[string]string{}
	for _, m := range r.members(n, "labels") {
		if !language.MatchString(m.key) {
			r.fault(m.line, "%q is not a language code such as ko or en", m.key)
		}
		label, ok := r.text(m.value, "label "+m.key)
		if ok && (len(label) > maxText || !printable(label)) {
			r.fault(m.line, "label %s is not 1 to %d bytes without control characters", m.key, maxText)
		}
		labels[m.key] = label
	}
	return labels
}

func (r *profileReader) truth(n *yaml.Node, what string) bool {
	var v bool
	if n.Tag != "!!bool" || n.Decode(&v) != nil {
		r.fault(n.Line, "%s is not true or false", what)
	}
	return v
}
