package input

import (
	"cmp"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v3"

	"deliverystat/model"
)

// lifecycle parses the statuses and aliases of a profile, with defaults from base, which may be nil.
// It returns nil after an error.
func (r *profileReader) lifecycle(base *model.Lifecycle, sections map[string]*yaml.Node) *model.Lifecycle {
	list, aliases, final := sections["lifecycle"], sections["aliases"], sections["final"]
	before := len(r.problems)
	statuses, lines := model.BuiltinStatuses(), []int(nil)
	if base != nil {
		statuses = base.Defined()
	}
	var own []yamlMember
	if aliases != nil {
		own = r.members(aliases, "aliases")
	}
	statuses = r.withoutAliased(statuses, own)
	if list != nil {
		statuses, lines = r.statuses(list)
	}
	statuses = r.withAliasTargets(statuses, own)
	if base != nil {
		inheritAliases(statuses, base, own)
	} else if r.deployment != nil && list == nil { // the deployment may have a status with the name of a built-in alias
		withoutAliasesThatAreStatuses(statuses)
	}
	aliasLines := map[string]int{}
	for _, m := range own {
		r.alias(m, statuses)
		aliasLines[m.key] = m.line
	}
	if list != nil && statuses == nil && len(r.problems) > before {
		return nil // the error is already recorded
	}
	for _, i := range r.terminalStatuses(final, "final", statuses) {
		statuses[i].Final = true
	}
	r.successful(sections["successful"], statuses, list == nil)
	r.returns(sections["returns"], statuses)
	r.failedAttempts(sections["failed_attempts"], statuses)
	r.protections(sections["protect"], statuses)
	for _, f := range model.CheckStatuses(statuses) {
		switch {
		case f.IsAlias:
			r.errorf(aliasLines[f.Alias], "%s", f.Text)
		case f.Status >= 0 && f.Status < len(lines):
			r.errorf(lines[f.Status], "%s", f.Text)
		default:
			r.errorf(cmp.Or(list, aliases).Line, "%s", f.Text)
		}
	}
	if len(r.problems) > before {
		return nil
	}
	return model.LifecycleOf(model.WithDefaultSuccess(statuses, r.unsuccessful))
}

// terminalStatuses returns the indexes of the statuses that the setting n lists. n may be nil.
func (r *profileReader) terminalStatuses(n *yaml.Node, setting string, statuses []model.StatusInfo) (indexes []int) {
	if n == nil {
		return nil
	}
	for _, name := range r.texts(n, setting) {
		i := slices.IndexFunc(statuses, func(s model.StatusInfo) bool { return s.Name == name })
		if i < 0 || !statuses[i].Terminal {
			r.errorf(n.Line, "%s lists %s, which is not a terminal status of the lifecycle", setting, name)
			continue
		}
		indexes = append(indexes, i)
	}
	return indexes
}

// inheritAliases copies the aliases of statuses from base, except names that the profile defines.
func inheritAliases(statuses []model.StatusInfo, base *model.Lifecycle, own []yamlMember) {
	redefined := func(name string) bool {
		return slices.ContainsFunc(statuses, func(s model.StatusInfo) bool { return s.Name == name }) ||
			slices.ContainsFunc(own, func(m yamlMember) bool { return m.key == name })
	}
	for i := range statuses {
		statuses[i].Aliases = nil
		if status, ok := base.Lookup(statuses[i].Name); ok {
			statuses[i].Aliases = slices.DeleteFunc(slices.Clone(base.Info(status).Aliases), redefined)
		}
	}
}

// alias adds one alias to its status.
func (r *profileReader) alias(m yamlMember, statuses []model.StatusInfo) {
	name, ok := r.text(m.value, "alias "+m.key)
	if !ok {
		return
	}
	i := slices.IndexFunc(statuses, func(s model.StatusInfo) bool { return s.Name == name })
	switch {
	case name == model.UnknownName:
		r.errorf(m.line, "alias %s maps to UNKNOWN, which is already the default for unlisted names", m.key)
	case name == model.AbandonedName:
		r.errorf(m.line, "alias %s maps to ABANDONED, which producers cannot send", m.key)
	case i >= 0:
		statuses[i].Aliases = append(statuses[i].Aliases, m.key)
	default:
		r.errorf(m.line, "alias %s maps to %s, which is not a status of the lifecycle", m.key, name)
	}
}

// statuses returns the statuses of a list and their lines.
func (r *profileReader) statuses(list *yaml.Node) (statuses []model.StatusInfo, lines []int) {
	if list.Kind != yaml.SequenceNode {
		r.errorf(list.Line, "lifecycle is %s, not a list of statuses in rank order", kindOf(list))
		return nil, nil
	}
	for _, n := range list.Content {
		if n = resolve(n); n.Kind != yaml.MappingNode {
			r.errorf(n.Line, "a status is %s, not a mapping such as {name: CREATED}", kindOf(n))
			continue
		}
		var s model.StatusInfo
		named, judged := false, false
		for _, m := range r.members(n, "a status") {
			switch m.key {
			case "name":
				s.Name, named = r.text(m.value, "name of a status")
			case "terminal":
				s.Terminal = r.boolean(m.value, "terminal")
			case "final":
				s.Final = r.boolean(m.value, "final")
			case "successful":
				s.Successful, judged = r.boolean(m.value, "successful"), true
			case "labels":
				s.Labels = r.labels(m.value)
			case "aliases":
				r.errorf(m.line, "aliases belong at the top level of the profile, as \"name in the event: STATUS\"")
			default:
				r.errorf(m.line, "unknown key %q; a status has name, terminal, final, successful and labels", m.key)
			}
		}
		if !named {
			r.errorf(n.Line, "a status has no name")
			continue
		}
		if judged && !s.Successful {
			r.unsuccessful = append(r.unsuccessful, s.Name)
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
			r.errorf(m.line, "%q is not a language code such as ko or en", m.key)
		}
		label, ok := r.text(m.value, "label "+m.key)
		if ok && (len(label) > model.MaxText || !model.IsPrintable(label)) {
			r.errorf(m.line, "label %s is not 1 to %d bytes without control characters", m.key, model.MaxText)
		}
		labels[m.key] = label
	}
	return labels
}

func (r *profileReader) boolean(n *yaml.Node, what string) bool {
	var v bool
	if n.Tag != "!!bool" || n.Decode(&v) != nil {
		r.errorf(n.Line, "%s is not true or false", what)
	}
	return v
}
