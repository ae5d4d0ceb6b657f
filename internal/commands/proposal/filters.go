package proposal

import (
	"fmt"
	"slices"
)

// filter is an entry of only or except.
type filter struct {
	*field
	except bool
	listed []string // "" stands for null
	why    string
	unsure bool
}

func (f *filter) drops(r *row) bool { return slices.Contains(f.listed, r.text(f.field)) == f.except }

// narrow removes the records that are not status changes, and returns the rest with its roles. They are found
// again after each filter, because other records distort the evidence.
func (s *Sample) narrow() (rest *Sample, r *roles, filters []filter) {
	rest, r = s, s.findRoles()
	for _, find := range []func(*Sample, *roles) *filter{(*Sample).otherTables, (*Sample).otherKinds, (*Sample).otherStatuses} {
		if r.status.field == nil || r.delivery.field == nil {
			break
		}
		f := find(rest, r)
		if f == nil || slices.ContainsFunc(filters, func(other filter) bool { return other.path == f.path && other.except == f.except }) {
			continue
		}
		fewer := rest.without(f.drops)
		if roles := fewer.findRoles(); roles.status.field != nil && roles.delivery.field != nil {
			rest, r, filters = fewer, roles, append(filters, *f)
		}
	}
	return rest, r, filters
}

// kinds returns the fields with few values whose names match hints.
func (s *Sample) kinds(r *roles, hints []hint) []*field {
	return slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool {
		return best(hints, f.name) == 0 || f == r.status.field || f.inList || f.texts < f.n || len(f.values) > fewValues ||
			len(f.values) > 1 && len(f.values) == len(r.status.values) && f.n == r.status.n && s.determines(f, r.status.field)
	})
}

// determines reports whether each value of a comes with one value of b.
func (s *Sample) determines(a, b *field) bool {
	seen := map[string]string{}
	return !slices.ContainsFunc(s.rows, func(r row) bool {
		was, ok := seen[r.text(a)]
		seen[r.text(a)] = r.text(b)
		return ok && was != r.text(b)
	})
}

// otherTables keeps the table that is named after deliveries. The shortest such name leaves out
// delivery_items.
func (s *Sample) otherTables(r *roles) *filter {
	for _, f := range s.kinds(r, vocabulary().table) {
		named := slices.DeleteFunc(slices.Clone(f.order), func(name string) bool { return !vocabulary().thing.MatchString(words(name)) })
		if len(f.values) > 1 && len(named) > 0 && (f.path != "$topic" || len(named) == 1) {
			table := slices.MinFunc(named, func(a, b string) int { return len(a) - len(b) })
			return &filter{field: f, listed: []string{table}, unsure: true, why: "Are the deliveries only in this table? The sample has " + examples(f) + "."}
		}
	}
	return nil
}

// otherKinds drops the kinds of records that never have a status and an ID, or are named like pings.
func (s *Sample) otherKinds(r *roles) *filter {
	for _, f := range s.kinds(r, vocabulary().kind) {
		events, withID := map[string]bool{}, map[string]bool{}
		for i := range s.rows {
			if row := &s.rows[i]; row.text(r.delivery.field) != "" {
				withID[row.text(f)] = true
				events[row.text(f)] = events[row.text(f)] || row.text(r.status.field) != ""
			}
		}
		found := &filter{field: f, except: true, why: "These kinds of records are no status changes."}
		var doubtful []string
		for _, kind := range f.order {
			if noise := isNoise(kind); noise || !events[kind] {
				found.listed = append(found.listed, kind)
				found.unsure = found.unsure || events[kind]
				if withID[kind] && !noise {
					doubtful = append(doubtful, kind)
				}
			}
		}
		if found.unsure {
			found.why = "Is it right to ignore these kinds of records, although some have a status?"
		}
		if len(doubtful) > 0 {
			found.unsure = true
			found.why = fmt.Sprintf("Do the records of the kinds %.60q change a status? They name a delivery, but are ignored. If so, set status: [%s, %s] and add aliases.",
				doubtful, scalar(r.status.path), scalar(f.path))
		}
		if len(found.listed) > 0 {
			return found
		}
	}
	return nil
}

func isNoise(name string) bool { return vocabulary().noise.MatchString(words(name)) }

// otherStatuses drops the records without a status, and the values that are not steps of a delivery: those
// named like pings, and unknown ones that recur within a delivery. It proposes except, not only, so that
// a status missing from the sample is not ignored silently.
func (s *Sample) otherStatuses(r *roles) *filter {
	found := &filter{field: r.status.field, except: true, unsure: true, why: "Is it right to ignore these records, as no steps of a delivery?"}
	for _, one := range s.statusesOf(r) {
		if isNoise(one.short) && (!one.known || one.stage.rank <= 10) || !one.known && one.visits >= 3*one.seen/2 && one.visits > one.seen+1 {
			found.listed = append(found.listed, one.sent)
		}
	}
	lacking := 0
	for i := range s.rows {
		if row := &s.rows[i]; len(row.values) > 0 && row.text(r.status.field) == "" {
			lacking++
		}
	}
	if lacking > 0 && 20*lacking > len(s.rows) { // fewer may be broken events, which should be rejected
		found.listed = append(found.listed, "")
	}
	if len(found.listed) == 0 {
		return nil
	}
	return found
}
