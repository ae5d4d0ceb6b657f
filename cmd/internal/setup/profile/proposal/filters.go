package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// filter is an entry of the profile's key only or except. With only, a record is ignored unless the field has a listed
// value. With except, a record is ignored if the field has a listed value.
type filter struct {
	*field
	except bool
	listed []string // "" stands for null
	why    string
	unsure bool

	promise *field // a future time in ignored records without a status; may be a promise that is lost
}

func (f *filter) drops(r *row) bool { return slices.Contains(f.listed, r.text(f.field)) == f.except }

// narrow drops the rows that are not status changes. It returns the filters that ignore such records, and the roles
// (which field is the ID, the status and so on) in the remaining rows. The roles are chosen again after each filter,
// because the dropped rows have distorted the evidence.
func (s *Sample) narrow() (r *roles, filters []filter) {
	s.correctCommits()
	s.findTopics()
	s.unitedStatus = s.uniteStatuses()
	r = s.findRoles()
	if r.found() && r.namesSeveral(s) && r.repeatsKey(s) {
		s.fields = slices.DeleteFunc(s.fields, func(f *field) bool { return f == r.delivery.field })
		r = s.findRoles()
	}
	if r.found() && r.namesSeveral(s) {
		// The sample has only one element of each list so far. Collect it again, with a row for each element.
		all := &Sample{given: s.given, origin: s.origin, each: r.delivery.path[:strings.LastIndex(r.delivery.path, ".-1")]}
		for i := range s.examined {
			all.Add(&s.examined[i])
		}
		all.records, all.examined = s.records, s.examined
		*s = *all
		s.correctCommits()
		s.findTopics()
		s.unitedStatus = s.uniteStatuses()
		r = s.findRoles()
	}
	apply := func(find func(*roles) *filter) {
		if !r.found() {
			return
		}
		f, status, id := find(r), r.status.field, r.delivery.field
		if f == nil || len(f.listed) == 0 {
			return
		}
		isKeptEvent := func(one row) bool { return !f.drops(&one) && one.text(status) != "" && one.text(id) != "" }
		isSameFilter := func(other filter) bool { return other.field == f.field && other.except == f.except }
		if !slices.ContainsFunc(s.rows, isKeptEvent) || slices.ContainsFunc(filters, isSameFilter) {
			return
		}
		f.promise = s.statedBy(r, func(one *row) bool {
			return f.drops(one) && one.text(status) == "" && len(one.values) > 0
		})
		s.drop(f.drops)
		if len(s.removals) == 0 { // the rows of removals are dropped too, but the profile needs their paths
			s.unwiden()
		}
		r, filters = s.findRoles(), append(filters, *f)
	}
	apply(s.otherTables)
	// dropInvented and dropRemovals must run before the remaining filters. Those filters would discard the deletes that
	// dropRemovals looks for, and the intermediate versions of a row that dropInvented compares.
	if r.found() {
		s.topicsWithoutID = s.findTopicsWithoutID(r)
		s.invented = s.dropInvented(r)
		droppedRemovals := s.dropRemovals(r)
		if droppedRemovals || s.invented.updates > 0 {
			r = s.findRoles()
		}
	}
	apply(s.otherKinds)
	if r.found() && s.dropMisfits(r) {
		r = s.findRoles()
	}
	apply(s.otherStatuses)
	apply(s.withoutID)
	return r, filters
}

// namesSeveral reports whether the delivery ID is in a list, so that one record can name several deliveries. A path
// from the user's profile, such as parcels.0.id, may select a single element instead.
func (r *roles) namesSeveral(s *Sample) bool {
	if !r.delivery.inList {
		return false
	}
	return !r.delivery.given || s.given.has("events") || strings.HasSuffix(r.delivery.path, ".-1")
}

