package input

import (
	"fmt"
	"slices"
	"strings"
)

// The methods of this file tell the commands what a profile leaves out.

// WithoutStatusFilters returns a decoder like d that lacks the entries of only and except for the path of the status.
// A record that d ignores, and that this decoder reads as an event, is ignored because of its status. filters names
// those entries, as in "except: {state: [at_hub]}". The decoder is nil if no entry can ignore a status.
func (d *Decoder) WithoutStatusFilters() (unfiltered *Decoder, filters string) {
	if d.mapping == nil {
		return nil, ""
	}
	m := *d.mapping
	m.filters = nil
	var entries []string
	for _, filter := range d.mapping.filters {
		if filter.statuses == nil || len(filter.values) == 0 {
			m.filters = append(m.filters, filter)
		} else {
			entries = append(entries, filter.entry())
		}
	}
	if entries == nil {
		return nil, ""
	}
	other := *d
	other.mapping, other.usage = &m, nil
	return &other, strings.Join(entries, " and ")
}

// entry returns the filter in the form that it has in a profile.
func (filter *mappingFilter) entry() string {
	key, values := "only", slices.Clone(filter.values)
	if filter.except {
		key = "except"
	}
	if filter.null {
		values = append(values, "null")
	}
	return fmt.Sprintf("%s: {%s: [%s]}", key, filter.path, strings.Join(values, ", "))
}

// Reads reports whether the events of p can have a field such as region, by a path or under the native name.
func (p *Profile) Reads(field string) bool { return !p.mapping.hasPaths() || p.mapping.has(field) }
