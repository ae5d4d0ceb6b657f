package proposal

import (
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
	given  string // the entry as the given profile has it; "" for a derived filter

	promise *field // a future time in ignored records without a status; may be a promise that is lost
	courier string // the question about a courier that only ignored records name; see lostCourier
}

func (f *filter) drops(r *row) bool { return slices.Contains(f.listed, r.text(f.field)) == f.except }

// ignores is like drops, but follows the decoder, which counts an event that lacks the field of only.
func (f *filter) ignores(r *row) bool { return f.drops(r) && (f.except || r.text(f.field) != "") }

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
	if r.found() && s.splitLists(r) {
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
		f.promise, f.courier = s.lostPromise(r, f), s.lostCourier(r, f)
		s.drop(f.drops)
		if len(s.removals) == 0 { // the rows of removals are dropped too, but the profile needs their paths
			s.unwiden()
		}
		r, filters = s.findRoles(), append(filters, *f)
	}
	s.findFormerStatus(r)
	filters = s.givenFilters(r)
	derives := !s.given.isComplete() || s.statusChanged
	matchesDeletes := func(f filter) bool { return slices.Contains(f.listed, "") } // which lack most fields
	r = s.dropByGiven(r, slices.DeleteFunc(slices.Clone(filters), matchesDeletes))
	if !s.given.isComplete() {
		apply(s.otherTables)
	}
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
	r = s.dropByGiven(r, slices.Concat(filters, s.givenRemovals(r)))
	if derives {
		apply(s.otherKinds)
	}
	if r.found() && s.dropMisfits(r) {
		r = s.findRoles()
	}
	if derives {
		apply(s.otherStatuses)
	}
	apply(s.withoutID)
	return r, filters
}

// lostPromise returns the field for filter.promise, or nil.
func (s *Sample) lostPromise(r *roles, f *filter) *field {
	return s.statedBy(r, func(one *row) bool {
		return f.drops(one) && one.text(r.status.field) == "" && len(one.values) > 0
	})
}

// namesSeveral reports whether the delivery ID is in a list, so that one record can name several deliveries. A path
// from the user's profile, such as parcels.0.id, may select a single element instead, unless the path answers a
// proposal in doubt, which offers the ID of each element in that form.
func (r *roles) namesSeveral(s *Sample) bool {
	if !r.delivery.inList {
		return false
	}
	meansEach := s.given.stopped || s.given.has("events") || strings.HasSuffix(r.delivery.path, ".-1")
	return !r.delivery.given || meansEach
}

// repeatsKey reports whether the list that was chosen as the delivery ID only repeats the record key and a column.
// CockroachDB's option key_in_value adds such a list. The column is then the better ID.
func (r *roles) repeatsKey(s *Sample) bool {
	isColumn := func(f *field) bool { return !f.inList && !f.outer }
	return !r.delivery.given && s.isKeyedBy(r.delivery.field) && slices.ContainsFunc(s.copiesOf(r.delivery.field), isColumn)
}

func (r *roles) found() bool { return r.status.field != nil && r.delivery.field != nil }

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
			why := fmt.Sprintf("Are the deliveries only in the table %.60q? The sample has %s. Under only, list each table that has some.", table, examples(f))
			return &filter{field: f, listed: []string{table}, unsure: true, why: why}
		}
	}
	return nil
}

// isNoise reports whether a name suggests a record that is not a step of a delivery, such as a GPS ping or a rating.
func isNoise(name string) bool {
	return vocabulary().noise.MatchString(words(name)) && !strings.Contains(words(name), "_arriv")
}

// isUpdate reports whether a name ends in updated, changed or refreshed.
func isUpdate(name string) bool { return vocabulary().update.MatchString(words(name)) }

// otherStatuses returns a filter that ignores the records without a status, and the statuses that are noise by
// their name and their behavior. Behavior alone is not enough, because
// a parcel also enters AT_HUB repeatedly: see [writer.mayBePing]. A built-in status is never ignored.
//
// The filter uses except rather than only, so that a status which the sample lacks is not ignored silently.
func (s *Sample) otherStatuses(r *roles) *filter {
	found := &filter{field: r.status.field, except: true, unsure: true}
	var ignored, evidence []string
	for _, one := range s.statusesOf(r) {
		if one.isNoise() {
			found.listed = append(found.listed, one.sent)
			ignored = append(ignored, fmt.Sprintf("with the status %.60q", one.sent))
			evidence = append(evidence, one.occurrences())
		}
	}
	if slices.ContainsFunc(s.rows, func(one row) bool { return one.text(r.status.field) == "" && !one.sparse }) {
		found.listed = append(found.listed, "")
		ignored = append(ignored, "without a status")
		evidence = append(evidence, "null stands for those without a status.")
	}
	found.why = "Is it right to ignore the records " + strings.Join(ignored, " or ") + ", as no steps of a delivery? " +
		"If not, remove them from except, and add them to the lifecycle. " + strings.Join(evidence, " ")
	return found
}

// withoutID returns a filter that ignores the records without a delivery ID, or nil.
func (s *Sample) withoutID(r *roles) *filter {
	if r.delivery.n == len(s.rows) || len(r.delivery.also) > 0 {
		return nil
	}
	return &filter{field: r.delivery.field, except: true, unsure: true, listed: []string{""}, why: withoutIDQuestion}
}