// repeatsKey reports whether the list that was chosen as the delivery ID only repeats the record key and a column.
// CockroachDB's option key_in_value adds such a list. The column is then the better ID.
func (r *roles) repeatsKey(s *Sample) bool {
	isColumn := func(f *field) bool { return !f.inList && !f.outer }
	return !r.delivery.given && s.isKeyedBy(r.delivery.field) && slices.ContainsFunc(s.copiesOf(r.delivery.field), isColumn)
}

func (r *roles) found() bool { return r.status.field != nil && r.delivery.field != nil }

// kinds returns the text fields that may tell kinds of records apart, such as event_type: they have few values, and
// their names match the hints.
func (s *Sample) kinds(r *roles, hints []hint) []*field {
	return slices.DeleteFunc(slices.Clone(s.fields), func(f *field) bool {
		if best(hints, f.name) == 0 || f == r.status.field || f.inList {
			return true
		}
		if f.texts < f.n || len(f.values) > fewValues {
			return true
		}
		// A field that only mirrors the status says nothing about the kind of a record.
		sizedLikeStatus := len(f.values) > 1 && len(f.values) == len(r.status.values) && f.n == r.status.n
		return sizedLikeStatus && s.determines(f, r.status.field)
	})
}

// determines reports whether all rows with the same value of a also have the same value of b.
func (s *Sample) determines(a, b *field) bool {
	seen := map[string]string{}
	return !slices.ContainsFunc(s.rows, func(r row) bool {
		was, ok := seen[r.text(a)]
		seen[r.text(a)] = r.text(b)
		return ok && was != r.text(b)
	})
}

// otherTables returns a filter for a sample that mixes several tables, or nil. The filter keeps the table whose name
// suggests deliveries. Among several such tables, the shortest name wins: deliveries rather than delivery_items.
func (s *Sample) otherTables(r *roles) *filter {
	for _, f := range s.kinds(r, vocabulary().table) {
		named := slices.DeleteFunc(slices.Clone(f.order), func(name string) bool {
			return !vocabulary().thing.MatchString(words(name))
		})
		if len(f.values) > 1 && len(named) > 0 && !s.isLifecycleTopic(f) {
			table := slices.MinFunc(named, func(a, b string) int { return len(a) - len(b) })
			return &filter{field: f, listed: []string{table}, unsure: true, why: "Are the deliveries only in this table? The sample has " + examples(f) + ". List each that has some."}
		}
	}
	return nil
}

// otherKinds returns a filter that ignores the kinds of records that do not change a status, such as the event_type
// location_updated. It returns nil if there is no such kind.
//
// If one remaining kind has all status changes, the filter uses only instead of except. A kind that the producer adds
// later is then ignored too, and cannot bring back an old status. The filter stays with except if a question is open,
// or if some records remove their delivery.
func (s *Sample) otherKinds(r *roles) *filter {
	for _, f := range s.kinds(r, vocabulary().kind) {
		// For each kind, count the rows that name a delivery, that state a status, that repeat the delivery's previous
		// status, and that change the status.
		const named, stated, repeated, changed = 0, 1, 2, 3
		counts := map[string]*[4]int{"": {}}
		for _, kind := range f.order {
			counts[kind] = &[4]int{}
		}
		for _, rows := range r.groups {
			last := ""
			for _, i := range rows {
				n, status := cmp.Or(counts[s.rows[i].text(f)], counts[""]), s.rows[i].text(r.status.field)
				n[named]++
				if status == "" {
					continue
				}
				n[stated]++
				if status == last {
					n[repeated]++
				} else if last != "" {
					n[changed]++
				}
				last = status
			}
		}
		found := &filter{field: f, except: true}
		var kept []string
		for _, kind := range f.order {
			n := counts[kind]
			mostlyRepeats := n[stated] > 0 && n[changed] < n[repeated]
			isOfKind := func(one *row) bool { return one.text(f) == kind }
			// The first step changes no status either, but only its duplicates repeat one.
			onlyRepeats := n[repeated] >= 2 && 10*n[changed] < n[repeated] && (4*n[repeated] > n[stated] || isNoise(kind))
			switch {
			case n[stated] == 0 && !isNoise(kind) && isStray(f.values[kind], len(s.rows)):
				continue // see dropMisfits
			case mostlyRepeats && !isNoise(kind) && s.statedBy(r, isOfKind) != nil:
				kept = append(kept, kind) // these records state or revise a promised time
				continue
			case n[named] == 0, n[stated] == 0 && isNoise(kind), onlyRepeats:
			case n[stated] == 0:
				found.unsure, found.why = true, fmt.Sprintf("%s Do the records of the kind %.60q change a status? They name a delivery, but have no status. If so, set status: [%s, %s] and add aliases.",
					found.why, kind, scalar(r.status.path), scalar(f.path))
			case isNoise(kind):
				found.unsure, found.why = true, fmt.Sprintf("%s Is it right to ignore the kind %.60q? %d of its records have a new status. If not, remove it from the list.", found.why, kind, n[changed])
			default:
				kept = append(kept, kind)
				continue
			}
			found.listed = append(found.listed, kind)
		}
		if len(found.listed) == 0 {
			continue
		}
		found.why = cmp.Or(strings.TrimSpace(found.why), fmt.Sprintf("The kinds %.60q do not change the status of a delivery in the sample.", found.listed))
		oneKindHasAll := len(kept) == 1 && counts[""][stated] == 0
		if oneKindHasAll && !found.unsure && len(s.removals) == 0 { // a removal may be of another kind
			found.except, found.listed = false, kept
		}
		return found
	}
	return nil
}

