package proposal

import (
	"cmp"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// candidate is a field that may have a role, such as the delivery ID or the status. A higher score is a better fit.
type candidate struct {
	*field
	score float64
}

// choice is the field chosen for a role, and its plausible alternatives.
type choice struct {
	*field // nil if there is none
	others []*field
	unsure bool // the evidence is weak, so the choice is written with a question
	given  bool // the user's profile (--profile) names the field
}

// scoreMargin is how far below the best score an alternative is still mentioned.
const scoreMargin = 0.6

// pick chooses the best candidate with at least minScore. Up to three candidates within scoreMargin of the best become
// alternatives, unless they have the same values as the chosen field.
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

// guess is like pick. If no candidate reaches minScore, guess still chooses the best candidate, and marks the choice as
// unsure. A sample with fewer than two rows is too small for such a guess.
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

// roles says which field of the sample has which meaning in the profile, and holds the evidence for later decisions.
type roles struct {
	delivery, status, time choice
	event, sequence        choice
	dimensions             [4]choice // order, store, region and service
	unmapped               []*field  // fields without a role that could be dimensions
	times                  timeFormat
	eventTimes             []time.Time             // by row, each in the UTC offset of its record
	readings               map[*field]*timeReading // the cache of readingOf; nil for a field without times
	idPart, statusPart     *field                  // joined to the ID and to the status, if any
	sent                   *field                  // the status field, with the meanings in joined applied
	joined                 map[string]string       // meanings by "status:part", as "DONE:failed" to FAILED
	partDoubt              string                  // the evidence or the question about a part of the status
	groups                 map[string][]int        // row indexes by delivery ID; see sortByTime for the order
	steps                  []*field                // times such as picked_up_at (see marksStep), the rarest first
	advancing              []candidate             // the times that advance with the status
	still                  *field                  // a time that does not advance with the status, as created_at
	updates                int                     // rows that are updates in a change stream
	inRows                 bool                    // the events are the rows of a change stream
	kind                   tableKind

	division division // of the chosen ID
	divided  *field   // the order ID that the ID of its parcels has replaced, if any
}

// findRoles scores all fields, and chooses one for each role.
func (s *Sample) findRoles() *roles { return s.completeRoles(&roles{}) }

// completeRoles chooses the roles that r lacks.
func (s *Sample) completeRoles(r *roles) *roles {
	n := vocabulary()
	r.readings = map[*field]*timeReading{}
	r.findIDAndStatus(s)
	if !r.found() {
		return r
	}
	r.findTable(s)
	r.findTime(s)
	r.eventTimes = s.eventTimes(r)
	r.preferEarlierTime(s)
	r.division = r.findDivision(s)
	if r.divided == nil && r.countsParcels(s) { // the status and the time were judged by the rows of whole orders
		return s.completeRoles(&roles{delivery: choice{field: r.division.by}, divided: r.delivery.field})
	}
	r.joinID(s)
	r.joinStatus(s)
	r.keepPlausible(s)
	r.addEarlierTimes(s)
	used := []*field{r.delivery.field, r.status.field, r.time.field}
	r.event = s.pick(s.named(n.event, used, func(f *field) bool {
		// An event ID differs in each event, except in duplicates.
		isUnique := len(f.values) >= min(f.n, maxValues)*9/10
		hasEvidence := f.n >= 5 || f.name != "_id_"
		inNearlyAllEvents := !f.outer && !f.around && s.share(f) >= 0.9
		return hasEvidence && inNearlyAllEvents && isUnique
	}), 0.6)
	r.sequence = s.pick(s.named(n.sequence, used, func(f *field) bool {
		changed, of := r.changes(s, f, r.status.field)
		advances := 10*changed >= 9*of && (len(f.values) > 1 || f.n == 1)
		mayBeIndex := s.isInElement(f) // the position in a batch also changes with the status
		return f.texts == 0 && s.share(f) >= 0.9 && advances && !mayBeIndex
	}), 0.8)
	r.findDimensions(s, append(used, r.event.field))
	return r
}

// findIDAndStatus chooses the delivery ID and the status together, because each is recognized by means of the other:
// rows with the same ID have different statuses, and the status changes within a delivery.
func (r *roles) findIDAndStatus(s *Sample) {
	n := vocabulary()
	if id := s.givenField(keyID); id != nil {
		r.delivery = choice{field: id, given: true}
	}
	r.status.field = s.givenField(keyStatus)
	r.status.given = r.status.field != nil
	if united := s.unitedStatus; united != nil && united.n > 0 {
		r.status.field = united
	}
	idIsKnown, statusIsKnown := r.delivery.field != nil, r.status.field != nil
	if !statusIsKnown {
		r.status = s.guess(s.statuses(r), 0.9)
	}
	if r.status.field != nil && !idIsKnown {
		r.delivery = s.findDelivery(r.status.field)
	}
	if r.found() && !statusIsKnown && !idIsKnown {
		// In a sample with few deliveries, the ID also has few values, and can be mistaken for the status. A sample
		// usually has more deliveries than statuses. So if the supposed status has more values than the ID, and neither
		// names nor values confirm the choice, use the supposed ID as the status and choose the ID again.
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
	if statusIsKnown {
		return
	}
	// Choose the status again, now that the groups show which fields change within a delivery.
	r.status = s.guess(r.withoutPreviousStatuses(s, s.statuses(r)), 0.9)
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
	if r.status.unsure && !r.delivery.given && r.delivery.score(n.delivery) == 0 { // the ID was scored by the status
		r.delivery.unsure = true
	}
}

// findDelivery chooses the delivery ID. An order ID is excluded if the sample shows orders with several deliveries. The
// evidence is another candidate that is named like a delivery ID and has more values. Each of those values must belong
// to one order, and the rows of a value must mostly differ in their status.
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
		s.uniteIDs(found.field)
		found = s.preferEarlierID(found, all, status)
		if linked := s.linkTopics(found.field); linked != found.field {
			found = choice{field: linked}
		}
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

// changes returns in how many deliveries f has more than one value, and of how many deliveries. Only deliveries with
// several rows are considered. If by is not nil, only deliveries in which by has more than one value are considered.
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

// depth returns a penalty for the place of f, which decides between fields of the same name. Nesting costs little. A
// place in the envelope, around a batch, in one of several objects in a list, or in the previous row of an update costs more.
func depth(f *field) float64 {
	d := -0.05 * float64(strings.Count(f.path, "."))
	if f.isAmongSeveral() && !strings.HasSuffix(f.path, ".-1") {
		d -= 0.8
	}
	if f.outer || f.around { // the event's own field comes first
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
			named = max(named, 0) // the values name steps, so a field name such as description is no penalty
		}
		score := named + 1.2*known + depth(f) + 0.3*s.share(f)
		if len(f.values) == 1 && f.n >= 5 {
			score -= 0.8
		}
		if r.groups != nil {
			if changed, of := r.changes(s, f, nil); of > 0 {
				// A status rarely repeats within a delivery, whereas a field with the kind of the record does.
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
	allAreVague := !slices.ContainsFunc(s.fields, func(f *field) bool { return !isVagueID(f) })
	for _, f := range s.fields {
		named := f.score(vocabulary().delivery)
		if allAreVague && isItem(f) { // beside an order, findDivision decides
			named = 0
		}
		isRare := max(2, 2*len(s.topics))*f.n < status.n
		isOfBatch := f.outer && s.batch != "" && !s.isHistory // such as the key, which all events of the record share
		if f == status || !f.onlyTextsAndNumbers() || isRare || isOfBatch {
			continue
		}
		isUnnamedTime := named == 0 && strings.Contains(f.order[0], ":") && holdsTimes(f)
		if named < 0 || isUnnamedTime || isFractional(f) {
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
		case f.path == "$cloudevent.id" && 10*repeated < len(f.values):
			score -= 0.3 // CloudEvents defines it as an event ID, so a few repeats are collisions
		case repeated >= 5 && s.determines(f, status):
			score-- // an event ID, which only duplicates repeat
		case repeated > 0:
			score += 1.2*differing - 0.5
		}
		all = append(all, candidate{f, score})
	}
	return all
}

// reference matches names that suggest an ID, but not of what.
var reference = regexp.MustCompile(`_(ref|reference|barcode|uuid|guid|pk)_$`)

// isNamedLikeID reports whether the name of f, alone or with that of its parent, suggests an ID.
func isNamedLikeID(f *field) bool {
	hints := vocabulary().delivery
	listsDeliveries := f.inList && vocabulary().thing.MatchString(f.name)
	return f.score(hints) > 0 || best(hints, f.words()) > 0 || reference.MatchString(f.name) || listsDeliveries
}

// fraction matches 3.49, "3,49 €" and "$1,203.49". It does not match 900.0, which is how a data frame exports an ID.
var fraction = regexp.MustCompile(`^[-+\p{Sc}\p{Zs}]*\d*([.,]\d{3})*[.,]\d*[1-9]\d*([eE][-+]?\d+)?[\p{Sc}\p{Zs}]*$`)

// isFractional reports whether f holds quantities such as prices, which stay the same within a delivery as an ID does.
// A text such as "1001.2" under the name of an ID is the second shipment of an order instead.
func isFractional(f *field) bool {
	if !isNamedLikeID(f) {
		return slices.ContainsFunc(f.order, isFraction)
	}
	if f.numbers == 0 {
		return false
	}
	whole := slices.DeleteFunc(slices.Clone(f.order), isFraction)
	return !isFew(len(f.order)-len(whole), len(f.order))
}

func isFraction(text string) bool {
	number, err := strconv.ParseFloat(text, 64)
	isWhole := err == nil && number == math.Trunc(number) // as in 1.0000001E7
	return !isWhole && fraction.MatchString(text)
}

// repeats returns how many values of f occur in several rows. differing is the ratio of distinct statuses to rows for
// those values. For a delivery ID, differing is near 1, because each event has another status. For a store ID it is
// near 0, because the deliveries of a store repeat the same statuses.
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

// named returns as candidates the fields whose names match the hints and for which fits returns true. Fields in used
// and fields in lists are left out.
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
