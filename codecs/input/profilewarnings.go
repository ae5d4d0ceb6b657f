package input

import (
	"fmt"
	"slices"
	"strings"

	"deliverystat/model"
)

// Warnings returns a sentence for each setting of p that can have no effect, or that reads one event of a list for
// all of them. They are not errors, because a deployment with such a profile may count correctly and has to start.
func (p *Profile) Warnings() []string {
	warnings := slices.Collect(strings.FieldsFuncSeq(p.warnings, func(r rune) bool { return r == '\n' }))
	m := p.mapping
	if m == nil {
		return warnings
	}
	if m.unixTimes == "local" && !m.knowsZone() {
		warnings = append(warnings, "unix_times: local has no effect without zone")
	}
	if rule := m.rule("occurred_at"); rule != nil && len(rule.paths) == 0 && !m.readsCommit() &&
		!m.has(fieldPromisedBy) && !m.has(fieldStartsAt) && m.closings == nil && (m.zone != "" || m.dates != "" || m.unixTimes != "") {
		warnings = append(warnings, "zone, dates and unix_times have no effect on occurred_at: $record")
	}
	for i := range m.filters {
		if filter := &m.filters[i]; m.followsDeletes() && filter.excludesDeletes() {
			warnings = append(warnings, fmt.Sprintf("deleted has no effect, because the filter on %s excludes deletes", filter.path))
		}
	}
	return append(warnings, p.batchWarnings()...)
}

// SourceWarnings returns the warnings of p as the profile of a source of a deployment, which has
// a lifecycle of its own.
func (p *Profile) SourceWarnings(deployment *model.Lifecycle) []string {
	warnings := p.Warnings()
	for _, s := range p.lifecycle.Defined() {
		if counted, ok := deployment.Parse(s.Name); s.Final && (!ok || !deployment.Final(counted)) {
			warnings = append(warnings, fmt.Sprintf("final has no effect on %s in the profile of a source: set it in --profile", s.Name))
		}
		if counted, ok := deployment.Parse(s.Name); s.Protection > 0 && (!ok || deployment.Protection(counted) == 0 && !deployment.Final(counted)) {
			warnings = append(warnings, fmt.Sprintf("protect has no effect on %s in the profile of a source: set it in --profile", s.Name))
		}
		for _, alias := range s.Aliases {
			own, ok := deployment.Parse(s.Name)
			if counted, known := deployment.Parse(alias); ok && known && counted != own {
				warnings = append(warnings, fmt.Sprintf("alias %s has no effect, because --profile counts that name as %s", alias, deployment.Name(counted)))
			}
		}
	}
	if p.mapping != nil && p.mapping.deleted != "" {
		if _, ok := model.NewSpellings(deployment)[model.Spelling(p.mapping.deleted)]; !ok {
			warnings = append(warnings, "deleted rows count as UNKNOWN, because --profile has no status "+p.mapping.deleted)
		}
	}
	return warnings
}

// excludesDeletes reports whether filter is on the operation of a change event, and ignores deletes.
func (filter *mappingFilter) excludesDeletes() bool {
	lists := func(operations ...string) bool {
		return slices.ContainsFunc(filter.values, func(v string) bool { return slices.Contains(operations, strings.ToLower(v)) })
	}
	switch {
	case !slices.Contains([]string{"op", "type", "metadata.operation", "op_type", "operationType", "event.op"}, strings.TrimPrefix(filter.path.String(), "$value.")):
		return false
	case filter.except:
		return lists("d", "delete")
	default:
		return lists("c", "i", "u", "insert", "update") && !lists("d", "delete")
	}
}
