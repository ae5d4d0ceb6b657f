package proposal

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
)

// candidate is a field that may have a role.
type candidate struct {
	*field
	score float64
}

// choice is the field chosen for a role, and its plausible alternatives.
type choice struct {
	*field // nil if there is none
	others []*field
	same   []*field // they had the same values in each event
	unsure bool     // no field was good enough, and this is the best
}

// scoreMargin is how far below the best score an alternative is still mentioned.
const scoreMargin = 0.6

// pick chooses the best candidate above minScore.
func (s *Sample) pick(all []candidate, minScore float64) choice {
	all = slices.DeleteFunc(all, func(c candidate) bool { return c.score < minScore })
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	if len(all) == 0 {
		return choice{}
	}
	chosen := choice{field: all[0].field}
	for _, c := range all[1:] {
		switch {
		case s.equal(chosen.field, c.field):
			chosen.same = append(chosen.same, c.field)
		case c.score >= all[0].score-scoreMargin && len(chosen.others) < 3:
			chosen.others = append(chosen.others, c.field)
		}
	}
	return chosen
}

// guess is pick, but falls back on the best candidates below minScore.
func (s *Sample) guess(all []candidate, minScore float64) choice {
	if c := s.pick(slices.Clone(all), minScore); c.field != nil || len(s.rows) < 2 {
		return c
	}
	c := s.pick(all, math.Inf(-1))
	c.unsure = true
	return c
}

// equal reports whether two fields had the same values wherever both were.
func (s *Sample) equal(a, b *field) bool {
	both := 0
	for i := range s.rows {
		va, ok := s.rows[i].at(a)
		vb, alsoOK := s.rows[i].at(b)
		if ok && alsoOK {
			if both++; va.text != vb.text {
				return false
			}
		}
	}
	return both > 0
}

// share returns the fraction of the events that have f.
func (s *Sample) share(f *field) float64 { return float64(f.n) / float64(max(1, s.events())) }

// events estimates the number of events as the count of the most frequent field.
func (s *Sample) events() int {
	n := 0
	for _, f := range s.fields {
		n = max(n, f.n)
	}
	return n
}

// roles are the fields of a profile that were found.
type roles struct {
	delivery, status, time choice
	event, sequence        choice
	order, store, region   choice
	service                choice
	times                  timeFormat
	idPart, statusPart     *field           // joined to the ID and to the status, if any
	sent                   *field           // the status with its part
	steps                  []*field         // all times of a row, where each delivery has one row with several
	groups                 map[string][]int // rows of a delivery, by its ID; in the order of their times
}

// findRoles scores all fields, and chooses one for each role.
func (s *Sample) findRoles() *roles {
	n, r := vocabulary(), &roles{}
	stages := vocabulary().stages
	r.status = s.guess(s.statuses(n, stages, nil), 0.9)
	if r.status.field == nil {
		return r
	}
	r.delivery = s.guess(s.deliveries(n, r.status.field), 0.4)
	if r.delivery.field == nil {
		return r
	}
	// Choose the status again, now that the groups show which fields change within a delivery.
	r.group(s, r.delivery.field)
	if r.status = s.guess(s.statuses(n, stages, r), 0.9); r.status.field == nil {
		return r
	}
	r.status.unsure = r.status.unsure || best(n.status, r.status.name) < 1 && !slices.ContainsFunc(r.status.order, func(v string) bool { return isStage(stages, v) })
	r.delivery.unsure = r.delivery.unsure || r.status.unsure && best(n.delivery, r.delivery.name) == 0 // its score depends on the status
	used := []*field{r.delivery.field, r.status.field}
	r.time, r.times = s.findTime(n, r)
	if r.time.field != nil {
		used = append(used, r.time.field)
	}
	r.sortByTime(s)
	r.joinID(s)
	r.joinStatus(s)
	r.findSteps(s, n)
	r.event = s.pick(s.eventIDs(n, used), 1.0)
	if r.event.field != nil {
		used = append(used, r.event.field)
	}
	r.sequence = s.pick(s.sequences(n, r, used), 0.8)
	for _, a := range []struct {
		to    *choice
		hints []hint
	}{{&r.order, n.order}, {&r.store, n.store}, {&r.region, n.region}, {&r.service, n.service}} {
		*a.to = s.pick(s.attributes(a.hints, used), 0.9)
		if a.to.field != nil {
			used = append(used, a.to.field)
		}
	}
	return r
}

// group groups the rows by delivery ID.
func (r *roles) group(s *Sample, by *field) {
	r.groups = map[string][]int{}
	for i := range s.rows {
		if id := s.rows[i].text(by); id != "" {
			r.groups[id] = append(r.groups[id], i)
		}
	}
}

// changes returns the fraction of the deliveries with several events in which f changes, and the number of
// deliveries with several events.
func (r *roles) changes(s *Sample, f *field) (part float64, groups int) {
	changed := 0
	for _, rows := range r.groups {
		if len(rows) < 2 {
			continue
		}
		groups++
		if rows = slices.DeleteFunc(slices.Clone(rows), func(i int) bool { return s.rows[i].text(f) == "" }); len(rows) == 0 {
			continue
		}
		first := s.rows[rows[0]].text(f)
		if slices.ContainsFunc(rows[1:], func(i int) bool { return s.rows[i].text(f) != first }) {
			changed++
		}
	}
	return float64(changed) / float64(max(1, groups)), groups
}

