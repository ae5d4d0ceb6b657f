package proposal

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
)

// A batch is a record with a list of events that each have a delivery ID. The profile names the list in the key events.
// The sample reads a batch as the decoder does: each element is a row whose paths start at the element, and a field that
// the element lacks is taken from around the list.

const needsSources = "so its topic has to be read with --sources."

// splitLists collects the sample again if one record stands for several events, with a row for each. Until then, the
// sample has only one element of each list. splitLists reports whether the rows have changed.
func (s *Sample) splitLists(r *roles) bool {
	all := &Sample{given: s.given, origin: s.origin}
	if r.namesSeveral(s) {
		path := r.delivery.path[:strings.LastIndex(r.delivery.path, ".-1")]
		if r.delivery.outer || r.delivery.path == path+".-1" {
			all.each = path
		} else {
			all.batch = path
		}
	} else {
		all.batch = cmp.Or(s.occasionalBatch(r), s.keyedBatch(r))
	}
	if all.each == "" && all.batch == "" {
		all.batch, all.isHistory = s.unreadHistory(r), true
	}
	if all.each == "" && all.batch == "" {
		return false
	}
	if all.batch != "" && s.given.stopped && !s.given.has("events") {
		all.forgetPathsIntoBatch()
	}
	for i := range s.examined {
		all.Add(&s.examined[i])
	}
	all.records, all.examined = s.records, s.examined
	*s = *all
	return true
}

// forgetPathsIntoBatch removes the optional keys of the given profile that read one element of the batch. A proposal in
// doubt has guessed them while it took the list for the history of one delivery.
func (s *Sample) forgetPathsIntoBatch() {
	g := &s.given
	g.section = maps.Clone(g.section) // other samples share it
	for key := range g.section {
		isRequired := key == keyID || key == keyStatus || key == keyTime
		if !isRequired && slices.ContainsFunc(g.paths(key), func(path string) bool { return s.withinElement(path) != "" }) {
			g.remove(key)
		}
	}
}

// occasionalBatch returns the path of a list whose elements have the ID and the status at the same paths as the other
// records, which are single events. It returns "" if there is no such list.
func (s *Sample) occasionalBatch(r *roles) string {
	for _, path := range slices.Sorted(maps.Keys(s.lists)) {
		id := s.byPath[path+".-1."+r.delivery.path]
		if id == nil || id.outer || s.byPath[path+".-1."+r.status.path] == nil {
			continue
		}
		hasBoth := func(one row) bool { return one.text(id) != "" && one.text(r.delivery.field) != "" }
		if !slices.ContainsFunc(s.rows, hasBoth) { // else the list is a history of the record's delivery
			return path
		}
	}
	return ""
}

// keyedBatch returns the path of the list that has the status, if the record key was taken for the delivery ID although
// the elements name different deliveries. Otherwise it returns "". One element of each list cannot show that difference,
// so keyedBatch collects all elements.
func (s *Sample) keyedBatch(r *roles) string {
	end := strings.LastIndex(r.status.path, ".-1.")
	if end < 0 || !r.delivery.outer || r.delivery.given {
		return ""
	}
	all := &Sample{origin: s.origin, batch: r.status.path[:end]}
	for i := range s.examined {
		all.Add(&s.examined[i])
	}
	split, key := all.findRoles(), all.byPath[r.delivery.path]
	if !split.found() || key == nil || !all.isInElement(split.delivery.field) {
		return ""
	}
	isID := split.delivery.score(vocabulary().delivery) >= 1 || split.behavesLikeID(all)
	if !isID || all.determines(key, split.delivery.field) {
		return ""
	}
	return all.batch
}

// unreadHistory returns the path of the list that has the status, if its newest elements do not stand for the others.
// That is so if they have each delivery in only one status, as the responses of a tracking API do, or if they lack some
// status. Otherwise it returns "".
func (s *Sample) unreadHistory(r *roles) string {
	path, _, inList := strings.Cut(r.status.path, ".-1.")
	l := s.lists[path]
	if !inList || r.status.outer || l == nil || !l.several {
		return ""
	}
	mayBeEvents := s.given.value("events") == path || l.timed > 0 && !r.status.given // writer.events asks about the others
	if !mayBeEvents {
		return ""
	}
	all := &Sample{origin: s.origin, batch: path}
	for i := range s.examined {
		all.Add(&s.examined[i])
	}
	status := all.byPath[strings.TrimPrefix(r.status.path, path+".-1.")]
	changed, _ := r.changes(s, r.status.field, nil)
	if status != nil && (changed == 0 || len(status.values) > len(r.status.values)) {
		return path
	}
	return ""
}

