package proposal

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// isVagueID reports whether the name of f does not say what f identifies.
func isVagueID(f *field) bool {
	hints := vocabulary().delivery
	return f.score(hints) <= best(hints, "_id_")
}

// looksLikeID reports whether the name or the form of the values suggests that f is an ID.
func looksLikeID(f *field) bool {
	return isNamedLikeID(f) || isItem(f) || holdsCodes(f)
}

// behavesLikeID reports whether the sample confirms an ID whose name does not: its values pass through the statuses,
// and do so only once. A customer or a vehicle begins and ends again.
func (r *roles) behavesLikeID(s *Sample) bool {
	if !looksLikeID(r.delivery.field) {
		return false
	}
	changed, _ := r.changes(s, r.status.field, nil)
	restarted := 0
	for _, rows := range r.groups {
		if r.hasSeveralRuns(s, rows) {
			restarted++
		}
	}
	return 4*changed >= len(r.groups) && 100*restarted <= len(r.groups)
}

// hasSeveralRuns reports whether rows have their first status, or a status that is named like an end, again. A repeat
// at the same event time is a duplicate. Without event times, so is a repeat in consecutive rows.
func (r *roles) hasSeveralRuns(s *Sample, rows []int) bool {
	status := func(n int) string { return s.rows[rows[n]].text(r.status.field) }
	seen := map[string]int{}
	for n, i := range rows {
		before, repeated := seen[status(n)]
		seen[status(n)] = n
		isDuplicate := before == n-1
		if r.time.field != nil {
			isDuplicate = r.eventTimes[rows[before]].Equal(r.eventTimes[i])
		}
		if repeated && !isDuplicate && (status(n) == status(0) || stageOf(status(n)).terminal) {
			return true
		}
	}
	return false
}

// reusedIDs returns how many IDs go back to their first status after a successful end.
func (r *roles) reusedIDs(s *Sample) (n int) {
	successes := slices.DeleteFunc(slices.Clone(r.status.order), func(text string) bool { return !stageOf(text).succeeds() })
	status := func(i int) string { return s.rows[i].text(r.status.field) }
	for _, rows := range r.groups {
		end := slices.IndexFunc(rows, func(i int) bool { return slices.Contains(successes, status(i)) })
		if end > 0 && slices.ContainsFunc(rows[end:], func(i int) bool { return status(i) == status(rows[0]) }) {
			n++
		}
	}
	return n
}

// holdsCodes reports whether most values of f are words of letters and digits. An address or an amount can differ in
// each delivery too, but is no ID.
func holdsCodes(f *field) bool {
	codes := 0
	for _, text := range f.order {
		isMixed := strings.ContainsFunc(text, unicode.IsLetter) && strings.ContainsFunc(text, unicode.IsDigit)
		if isMixed && !strings.ContainsAny(text, " @") {
			codes++
		}
	}
	return 4*codes > 3*len(f.order)
}

// behavesLikeStatus reports whether the sample confirms a status whose name and values do not: most deliveries
// change it, and in one direction. A depot or a courier changes too, but in any order.
func (r *roles) behavesLikeStatus(s *Sample) bool {
	steps := map[[2]string]int{}
	for _, rows := range r.groups {
		for n, i := range rows[1:] {
			if from, to := s.rows[rows[n]].text(r.status.field), s.rows[i].text(r.status.field); from != to {
				steps[[2]string{from, to}]++
			}
		}
	}
	var all, reversed int
	for step, n := range steps {
		all += n
		reversed += min(n, steps[[2]string{step[1], step[0]}])
	}
	changed, _ := r.changes(s, r.status.field, nil)
	stepsRecur := all >= 3*len(steps)
	return 2*changed > len(r.groups) && stepsRecur && 5*reversed <= all
}

// minPairs is the number of values from which two fields do not correspond by chance.
const minPairs = 10

// pairing holds the combinations of the values of two fields.
type pairing map[[2]string]bool

// surplus returns how far p is from one to one: the number of further partners that the values have.
func (p pairing) surplus() int {
	left, right := map[string]bool{}, map[string]bool{}
	for pair := range p {
		left[pair[0]], right[pair[1]] = true, true
	}
	return 2*len(p) - len(left) - len(right)
}

// isNested reports whether nearly each value of the second field belongs to one value of the first.
func (p pairing) isNested() bool {
	right := map[string]bool{}
	for pair := range p {
		right[pair[1]] = true
	}
	return isFew(len(p)-len(right), len(p))
}

// endsAlike reports whether other would give the same counts as the status, under other names.
func (r *roles) endsAlike(s *Sample, other *field) bool {
	pairs := pairing{}
	for _, rows := range r.groups {
		last := &s.rows[rows[len(rows)-1]]
		pairs[[2]string{last.text(r.status.field), last.text(other)}] = true
	}
	return pairs.surplus() == 0
}

// idIn returns a function that reads the ID f of a row. It returns "" for a placeholder such as 0 or N/A, which
// has far more rows than any delivery.
func idIn(f *field) func(*row) string {
	var placeholder string
	if values := sortedValues(f); len(values) > 1 && f.values[values[0]] > 5*f.values[values[1]] {
		placeholder = values[0]
	}
	return func(one *row) string {
		if text := one.text(f); text != placeholder {
			return text
		}
		return ""
	}
}

