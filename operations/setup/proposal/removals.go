package proposal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"deliverystat/codecs/changeevent"
)

// anySet is the value in an entry of removed that matches any value that is set, such as any time in deleted_at.
const anySet = "$set"

// removal is an entry of the profile's key removed, such as is_deleted: [true]. A record that matches an entry takes
// its delivery out of the counts. This file calls such a record marked.
type removal struct {
	path     string
	listed   []string // as YAML
	evidence string
	unsure   bool // the entry is written with a question
	offered  bool // the entry is not written, and a question offers it

	marks func(*row) bool
}

// dropRemovals finds the records that remove their delivery, and stores the entries for them in s.removals. It drops
// the marked rows from the sample, because those rows say nothing about statuses. The rows of an entry that is only
// offered stay. If no event would remain, all entries are discarded. dropRemovals reports whether it dropped a row.
func (s *Sample) dropRemovals(r *roles) bool {
	if found := cmp.Or(s.deleteOperation(r), s.missingRow(r)); found != nil {
		s.findIDOfRemovals(r, found.marks)
		s.removals = append(s.removals, found)
	}
	for _, f := range slices.Concat(s.fields, s.alwaysNull()) {
		if found := s.softDelete(r, f); found != nil {
			s.removals = append(s.removals, found)
		}
	}
	dropped := func(one *row) bool {
		return slices.ContainsFunc(s.removals, func(found *removal) bool { return !found.offered && found.marks(one) })
	}
	if !slices.ContainsFunc(s.rows, func(one row) bool { return !dropped(&one) && one.text(r.delivery.field) != "" }) {
		s.removals = nil
	}
	size := len(s.rows)
	if len(s.removals) > 0 {
		s.drop(dropped)
	}
	return len(s.rows) < size
}

// deleteOperation looks for a field that names a delete in an envelope that the decoder does not know, such as
// DynamoDB's eventName: REMOVE. At least half of the marked records must be the last of their delivery.
func (s *Sample) deleteOperation(r *roles) *removal {
	n := vocabulary()
	for _, f := range s.fields {
		mayBeOperation := f != r.status.field && !f.inList && len(f.values) <= fewValues
		if r.inRows || !mayBeOperation || !n.operation.MatchString(f.name) {
			continue
		}
		values := slices.DeleteFunc(slices.Clone(f.order), func(text string) bool {
			return !n.deletion.MatchString(words(text))
		})
		if len(values) == 0 {
			continue
		}
		found := &removal{path: f.path, marks: func(one *row) bool { return slices.Contains(values, one.text(f)) }}
		marked, last := s.countRemovals(r, found.marks)
		if marked == 0 || 2*last < marked {
			continue
		}
		for _, text := range values {
			found.listed = append(found.listed, scalar(text))
		}
		found.unsure = !slices.ContainsFunc(f.order, func(text string) bool { return n.write.MatchString(words(text)) })
		found.evidence = fmt.Sprintf("%d records name a delivery, and have %s as their %s.", marked, strings.Join(values, " or "), f.path)
		return found
	}
	return nil
}

// missingRow looks for deletes that show only by the absence of the new row: records that name a delivery, but lack the
// object, such as after or new_image, in which the other records have their status.
func (s *Sample) missingRow(r *roles) *removal {
	object := r.status.path
	for object != "" && !vocabulary().newRow.MatchString(words(object[strings.LastIndexByte(object, '.')+1:])) {
		object = parentOf(object)
	}
	if object == "" {
		return nil
	}
	copies := s.copiesOf(r.delivery.field)
	inRow := func(v value) bool { // the ID may have been merged in from another path
		return strings.HasPrefix(v.field.path, object+".") && v.field != r.delivery.field
	}
	found := &removal{path: object, listed: []string{"null"}}
	found.marks = func(one *row) bool { // a heartbeat has no row either, but names no delivery
		return !slices.ContainsFunc(one.values, inRow) && one.firstText(copies) != ""
	}
	marked, _ := s.countRemovals(r, found.marks)
	if marked == 0 {
		return nil
	}
	found.evidence = fmt.Sprintf("%d records name a delivery, and have no %s.", marked, object)
	return found
}

