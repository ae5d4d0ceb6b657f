package input

import (
	"fmt"
	"slices"

	"deliverystat/codecs/input/internal/jsonpath"
)

// batchWarnings returns a sentence for each path of p that leads into one element of the list of events, such as
// scans.0.due with "events: scans". An event lacks that path, so all events of a record find the same value around them.
func (p *Profile) batchWarnings() (warnings []string) {
	m := p.mapping
	check := func(setting string, paths ...jsonpath.Path) {
		for _, path := range paths {
			if own := withinElement(path, m.events); own != nil {
				warnings = append(warnings, fmt.Sprintf("the path %s of %s takes the value of one element of %s for all events of a record: "+
					"to read the value of each event, change the path to %s", path, setting, m.events, own))
			}
		}
	}
	for _, rule := range m.rules {
		check(rule.field, slices.Concat(rule.paths, rule.times, rule.parts)...)
	}
	for _, rule := range m.closings {
		check("closed_at", slices.Concat(rule.paths, rule.times)...)
	}
	for _, rule := range p.attributeRules() {
		check("attribute "+rule.field, slices.Concat(rule.paths, rule.parts)...)
	}
	for _, filter := range m.filters {
		check("a filter", filter.path)
	}
	for _, mark := range m.marks {
		check(settingRemoved, mark.path)
	}
	return slices.Compact(warnings) // several statuses may share a closing time
}

// withinElement returns the steps of path after an index of list, or nil if path does not lead into an element of list.
func withinElement(path, list jsonpath.Path) jsonpath.Path {
	if path.Root() == jsonpath.Value {
		path = path[1:]
	}
	n := len(list)
	if n == 0 || len(path) < n+2 {
		return nil
	}
	if !slices.Equal(path[:n], list) || !path[n].IsIndex {
		return nil
	}
	return path[n+1:]
}