// pairIDs returns the combinations of two IDs, and the number of rows that have only b.
func (s *Sample) pairIDs(a, b *field) (pairs pairing, lacking int) {
	pairs = pairing{}
	idA, idB := idIn(a), idIn(b)
	for i := range s.rows {
		switch pair := [2]string{idA(&s.rows[i]), idB(&s.rows[i])}; {
		case pair[1] == "":
		case pair[0] == "":
			lacking++
		default:
			pairs[pair] = true
		}
	}
	return pairs, lacking
}

// lateParcelID returns a field that only the later events have, and that divides the chosen ID into parcels, or nil.
func (r *roles) lateParcelID(s *Sample) *field {
	hints := vocabulary().delivery
	for _, f := range s.fields {
		if f.score(hints) <= max(1, r.delivery.score(hints)) {
			continue
		}
		pairs, _ := s.pairIDs(r.delivery.field, f)
		_, differing := s.repeats(f, r.status.field)
		hasOneOrder := len(pairs) <= len(f.values)
		if hasOneOrder && differing > 0.6 && !isFew(pairs.surplus(), len(pairs)) {
			return f
		}
	}
	return nil
}

// standsFor reports whether the ID a names the same deliveries as the ID b, in at least the same rows. Both may fail
// for a few deliveries, such as a parcel that has got a new label.
func (s *Sample) standsFor(a, b *field) bool {
	if a.inList != b.inList { // the rows show only one element of a list
		return false
	}
	pairs, lacking := s.pairIDs(a, b)
	return len(pairs) > 0 && isFew(lacking, b.n) && 200*pairs.surplus() <= len(pairs)
}

// preferEarlierID replaces an ID that a delivery gets only on its way, such as a tracking number, by a corresponding
// ID that more events have. The replaced ID becomes an alternative.
func (s *Sample) preferEarlierID(found choice, all []candidate, status *field) choice {
	events := func(f *field) int {
		id := idIn(f)
		return s.rowsWhere(func(one *row) bool { return id(one) != "" && one.text(status) != "" })
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	for _, c := range all {
		if !isFew(events(c.field)-events(found.field), status.n) && s.mayReplace(c.field, found.field) {
			others := slices.DeleteFunc(found.others, func(f *field) bool { return f == c.field })
			found = choice{field: c.field, others: append(others, found.field)}
		}
	}
	return found
}

// mayReplace reports whether early may identify the deliveries of the ID late. If the two correspond only mostly, the
// proposal stops at the alternative. An order with several parcels is no such case, because its parcels count.
func (s *Sample) mayReplace(early, late *field) bool {
	pairs, lacking := s.pairIDs(early, late)
	if s.standsFor(early, late) {
		return isNamedLikeID(early) || len(pairs) >= minPairs
	}
	mostlyCorrespond := 3*pairs.surplus() <= len(pairs) && isFew(lacking, late.n)
	mayBeID := looksLikeID(early) && early.score(vocabulary().order) <= 0
	return mostlyCorrespond && mayBeID
}

// maxCurrentStatuses is the number of the best candidates whose previous value is sought in the others. Comparing all
// pairs would take a time that is quadratic in the columns with few values.
const maxCurrentStatuses = 10

// withoutPreviousStatuses removes each candidate that holds the status which another candidate had one event earlier.
func (r *roles) withoutPreviousStatuses(s *Sample, all []candidate) []candidate {
	best := slices.SortedStableFunc(slices.Values(all), func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	best = best[:min(len(best), maxCurrentStatuses)]
	deliveries := sync.OnceValue(func() (sorted [][]int) {
		times := s.roughTimes()
		for _, rows := range r.groups {
			sorted = append(sorted, slices.SortedStableFunc(slices.Values(rows), func(a, b int) int { return cmp.Compare(times[a], times[b]) }))
		}
		return sorted
	})
	return slices.DeleteFunc(slices.Clone(all), func(old candidate) bool {
		isPrevious := slices.ContainsFunc(best, func(c candidate) bool { return s.lagsBehind(old.field, c.field, deliveries) })
		old.previous = old.previous || isPrevious
		return isPrevious
	})
}

// lagsBehind reports whether old has the former value of current in most changes of current. The status also lags
// behind a planned next step, but it reaches the ends, where no further step is planned. deliveries returns
// the rows of each delivery in the order of their times.
func (s *Sample) lagsBehind(old, current *field, deliveries func() [][]int) bool {
	if old == current || overlap(old, current) == 0 {
		return false
	}
	if 2*ends(old) > ends(current) || !isFew(old.filled()-current.filled(), old.n) {
		return false
	}
	var changes, lagging int
	for _, rows := range deliveries() {
		for n, i := range rows[1:] {
			former := s.rows[rows[n]].text(current)
			if former == "" || former == s.rows[i].text(current) {
				continue
			}
			changes++
			if s.rows[i].text(old) == former {
				lagging++
			}
		}
	}
	return 3*lagging > 2*changes
}

// ends returns how many rows have a value of f that is named like a terminal status.
func ends(f *field) (n int) {
	for text, count := range f.values {
		if stageOf(text).terminal {
			n += count
		}
	}
	return n
}

// roughTimes returns a time by which to order each row before the event time is chosen, or zeros.
func (s *Sample) roughTimes() []int64 {
	inMostRows := func(f *field) bool { return s.share(f) > 0.9 }
	f := s.pick(s.named(vocabulary().time, nil, inMostRows), 0).field
	if f == nil {
		return make([]int64, len(s.rows))
	}
	times, _ := s.read(f, s.formatOf(f, false))
	return times
}