// countRemovals returns how many marked rows name a delivery. last is how many of those rows are not followed by an
// unmarked row of the same delivery.
func (s *Sample) countRemovals(r *roles, marks func(*row) bool) (marked, last int) {
	copies := s.copiesOf(r.delivery.field)
	for i := range s.rows {
		id := s.rows[i].firstText(copies)
		if id == "" || !marks(&s.rows[i]) {
			continue
		}
		marked++
		if !slices.ContainsFunc(r.groups[id], func(other int) bool { return other > i && !marks(&s.rows[other]) }) {
			last++
		}
	}
	return marked, last
}

// copiesOf returns id, and the fields that have the same values, such as the key and the ID of the previous row.
func (s *Sample) copiesOf(id *field) []*field {
	copies := []*field{id}
	for _, f := range s.fields {
		differs := func(one row) bool { return one.text(f) != "" && one.text(id) != "" && one.text(f) != one.text(id) }
		if f != id && overlap(f, id) > 0 && !slices.ContainsFunc(s.rows, differs) {
			copies = append(copies, f)
		}
	}
	return copies
}

// findIDOfRemovals adds another path to the delivery ID if marked records need one. For example, a delete has its ID in
// before.id, while the other records have after.id. No path is added if the record key is the ID.
func (s *Sample) findIDOfRemovals(r *roles, marks func(*row) bool) {
	id := r.delivery.field
	for _, f := range s.copiesOf(id)[1:] {
		if slices.ContainsFunc(s.rows, func(one row) bool {
			lacksID := marks(&one) && one.text(id) == ""
			return lacksID && one.text(f) != "" && one.soleKey() != one.text(f)
		}) {
			s.merge(id, f)
		}
	}
}

// alwaysNull returns the columns for soft deletes that no row of the sample has set.
func (s *Sample) alwaysNull() []*field {
	return slices.DeleteFunc(slices.Clone(s.nulls), func(f *field) bool { return s.byPath[f.path] != nil })
}

// softDelete returns the entry for f if f is a column that marks its row as deleted, and otherwise nil.
//
// A name such as is_deleted or deleted_at is enough, even if no row of the sample is marked. A name such as archived or
// active needs evidence: a delivery that gets the mark while its status is not terminal. With either name, the entry is at
// most offered if the sample shows the mark together with closings, because the entry would remove those closed
// deliveries from the counts.
func (s *Sample) softDelete(r *roles, f *field) *removal {
	n := vocabulary()
	named := best(n.softDelete, f.name)
	isOfTool := f.path == "__deleted" // the decoder reads Debezium's mark as a delete
	if named == 0 || isOfTool || !isBeside(f, r.status.field) {
		return nil
	}
	isMark := func(text string) bool { return text != "" && n.unset.MatchString(text) == (named < 0) }
	found := &removal{path: f.path, marks: func(one *row) bool { return isMark(one.text(f)) }}
	alone, withEnd := r.countMarks(s, found.marks)
	found.listed = marksOf(f, isMark)
	if named < 0 && found.listed[0] == anySet { // that would match the rows that are not deleted
		return nil
	}
	found.unsure = named < 1
	found.offered = r.kind == historyTable || withEnd > 0
	found.evidence = fmt.Sprintf("%s looks like the mark of a deleted row. %d unfinished deliveries get it.", f.path, alone)
	if withEnd > 0 {
		found.evidence += fmt.Sprintf(" %d get it with their last status, and would not count as closed.", withEnd)
	}
	if alone == 0 && (found.unsure || found.offered) {
		return nil
	}
	return found
}

// isBeside reports whether f is in the same object as other, or in an enclosing object. A mark elsewhere is about
// something else: customer.deleted does not remove the delivery.
func isBeside(f, other *field) bool {
	object := parentPath(f)
	if isTypeTag(f.path) {
		object = parentOf(object)
	}
	return object == "" || strings.HasPrefix(other.path, object+".")
}

