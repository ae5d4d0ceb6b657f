package proposal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// keepPlausible prunes the alternatives to the delivery ID, the status and the event time, because each alternative
// becomes a question to the user. An alternative is dropped if its values do not behave as the role requires. Another
// status or time is also dropped if it only repeats the chosen field.
func (r *roles) keepPlausible(s *Sample) {
	r.delivery.others = slices.DeleteFunc(r.delivery.others, func(f *field) bool { return !r.mayBeID(s, f) })
	r.status.others = slices.DeleteFunc(r.status.others, func(f *field) bool { return !r.mayBeOtherStatus(s, f) })
	r.time.others = slices.DeleteFunc(r.time.others, func(f *field) bool { return !r.mayBeOtherTime(s, f) })
}

// maxSecondIDs bounds the length of the question about them.
const maxSecondIDs = 8

// addSecondIDs adds the IDs that correspond one to one to the chosen ID to its alternatives. They give the same counts,
// but the user's database may know a delivery by any of them.
func (r *roles) addSecondIDs(s *Sample) {
	if repeated, _ := s.repeats(r.delivery.field, r.status.field); r.delivery.given || repeated == 0 {
		return // with one event for each delivery, every unique field corresponds
	}
	all := s.deliveries(r.status.field)
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	var offered []*field
	for _, f := range append([]*field{r.delivery.field}, r.delivery.others...) {
		offered = append(offered, s.copiesOf(f)...)
	}
	for _, c := range all {
		if len(r.delivery.others) >= maxSecondIDs || c.isOneOf(offered...) || len(c.values) < minPairs {
			continue
		}
		if looksLikeID(c.field) && s.standsFor(r.delivery.field, c.field) {
			r.delivery.others, offered = append(r.delivery.others, c.field), append(offered, s.copiesOf(c.field)...)
		}
	}
}

func (r *roles) mayBeID(s *Sample, f *field) bool {
	hints := vocabulary().delivery
	chosenRepeats, _ := s.repeats(r.delivery.field, r.status.field)
	repeats, _ := s.repeats(f, r.status.field)
	switch {
	case f.n == 0 || chosenRepeats > 0 && repeats == 0:
		return false
	case f.score(vocabulary().store) > 0: // in a sample of a large market, few deliveries share a store
		return false
	case s.arrays && f.outer && !s.determines(f, r.delivery.field): // the key of a record with several deliveries
		return false
	case f.score(hints) > 0 || f.inList:
		return true
	}
	isProse := slices.ContainsFunc(f.order, func(text string) bool { return strings.Contains(text, " ") })
	return r.delivery.score(hints) <= 0 && 10*f.n >= 9*r.delivery.n && !isProse
}

func (r *roles) mayBeOtherStatus(s *Sample, f *field) bool {
	named := f.score(vocabulary().status)
	if f.n == 0 || named < 0 || holdsTimes(f) {
		return false
	}
	mirrorsStatus := s.determines(f, r.status.field) && s.determines(r.status.field, f)
	if mirrorsStatus || s.isLifecycleTopic(f) && len(f.values) <= len(r.status.values) {
		return false
	}
	changed, _ := r.changes(s, f, nil)
	chosenChanged, _ := r.changes(s, r.status.field, nil)
	behavesLikeStatus := 10*f.n >= 9*r.status.n && (changed > 0 || stages(f) > 0)
	return 2*changed >= chosenChanged && (named > 0 || behavesLikeStatus)
}

func (r *roles) mayBeOtherTime(s *Sample, f *field) bool {
	hints := vocabulary().time
	isNamedAlike := f.score(hints) >= min(1, r.time.score(hints))
	return f.n > 0 && isNamedAlike && r.differsFromEventTime(s, f)
}

func (r *roles) differsFromEventTime(s *Sample, f *field) bool {
	times, _ := s.read(f, s.formatOf(f, r.inRows))
	for i, at := range times {
		if at != 0 && r.eventTimes[i].Sub(time.Unix(0, at)).Abs() >= significant {
			return true
		}
	}
	return false
}

// askPath writes a question whose answer may be another path for a key of the profile. Other decisions depend on the
// ID, the status and the event time, so a question about these keys also tells the user to run the command again.
func (w *writer) askPath(key, format string, args ...any) {
	question := fmt.Sprintf(format, args...)
	if key == keyID || key == keyStatus || key == keyTime {
		question += " " + rerun
	}
	if key == keyID || key == keyStatus {
		w.first = append(w.first, oneLine(question))
	}
	w.ask("%s", question)
}

// stopIf puts the proposal in doubt, so that it must not be used before its questions are answered. There are two
// reasons for that: the sample speaks against the ID or the status, or an alternative would change the counts.
func (w *writer) stopIf(reason bool) { w.inDoubt = w.inDoubt || reason }

// askAlternatives writes a question if the field for a key is only a guess, and asks about the other fields that may be
// the right one.
func (w *writer) askAlternatives(key string, c choice) {
	s, r := w.sample, w.roles
	if c.given && key == keyID {
		w.repeatDivision()
	}
	if c.unsure {
		w.stopIf(key == keyID && !r.behavesLikeID(s))
		w.stopIf(key == keyStatus && !r.behavesLikeStatus(s))
		w.askPath(key, "No field clearly holds %s, so %s is a guess. The fields are %s%s. If the guess is wrong, set another path as %[1]s.",
			key, w.path(c.path), s.names(), s.exportHint())
	}
	var equivalent []*field
	for _, other := range c.others {
		path := w.path(other.path)
		switch {
		case key == keyID && s.standsFor(c.field, other):
			equivalent = append(equivalent, other)
			continue
		case key == keyID:
			path = strings.TrimSuffix(other.path, ".-1") // each element of a list is a delivery; see namesSeveral
			w.inDoubt = true
		case key == keyStatus && len(r.suspectKinds(s, other)) > 0:
			continue // see doubtKinds
		case key == keyStatus:
			w.stopIf(!r.endsAlike(s, other))
		}
		question := fmt.Sprintf("Should %s be %s, such as %s, instead of %s? If so, set that path.", key, path, examples(other), w.path(c.path))
		if slices.Contains([]string{keyID, keyStatus, keyTime, "sequence"}, key) {
			w.askPath(key, "%s", question)
		} else {
			w.askLast(question)
		}
	}
	w.askEquivalentIDs(equivalent)
}