// rowsOfBatch returns a row for each event of an object. record has the values of the envelopes, and limit bounds
// the number of rows. An object without the list is one event.
func (s *Sample) rowsOfBatch(object gjson.Result, record row, limit int) (rows []row) {
	s.elements = gjson.Result{}
	record.values = slices.Clone(record.values)
	s.collect(object, place{around: true}, &record.values)
	if !s.elements.IsArray() {
		return []row{record}
	}
	name := s.batch[strings.LastIndexByte(s.batch, '.')+1:]
	for _, element := range s.elements.Array() {
		element = unquoted(element)
		if !element.IsObject() || len(rows) > limit {
			continue
		}
		one := record
		one.values = slices.Clone(record.values)
		s.collect(element, place{batch: name}, &one.values) // of two values of a field, the last counts
		rows = append(rows, one)
	}
	return rows
}

// withinElement returns the rest of a path that leads into one element of the batch, such as due for scans.0.due.
// It returns "" for another path.
func (s *Sample) withinElement(path string) string {
	rest, inList := strings.CutPrefix(path, s.batch+".")
	index, rest, _ := strings.Cut(rest, ".")
	if _, err := strconv.Atoi(index); !inList || err != nil {
		return ""
	}
	return rest
}

// isInElement reports whether the sample has batches, and f is a field of their events.
func (s *Sample) isInElement(f *field) bool { return s.batch != "" && !f.around && !f.outer }

// isTimeOfBatch reports whether the chosen event time is the same for all events of a batch, and f is not.
func (r *roles) isTimeOfBatch(s *Sample, f *field) bool {
	return r.time.field != nil && !s.isInElement(r.time.field) && s.isInElement(f)
}

// events handles records whose status or delivery ID is in a list. If each element is an event, it writes the key
// events. Otherwise it explains how the list is read, or asks if the sample does not show the order of the list.
func (w *writer) events() {
	s, r := w.sample, w.roles
	path, _, inList := strings.Cut(r.status.path, ".-1.")
	l := cmp.Or(s.lists[path], &list{})
	isUnordered := l.notFirst > 0 && l.notLast > 0
	switch {
	case s.batch != "":
		w.eventsAt(s.batch)
		w.doubtOuterLists()
	case r.delivery.path == s.each+".-1" && !r.delivery.outer:
		w.line("  # A record names a list of deliveries, %s", needsSources)
		r.delivery.path = s.each
	case !inList || r.status.outer:
	case isUnordered || s.given.value("events") == path:
		w.eventsAt(path)
	case l.timed == 0:
		w.ask("%s is a list whose order the sample does not show: its last element is used. Or is each element an event (events: %s)?", path, scalar(path))
	default:
		w.line("  # %s is a history. Its times show at which end the newest element is.", oneLine(path))
	}
}

func (w *writer) eventsAt(path string) {
	w.line("  # A record holds a list of events, %s\n  events: %s", needsSources, w.paths(path))
	w.list = path
}

// doubtOuterLists asks about each list that holds several batches, as routes does for routes.-1.stops. A path reads
// only one of them, so the events of the others are lost.
func (w *writer) doubtOuterLists() {
	s := w.sample
	for _, path := range slices.Sorted(maps.Keys(s.lists)) {
		if s.lists[path].several && strings.HasPrefix(s.batch, path+".-1") {
			w.ask("Some records have several elements in %s, but only the events of one element are counted. "+
				"Can the producer send a record for each element?", w.path(path))
		}
	}
}

// doubtEventPaths returns the warnings of a profile with a list of events as questions. A given path is kept even if it
// reads one element for all events of a record.
func doubtEventPaths(p *input.Profile) (comments string) {
	if !p.Several() {
		return ""
	}
	for _, warning := range p.Warnings() {
		comments += "# ? Is the given profile right? In that profile, " + oneLine(warning) + "\n"
	}
	return comments
}