// depth returns a penalty for nested fields, which decides between fields of the same name.
func depth(f *field) float64 {
	d := -0.05 * float64(strings.Count(f.path, "."))
	if f.inList {
		d -= 0.8
	}
	if f.outer { // the event's own field comes first
		d -= 0.25
	}
	return d
}

// statuses scores the fields with few values, and prefers those whose values are known statuses.
func (s *Sample) statuses(n names, stages []stageRule, r *roles) (all []candidate) {
	for _, f := range s.fields {
		named := best(n.status, f.name)
		few := len(f.values) <= fewValues && (f.n < 20 || len(f.values)*3 <= f.n)
		if !few || named <= 0 && f.numbers > 0 || f.texts+f.numbers == 0 || s.share(f) < 0.3 && named < 1 || r != nil && f == r.delivery.field {
			continue
		}
		known := 0
		for text, count := range f.values {
			if len(text) <= 64 && isStage(stages, text) {
				known += count
			}
		}
		score := named + 1.2*float64(known)/float64(f.n) + depth(f) + 0.3*s.share(f)
		if len(f.values) == 1 && f.n >= 5 {
			score -= 0.8
		}
		if r != nil {
			if part, groups := r.changes(s, f); groups > 0 {
				// A status moves on, while the kinds of records alternate.
				_, differing := s.repeats(r.delivery.field, f)
				score += part + 1.5*differing - 1.5
			}
		}
		all = append(all, candidate{f, score})
	}
	return all
}

func isStage(stages []stageRule, status string) bool {
	_, known := stageOf(stages, status)
	return known
}

// deliveries scores candidates for the delivery ID. Rows with the same ID have different statuses. That does
// not hold for an event ID or a store ID.
func (s *Sample) deliveries(n names, status *field) (all []candidate) {
	for _, f := range s.fields {
		named := best(n.delivery, f.name)
		if f == status || f.texts+f.numbers < f.n || named < 0 || 2*f.n < status.n {
			continue
		}
		if named == 0.5 && f.parent != "" { // a plain "id" is qualified by its parent
			named = max(named, min(1.3, best(n.delivery, strings.TrimSuffix(f.parent, "_")+f.name)))
			if strings.HasSuffix(f.parent, "_source_") || strings.HasSuffix(f.parent, "_event_") {
				named = -1
			}
		}
		score := named + depth(f) + 0.5*s.share(f) - 0.5
		distinct := len(f.values)
		switch repeated, differing := s.repeats(f, status); {
		case f.n < 5: // too few for evidence
		case distinct == 1:
			score--
		case repeated == 0 && named < 1:
			score -= 0.3 // probably an event ID
		case repeated > 0:
			score += 1.2*differing - 0.5
		}
		all = append(all, candidate{f, score})
	}
	return all
}

// repeats returns how many values of f occur in several rows, and the ratio of distinct statuses to rows for
// those values.
func (s *Sample) repeats(f, status *field) (repeated int, differing float64) {
	seen := map[string]map[string]int{}
	for i := range s.rows {
		id := s.rows[i].text(f)
		if id == "" || s.rows[i].text(status) == "" {
			continue
		}
		if seen[id] == nil {
			seen[id] = map[string]int{}
		}
		seen[id][s.rows[i].text(status)]++
	}
	rows, statuses := 0, 0
	for _, counts := range seen {
		n := 0
		for _, c := range counts {
			n += c
		}
		if n > 1 {
			repeated++
			rows += n
			statuses += len(counts)
		}
	}
	return repeated, float64(statuses) / float64(max(1, rows))
}

// eventIDs scores the fields that differ in each event, except in duplicates.
func (s *Sample) eventIDs(n names, used []*field) (all []candidate) {
	for _, f := range s.fields {
		named := best(n.event, f.name)
		if slices.Contains(used, f) || named == 0 || f.inList || f.outer || s.share(f) < 0.9 || len(f.values) < min(f.n, maxValues)*9/10 {
			continue
		}
		if f.n < 5 && named < 1 && !strings.Contains(strings.ToLower(f.order[0]), "ev") { // one ID says nothing
			continue
		}
		all = append(all, candidate{f, named + 0.4 + depth(f)})
	}
	return all
}

// sequences scores the integers that grow within a delivery.
func (s *Sample) sequences(n names, r *roles, used []*field) (all []candidate) {
	for _, f := range s.fields {
		named := best(n.sequence, f.name)
		if slices.Contains(used, f) || named == 0 || f.numbers < f.n || f.inList || s.share(f) < 0.9 {
			continue
		}
		if part, groups := r.changes(s, f); groups == 0 && named < 1 || groups > 0 && part < 0.9 || len(f.values) == 1 && f.n > 1 {
			continue
		}
		all = append(all, candidate{f, named + depth(f)})
	}
	return all
}

// attributes scores the fields by their names.
func (s *Sample) attributes(hints []hint, used []*field) (all []candidate) {
	for _, f := range s.fields {
		named := best(hints, f.name)
		if f.name == "_id_" || f.name == "_name_" || f.name == "_code_" {
			named = best(hints, strings.TrimSuffix(f.parent, "_")+f.name)
		}
		if slices.Contains(used, f) || named == 0 || f.inList || f.texts+f.numbers < f.n {
			continue
		}
		all = append(all, candidate{f, named + depth(f)})
	}
	return all
}

// sortedValues returns the values of f, the most frequent first.
func sortedValues(f *field) []string {
	return slices.SortedFunc(maps.Keys(f.values), func(a, b string) int {
		return cmp.Or(cmp.Compare(f.values[b], f.values[a]), cmp.Compare(a, b))
	})
}