// askEquivalentIDs offers the IDs that name the same deliveries as the chosen ID in one question. A comparison needs the
// ID of the user's database, which is no link.
func (w *writer) askEquivalentIDs(ids []*field) {
	chosen := w.roles.delivery
	var paths []string
	ending := ""
	for _, f := range ids {
		if strings.Contains(f.order[0], "://") {
			continue
		}
		paths = append(paths, strings.TrimSuffix(w.path(f.path), ".-1"))
		if f.filled() < chosen.filled() { // the events without that ID would need a filter
			ending = " " + rerun
		}
	}
	if len(paths) == 0 {
		return
	}
	question := fmt.Sprintf("Does your database know a delivery by %s instead of %s? If so, set that path as delivery_id.%s",
		strings.Join(paths, " or "), w.path(chosen.path), ending)
	w.first = append(w.first, oneLine(question)) // the next proposal takes the ID as confirmed
	w.askLast(question)
}

// doubtID writes a question if the chosen ID may identify something other than a delivery, such as an order or an
// event. repeats says that at least one ID occurs in several events.
func (w *writer) doubtID(repeats bool) {
	s, r := w.sample, w.roles
	if r.delivery.given {
		return
	}
	path, finer := w.path(r.delivery.path), r.lateParcelID(s)
	switch {
	case r.idPart != nil:
		w.inDoubt = true
		w.askPath(keyID, "The same %s starts again with another %s, so both are joined. Are those different deliveries? If not, set delivery_id: %[1]s.", path, w.path(r.idPart.path))
	case r.division.by != nil: // see askAboutIDs
		w.inDoubt = true
	case finer != nil:
		w.inDoubt = true
		w.askPath(keyID, "One %s can have several values of %s. Does that field identify the delivery? "+
			"If so, set delivery_id: %[2]s.", path, w.path(finer.path))
	case s.origin.byOtherID:
		w.inDoubt = true
		w.askPath(keyID, "The first records suggested another ID, so the sample may lack events of its deliveries. "+
			"Does %s identify the delivery? If not, set the path of the delivery's ID.", path)
	case r.divided != nil:
		w.askPath(keyID, dividedQuestion, w.path(r.divided.path), path)
	case strings.HasPrefix(r.delivery.path, "$key"):
		w.stopIf(!r.behavesLikeID(s))
		w.askPath(keyID, "Is the record key the ID of the delivery, and not that of an order with several deliveries? If not, set the path of that ID.")
	case !repeats && r.delivery.name != "_delivery_id_":
		// A table, or a compacted topic, also has each delivery once, but in various statuses.
		w.stopIf(isVagueID(r.delivery.field) || len(r.status.values) == 1 || len(s.topics) > 0)
		w.askPath(keyID, "Each value of %s occurs in only one event. Does that field identify the delivery rather than the event? "+
			"If not, set the path of the delivery's ID.", path)
	case r.delivery.unsure: // a guess already has its question
	case isVagueID(r.delivery.field) && r.reusedIDs(s) > max(2, len(r.groups)/10):
		w.inDoubt = true
		w.askPath(keyID, "Many values of %s begin again after an end. Does that field identify the delivery, and not a "+
			"vehicle or a person? If not, set the path of the delivery's ID.", path)
	case !isNamedLikeID(r.delivery.field):
		w.stopIf(!r.behavesLikeID(s))
		w.askPath(keyID, "%s is not named like the ID of a delivery. Does it identify the delivery? If not, set the path of the delivery's ID.", path)
	case r.delivery.values[""] > 0 && r.dimensions[model.OrderID].field != nil:
		w.askPath(keyID, "%d events have an empty %s, so a delivery counts only once it has one. "+
			"Should orders be counted instead? If so, set delivery_id: %s.",
			r.delivery.values[""], path, w.path(r.dimensions[model.OrderID].path))
	}
}

// checkIDs checks the deliveries of a profile once. Its later keys change no delivery ID.
func (w *writer) checkIDs(p *input.Profile) *idFindings {
	if s := w.sample; s.ids == nil {
		s.ids = new(s.checkIDs(decoderOf(p)))
	}
	return w.sample.ids
}

// askAboutIDs returns the questions that [Sample.checkIDs] raises. They stop the proposal, unless the user has chosen the ID.
func (w *writer) askAboutIDs(p *input.Profile) (comments string) {
	for _, text := range w.checkIDs(p).texts {
		question := oneLine(text + ". " + rerun)
		w.stopIf(!w.roles.delivery.given)
		w.first, comments = append(w.first, question), comments+"# ? "+question+"\n"
	}
	return comments
}

var questionLine = regexp.MustCompile(`(?m)^ *# \? (.*)\n`)

// withFirstQuestions removes all other questions from text if the ID or the status is in doubt. The other
// questions may be meaningless until the ID and the status are settled.
func (w *writer) withFirstQuestions(text string) string {
	if !w.inDoubt {
		return text
	}
	return questionLine.ReplaceAllStringFunc(text, func(line string) string {
		if slices.Contains(w.first, questionLine.FindStringSubmatch(line)[1]) {
			return line
		}
		return ""
	})
}
