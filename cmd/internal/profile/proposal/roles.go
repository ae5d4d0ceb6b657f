package proposal

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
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
	unsure bool // no field was good enough, and this is the best
	given  bool // it is that of the given profile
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
		if c.score >= all[0].score-scoreMargin && len(chosen.others) < 3 && !s.equal(chosen.field, c.field) {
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

// equal reports whether two fields have the same value in each row.
func (s *Sample) equal(a, b *field) bool {
	return !slices.ContainsFunc(s.rows, func(r row) bool { return r.text(a) != r.text(b) })
}

// share returns the fraction of the rows that have f.
func (s *Sample) share(f *field) float64 { return float64(f.n) / float64(max(1, len(s.rows))) }

// roles are the fields of a profile that were found.
type roles struct {
	delivery, status, time choice
	event, sequence        choice
	attributes             [4]choice // order, store, region and service
	unmapped               []*field  // that could be dimensions
	times                  timeFormat
	eventTimes             []time.Time             // by row, in the offset with which each is written
	readings               map[*field]*timeReading // of the other times; nil for a field that is none
	idPart, statusPart     *field                  // joined to the ID and to the status, if any
	sent                   *field                  // the status, or its meaning where its part changes that
	joined                 map[string]string       // those meanings, by status and part
	partDoubt              string                  // the question about a part of the status
	groups                 map[string][]int        // rows of a delivery, by its ID; in the order of their times
	steps                  []*field                // times that few rows have, where each delivery has one row; the rarest first
	still                  *field                  // a time that does not advance
	updates                int                     // rows that are updates in a change stream
	inRows                 bool                    // the events are the rows of a change stream
	kind                   tableKind
}

// findRoles scores all fields, and chooses one for each role.
func (s *Sample) findRoles() *roles {
	n, r := vocabulary(), &roles{readings: map[*field]*timeReading{}}
	r.findIDAndStatus(s)
	if !r.found() {
		return r
	}
	r.findTable(s)
	r.findTime(s)
	r.eventTimes = s.eventTimes(r)
	r.joinID(s)
	r.joinStatus(s)
	r.keepPlausible(s)
	used := []*field{r.delivery.field, r.status.field, r.time.field}
	r.event = s.pick(s.named(n.event, used, func(f *field) bool {
		// An event ID differs in each event, except in duplicates.
		isUnique := len(f.values) >= min(f.n, maxValues)*9/10
		hasEvidence := f.n >= 5 || f.name != "_id_"
		inNearlyAllEvents := !f.outer && s.share(f) >= 0.9
		return hasEvidence && inNearlyAllEvents && isUnique
	}), 0.6)
	r.sequence = s.pick(s.named(n.sequence, used, func(f *field) bool {
		changed, of := r.changes(s, f, r.status.field)
		advances := 10*changed >= 9*of && (len(f.values) > 1 || f.n == 1)
		return f.texts == 0 && s.share(f) >= 0.9 && advances
	}), 0.8)
	r.findAttributes(s, append(used, r.event.field))
	return r
}

// findIDAndStatus chooses the two fields together, because each is recognized by how it behaves with the other.
func (r *roles) findIDAndStatus(s *Sample) {
	n := vocabulary()
	r.delivery.field, r.status.field = s.givenField(keyID), s.givenField(keyStatus)
	r.delivery.given, r.status.given = r.delivery.field != nil, r.status.field != nil
	if !r.status.given {
		r.status = s.guess(s.statuses(r), 0.9)
	}
	if r.status.field != nil && !r.delivery.given {
		r.delivery = s.findDelivery(r.status.field)
	}
	if r.found() && !r.status.given && !r.delivery.given {
		// A few deliveries and their statuses fit each other's roles, but there are more deliveries than statuses.
		id := r.status.field
		namesAreVague := id.score(n.status) < 1 && r.delivery.score(n.delivery) < 1
		if len(id.values) > len(r.delivery.values) && namesAreVague && 2*stages(id) < id.n {
			r.status.field = r.delivery.field
			r.delivery = s.findDelivery(r.status.field)
		}
	}
	if !r.found() {
		return
	}
	r.group(s, r.delivery.field)
	if r.status.given {
		return
	}
	// Choose the status again, now that the groups show which fields change within a delivery.
	r.status = s.guess(s.statuses(r), 0.9)
	if r.status.field == nil {
		return
	}
	s.widen(r.status.field, func(f *field) bool {
		paid := best(n.status, f.parent+f.name) < 0
		if f == r.delivery.field || f.score(n.status) < 1 || paid {
			return false
		}
		return f.name == r.status.name || 2*overlap(f, r.status.field) >= len(f.values)
	})
	r.fallBack(s)
	r.status.unsure = r.status.unsure || r.status.score(n.status) < 1 && !slices.ContainsFunc(r.status.order, isStage)
	if r.status.unsure && !r.delivery.given && r.delivery.score(n.delivery) == 0 { // its score depends on the status
		r.delivery.unsure = true
	}
}

// findDelivery chooses the delivery ID. An order ID is no candidate if its orders have several deliveries: another
// candidate has more values, each within one order, and each with several statuses.
func (s *Sample) findDelivery(status *field) choice {
	hints, all := vocabulary().delivery, s.deliveries(status)
	found := s.guess(slices.DeleteFunc(slices.Clone(all), func(order candidate) bool {
		return order.field.score(vocabulary().order) > 0 && slices.ContainsFunc(all, func(c candidate) bool {
			_, differing := s.repeats(c.field, status)
			behavesLikeID := c.field.score(hints) > 0 && differing > 0.6
			isFiner := c.n >= order.n && len(c.values) > len(order.values)
			return behavesLikeID && isFiner && s.determines(c.field, order.field)
		})
	}), 0.4)
	if found.field != nil {
		s.widen(found.field, func(f *field) bool {
			return f.score(hints) > 0 && 2*overlap(f, found.field) >= min(len(f.values), len(found.values))
		})
	}
	return found
}

// overlap returns how many values two fields share.
func overlap(a, b *field) int {
	return len(slices.DeleteFunc(slices.Clone(a.order), func(text string) bool { return b.values[text] == 0 }))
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

// changes returns how many deliveries have several values of f, among those that have several of by.
func (r *roles) changes(s *Sample, f, by *field) (changed, of int) {
	varies := func(rows []int, f *field) bool {
		seen := map[string]bool{"": true}
		for _, i := range rows {
			seen[s.rows[i].text(f)] = true
		}
		return len(seen) > 2
	}
	for _, rows := range r.groups {
		if len(rows) > 1 && (by == nil || varies(rows, by)) {
			of++
			if varies(rows, f) {
				changed++
			}
		}
	}
	return changed, of
}

// depth returns a penalty for nested fields, which decides between fields of the same name.
func depth(f *field) float64 {
	d := -0.05 * float64(strings.Count(f.path, "."))
	if f.inList && !strings.HasSuffix(f.path, ".-1") {
		d -= 0.8
	}
	if f.outer { // the event's own field comes first
		d -= 0.25
	}
	if f.previous {
		d--
	}
	return d
}

// statuses scores the fields with few values, and prefers those whose values are known statuses.
func (s *Sample) statuses(r *roles) (all []candidate) {
	for _, f := range s.fields {
		named := f.score(vocabulary().status)
		few := len(f.values) <= fewValues && (f.n < 20 || len(f.values)*3 <= f.n)
		unnamedNumber := named <= 0 && f.numbers > 0
		hasWrongType := unnamedNumber || f.texts+f.numbers == 0
		isRare := s.share(f) < 0.3 && named < 1
		if !few || hasWrongType || isRare {
			continue
		}
		if f == r.delivery.field {
			continue
		}
		known := float64(stages(f)) / float64(f.n)
		sizedLikeLifecycle := len(f.values) >= 3 && len(f.values) <= 12
		hasSpace := func(text string) bool { return strings.Contains(text, " ") }
		if known > 0.9 && sizedLikeLifecycle && !slices.ContainsFunc(f.order, hasSpace) {
			named = max(named, 0) // they are the names of steps, and not a description, whatever the field is called
		}
		score := named + 1.2*known + depth(f) + 0.3*s.share(f)
		if len(f.values) == 1 && f.n >= 5 {
			score -= 0.8
		}
		if r.groups != nil {
			if changed, of := r.changes(s, f, nil); of > 0 {
				// A status moves on, while the kinds of records alternate.
				_, differing := s.repeats(r.delivery.field, f)
				score += float64(changed)/float64(of) + 1.5*differing - 1.5
			}
		}
		all = append(all, candidate{f, score})
	}
	return all
}

// stages returns how many rows have a value of f whose words name a step of a delivery.
func stages(f *field) (n int) {
	for text, count := range f.values {
		if len(text) <= 64 && isStage(text) {
			n += count
		}
	}
	return n
}

// deliveries scores candidates for the delivery ID. Rows with the same ID have different statuses. That does
// not hold for an event ID or a store ID.
func (s *Sample) deliveries(status *field) (all []candidate) {
	for _, f := range s.fields {
		named := f.score(vocabulary().delivery)
		isRare := 2*f.n < status.n
		if f == status || !f.onlyTextsAndNumbers() || isRare {
			continue
		}
		isUnnamedTime := named == 0 && strings.Contains(f.order[0], ":") && holdsTimes(f)
		if named < 0 || isUnnamedTime {
			continue
		}
		// The elements of a list such as parcels may be delivery IDs.
		if named == 0 && strings.HasSuffix(f.path, ".-1") && vocabulary().thing.MatchString(f.name) {
			named = 1
		}
		score := named + depth(f) + 0.5*s.share(f) - 0.5
		switch repeated, differing := s.repeats(f, status); {
		case f.n < 5: // too few for evidence
		case len(f.values) == 1:
			score--
		case repeated == 0 && named < 1:
			score -= 0.3 // probably an event ID
		case repeated >= 5 && s.determines(f, status):
			score-- // an event ID, which only duplicates repeat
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
	sizes, pairs := map[string]int{}, map[[2]string]bool{}
	rows := 0
	for i := range s.rows {
		if id, sent := s.rows[i].text(f), s.rows[i].text(status); id != "" && sent != "" {
			sizes[id]++
			pairs[[2]string{id, sent}] = true
		}
	}
	for _, n := range sizes {
		if n > 1 {
			repeated, rows = repeated+1, rows+n
		}
	}
	return repeated, float64(len(pairs)-len(sizes)+repeated) / float64(max(1, rows))
}

// named scores the unused fields by their names, if their values fit.
func (s *Sample) named(hints []hint, used []*field, fits func(*field) bool) (all []candidate) {
	for _, f := range s.fields {
		isAvailable := !slices.Contains(used, f) && !f.inList && f.onlyTextsAndNumbers()
		if isAvailable && f.score(hints) > 0 && fits(f) {
			all = append(all, candidate{f, f.score(hints) + depth(f)})
		}
	}
	return all
}

// sortedValues returns the values of f, the most frequent first.
func sortedValues(f *field) []string {
	return slices.SortedFunc(maps.Keys(f.values), func(a, b string) int {
		return cmp.Or(cmp.Compare(f.values[b], f.values[a]), cmp.Compare(a, b))
	})
}