// countMarks counts the deliveries whose last rows are marked. alone counts the deliveries that get the mark while
// their status is not terminal. withEnd counts the deliveries that get the mark in the same row as a new status that is
// terminal or has an unknown name.
func (r *roles) countMarks(s *Sample, marks func(*row) bool) (alone, withEnd int) {
	for _, rows := range r.groups {
		first := len(rows)
		for first > 0 && marks(&s.rows[rows[first-1]]) {
			first--
		}
		if first == len(rows) {
			continue
		}
		status := s.rows[rows[first]].text(r.status.field)
		stage := stageOf(status)
		changed := first > 0 && status != "" && status != s.rows[rows[first-1]].text(r.status.field)
		switch {
		case changed && (stage.terminal || !stage.known()):
			withEnd++
		case !stage.terminal && (first > 0 || stage.known()):
			alone++
		}
	}
	return alone, withEnd
}

// marksOf returns the values that the entry for f lists. For a flag, these are the values that mark a row. If no row is
// marked, they are the opposites of the values in the sample: true for false. For any other column, such as a time, the
// list is $set.
func marksOf(f *field, isMark func(string) bool) (listed []string) {
	n := vocabulary()
	marks := slices.DeleteFunc(slices.Clone(f.order), func(text string) bool { return !isMark(text) })
	if len(marks) == 0 && !n.dated.MatchString(f.name) {
		opposites := map[string]string{"false": "true", "False": "True", "FALSE": "TRUE", "f": "t", "F": "T", "0": "1", "n": "y", "N": "Y", "no": "yes", "No": "Yes", "NO": "YES", "AA==": "AQ=="}
		for _, text := range f.order {
			if opposites[text] != "" {
				marks = append(marks, opposites[text])
			}
		}
	}
	if len(marks) == 0 || slices.ContainsFunc(marks, func(text string) bool { return !n.flag.MatchString(text) }) {
		return []string{anySet}
	}
	for _, text := range marks {
		if f.texts > 0 {
			text = scalar(text)
		}
		listed = append(listed, text)
	}
	return listed
}

// deleteWithoutCommit returns an entry of removed that matches the deletes of the sample's change stream, or nil if the
// tool has no such entry. The entry replaces the key deleted when the commit times are wrong, because that key would
// use the commit times.
func (s *Sample) deleteWithoutCommit() *removal {
	entry, known := map[changeevent.Tool][2]string{
		changeevent.Debezium:  {"op", "d"},
		changeevent.Flattened: {"__deleted", "true"},
		changeevent.Maxwell:   {"type", "delete"},
		changeevent.Canal:     {"type", "DELETE"},
		changeevent.DMS:       {"metadata.operation", "delete"},
		changeevent.MongoDB:   {"operationType", "delete"},
		changeevent.Webhook:   {"type", "DELETE"},
	}[s.tool]
	if !known {
		return nil
	}
	path := entry[0]
	if s.byPath[path] != nil { // a column has the same name
		path = "$value." + path
	}
	return &removal{path: path, listed: entry[1:], evidence: "A deleted row leaves the counts. The key deleted would use the commit times."}
}

// removed writes the entries of removed, and offers those for which the evidence is too weak.
func (w *writer) removed() {
	all := w.sample.removals
	if w.sample.shift != 0 && w.roles.inRows && w.roles.kind != historyTable {
		if found := w.sample.deleteWithoutCommit(); found != nil {
			all = append(slices.Clip(all), found)
		}
	}
	header := "  removed:\n"
	var questions []string
	for _, found := range all {
		entry := fmt.Sprintf("%s: [%s]", w.paths(found.path), strings.Join(found.listed, ", "))
		switch {
		case found.offered:
			questions = append(questions, fmt.Sprintf("%s Does such a record take its delivery out of the counts? If so, add removed: {%s}", found.evidence, entry))
			continue
		case found.unsure:
			w.line("%s    # ? %s Does such a record take its delivery out of the counts? If not, delete %s from removed.", header, oneLine(found.evidence), oneLine(entry))
		default:
			w.line("%s    # %s", header, oneLine(found.evidence))
		}
		w.line("    %s", entry)
		header = ""
	}
	for _, question := range questions {
		w.ask("%s", question)
	}
}
