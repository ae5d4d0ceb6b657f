package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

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

// kindCounts has numbers of rows of one kind.
type kindCounts struct {
	named    int // that name a delivery
	stated   int // that also have a status
	repeated int // that repeat the delivery's previous status
	changed  int // that change it
}

// mostlyRepeat reports whether the rows repeat the status, apart from a few that came late.
func (n kindCounts) mostlyRepeat() bool { return n.repeated >= 2 && 10*n.changed < n.repeated }

// behaveLikePings is like mostlyRepeat, but false for the first step. That step changes no status either, but only its
// duplicates repeat one.
func (n kindCounts) behaveLikePings() bool { return n.mostlyRepeat() && 4*n.repeated > n.stated }

// countKinds returns the counts for each value of f.
func (r *roles) countKinds(s *Sample, f *field) map[string]kindCounts {
	counts := map[string]kindCounts{}
	for _, rows := range r.groups {
		last := ""
		for _, i := range rows {
			kind, status := s.rows[i].text(f), s.rows[i].text(r.status.field)
			n := counts[kind]
			n.named++
			if status != "" {
				n.stated++
				if status == last {
					n.repeated++
				} else if last != "" {
					n.changed++
				}
				last = status
			}
			counts[kind] = n
		}
	}
	return counts
}

// otherKinds returns a filter that ignores the kinds of records that have no ID, have no status, or are named like
// noise, such as the event_type location_updated. It returns nil if there is no such kind.
//
// The filter uses except rather than only, so that a kind which the sample lacks is not ignored silently.
func (s *Sample) otherKinds(r *roles) *filter {
	for _, f := range s.kinds(r, vocabulary().kind) {
		counts, found := r.countKinds(s, f), &filter{field: f, except: true}
		var questions []string
		for _, kind := range f.order {
			n := counts[kind]
			isIdleUpdate := isUpdate(kind) && n.changed == 0 && n.behaveLikePings() && !s.revisesPromise(r, f, kind)
			switch {
			case n.stated == 0 && !isNoise(kind) && isStray(f.values[kind], len(s.rows)):
				continue // see dropMisfits
			case n.named == 0 && r.mayBeStep(s, f, kind):
				questions = append(questions, fmt.Sprintf("Is it right to ignore the kind %.60q? Its records have no %s. "+
					"If not, remove the kind from except, and list the path of their ID in delivery_id. %s",
					kind, r.delivery.path, rerun))
			case n.named == 0, isIdleUpdate:
			case n.stated == 0 && (!isNoise(kind) || namesStep(kind)):
				questions = append(questions, fmt.Sprintf(kindQuestion+" They name a delivery, "+
					"but have no status. If so, remove the kind from except, and set status: [%s, %s]. %s",
					kind, scalar(r.status.path), scalar(f.path), rerun))
			case !isNoise(kind):
				continue
			case n.stated > 0 && !n.mostlyRepeat():
				questions = append(questions, fmt.Sprintf("Is it right to ignore the kind %.60q? %d of its records have a new status. "+
					"If not, remove it from except.", kind, n.changed))
			case namesStep(kind):
				questions = append(questions, fmt.Sprintf("Is the kind %.60q a step of a delivery? "+
					"If so, remove it from except, and set status: %s. %s", kind, scalar(f.path), rerun))
			}
			found.listed = append(found.listed, kind)
		}
		if len(found.listed) == 0 {
			continue
		}
		found.unsure = len(questions) > 0
		found.why = cmp.Or(strings.Join(questions, " "),
			fmt.Sprintf("The kinds %.60q %s", found.listed, idleKindsEvidence))
		return found
	}
	return nil
}

// mayBeStep reports whether a kind that is not named like noise is named after a step, or has records with a status.
func (r *roles) mayBeStep(s *Sample, f *field, kind string) bool {
	hasStatus := func(one row) bool { return one.text(f) == kind && one.text(r.status.field) != "" }
	return !isNoise(kind) && (namesStep(kind) || slices.ContainsFunc(s.rows, hasStatus))
}

// revisesPromise reports whether the records of a kind state or revise a promised time.
func (s *Sample) revisesPromise(r *roles, f *field, kind string) bool {
	return s.statedBy(r, func(one *row) bool { return one.text(f) == kind }) != nil
}

// namesStep reports whether a kind is named after a step. The first step is left out, because its words also fit
// noise, as in rating_received.
func namesStep(kind string) bool {
	step := stageOf(kind)
	return step.known() && step.name != "CREATED" && !isUpdate(kind)
}

// suspectKinds returns the values of f that are kinds of records which are counted, although they only repeat the
// status. They are either pings, or steps that a coarse status does not show.
func (r *roles) suspectKinds(s *Sample, f *field) []string {
	if len(f.values) == 1 || !slices.Contains(s.kinds(r, vocabulary().kind), f) {
		return nil
	}
	counts := r.countKinds(s, f)
	return slices.DeleteFunc(slices.Clone(f.order), func(kind string) bool {
		return !counts[kind].behaveLikePings() || !namesStep(kind) && s.revisesPromise(r, f, kind)
	})
}

// doubtKinds offers a filter for the suspect kinds, and their field as the status.
func (w *writer) doubtKinds() {
	s, r := w.sample, w.roles
	for _, f := range s.kinds(r, vocabulary().kind) {
		suspects := r.suspectKinds(s, f)
		if len(suspects) == 0 {
			continue
		}
		w.ask("Records of the kinds %.60q are counted, but rarely or never change the status. %sAre they pings? Then ignore them with %s",
			suspects, s.courierAtStake(r, f, suspects), w.exceptWith(f, suspects...))
		w.askPath(keyStatus, "Does %s have the steps of a delivery, such as %s, instead of %s? If so, set status: %s.",
			w.path(f.path), examples(f), w.path(r.status.path), w.paths(f.path))
	}
}