// isNoise reports whether a name suggests a record that is not a step of a delivery, such as a GPS ping or a rating.
func isNoise(name string) bool {
	return vocabulary().noise.MatchString(words(name)) && !strings.Contains(words(name), "_arriv")
}

// otherStatuses returns a filter that ignores the records without a status, and the status values that are not steps of
// a delivery. A built-in status is never ignored. Another value is ignored if it is named like a ping or a rating. A
// value with a vague name, such as UPDATED, is also ignored if deliveries enter it repeatedly, or if it has no fixed
// place in the order of the statuses.
//
// The filter uses except rather than only, so that a status which the sample lacks is not ignored silently.
func (s *Sample) otherStatuses(r *roles) *filter {
	found := &filter{field: r.status.field, except: true, unsure: true, why: "Is it right to ignore these records, as no steps of a delivery? If not, remove them from the list, and add them to the lifecycle."}
	all := s.statusesOf(r)
	named := slices.ContainsFunc(all, func(one *status) bool { return isNoise(one.short) })
	for _, one := range all {
		recurs := 2*one.visits >= 3*one.reached && one.visits > one.reached+1
		vague := !one.stage.known() || vocabulary().update.MatchString(words(one.short))
		hasNoFixedPlace := one.crossed >= 2 && !named
		behavesLikePing := vague && (recurs || hasNoFixedPlace)
		if one.builtin == "" && (isNoise(one.short) || behavesLikePing) {
			found.listed = append(found.listed, one.sent)
			found.why += fmt.Sprintf(" %.60q occurs %d times in %d deliveries, both before and after %d statuses.", one.sent, one.n, one.reached, one.crossed)
		}
	}
	if slices.ContainsFunc(s.rows, func(one row) bool { return one.text(r.status.field) == "" && !one.sparse }) {
		found.listed, found.why = append(found.listed, ""), found.why+" null stands for those without a status."
	}
	return found
}

// withoutID returns a filter that ignores the records without a delivery ID, or nil.
func (s *Sample) withoutID(r *roles) *filter {
	if r.delivery.n == len(s.rows) || len(r.delivery.also) > 0 {
		return nil
	}
	return &filter{field: r.delivery.field, except: true, unsure: true, listed: []string{""}, why: "Is it right to ignore the records without a delivery ID? If not, remove this filter, and list their path in delivery_id."}
}
