package input

import (
	"cmp"
	"slices"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

// The setting removed says which records remove their delivery: those with a flag, a time that is set, or no new row.
// Such a record becomes a delete that keeps its own time.

const (
	settingRemoved = "removed"
	// anyValue stands for each value that is set among those of an entry of removed.
	anyValue = "$set"
	// byMark is the author of the correction that a marked record becomes.
	byMark changeevent.Tool = "the profile"
)

// markState is what a record says about the fields of the setting removed.
type markState uint8

const (
	withoutMark     markState = iota // it has none of them
	unmarked                         // it has one, and no entry matches
	markedByAbsence                  // an entry matches only because its field is missing
	marked
)

func (s *scope) findMark() (state markState) {
	for i := 0; s.f.mapping != nil && i < len(s.f.mapping.marks); i++ {
		entry := &s.f.mapping.marks[i]
		v := s.find(entry.path)
		exists := !v.Absent() || s.has(entry.path) || s.isDropped(entry.path)
		switch matches := entry.matches(v) || slices.Contains(entry.values, anyValue) && isSet(v); {
		case isUnavailable(v):
		case matches && exists:
			return marked
		case matches:
			state = markedByAbsence
		case exists:
			state = max(state, unmarked)
		}
	}
	return state
}

// isSet reports whether v is more than what a column holds until it is set: null, false, or an empty, zero or endless time.
func isSet(v jsonvalue.Value) bool {
	return !v.Absent() && !isUnset(v) && !timeparse.IsUnset(v.Text)
}

// has reports whether the event or an object around it has a member at p, even if that is null.
func (s *scope) has(p jsonpath.Path) bool {
	kind := plainLayer
	if p.Root() == jsonpath.Value {
		p, kind = p[1:], wholeValue
	}
	return slices.ContainsFunc(s.f.layers, func(l layer) bool { return l.kind == kind && p.Exists(s.f.index, gjson.Parse(l.raw)) })
}

// checkMarked decodes a record that removes its delivery, and returns false for any other record.
func (s *scope) checkMarked(out *Decoded) bool {
	f, l := s.f, s.d.lifecycle
	state := s.findMark()
	f.unmarked = state == unmarked
	if state < markedByAbsence {
		return false
	}
	s.resolve()
	removal := &change{Change: changeevent.Change{Tool: byMark, Op: changeevent.Delete}, removal: model.RowMarked, keyOnly: f.status.Absent()}
	own := f.change
	if removal.keyOnly { // so the filters skip the columns that it lacks
		f.change = removal
	}
	excluded, _ := s.applyFilters()
	if f.deliveryID.Absent() {
		f.change = cmp.Or(own, removal)
		f.deliveryID = s.idOfMarked()
	}
	f.change = own
	switch {
	case excluded:
		*out = Decoded{Outcome: IsIgnored}
		return true
	case f.deliveryID.Absent() && state == markedByAbsence: // a heartbeat, for example
		return false
	case f.deliveryID.Absent():
		out.reject(model.MissingField, "delivery_id is missing in a record that removes its delivery: "+removal.adviceOnDeletes())
		out.Cause = model.CauseDeleteWithoutID
		return true
	}
	was, _ := s.d.resolveStatus(f.status.AsText().Text)
	if was == model.Unknown || l.Terminal(was) { // a cleanup, unless the table has the delivery as live
		was, removal.keyOnly = model.Unknown, true
		f.dimensions = [model.NumDimensions]jsonvalue.Value{}
	}
	f.status, f.eventID, f.schedule = textValue(f.mapping.statusOfDelete(l, was, model.RowMarked)), jsonvalue.Value{}, schedule{}
	if f.occurredAt.Absent() && (own == nil || !own.Committed.Exists()) {
		removal.undated = true
		f.occurredAt = textValue(time.Unix(0, max(s.r.Timestamp, MinEventTime)).UTC().Format(time.RFC3339Nano))
	}
	f.mark = removal
	s.check(false, out)
	return true
}

// idOfMarked returns the delivery ID of a marked record whose value lacks it.
func (s *scope) idOfMarked() jsonvalue.Value {
	if id := s.idOfKey(); !id.Absent() {
		return id
	}
	c := *s.f.change
	c.inRow, c.Field = true, s.f.mapping.rowField()
	s.f.change = &c
	return s.idWithKey(s.key())
}

// applyMark makes e the removal of its delivery. Setting a mark need not change the row's time or version, so e must win a tie.
func (f *fields) applyMark(e *model.Event) {
	_, logged := sequenceOf(f.position)
	if !logged || !f.sequence.Absent() {
		e.Sequence, e.Sequenced = e.Sequence+1, true
	}
	f.mark.reportedAt, e.ReportedAt, e.ReportedIn = e.ReportedAt, 0, 0
	e.Correction = f.mark.correction(e.OccurredAt)
}

// wasMarked reports whether the row was marked before an update.
func (s *scope) wasMarked() bool {
	previous := s.f.version(s.f.change.Previous(), nil)
	return (&scope{d: s.d, f: &previous, r: &Record{}}).findMark() == marked
}
