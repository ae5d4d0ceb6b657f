package input

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// This file reads a change event, and what it says about the row before the change.

// checkChange is checkMapped for the row of a delivery.
func (d *Decoder) checkChange(r *Record, f *fields, out *Decoded) {
	s, c := &scope{d: d, f: f, r: r}, f.change
	switch c.Op {
	case changeevent.Delete:
		s.checkDelete(out)
		return
	case changeevent.Update:
		s.resolve()
		s.dropFilledColumns()
		if f.deliveryID.Absent() { // it has only the changed columns
			f.deliveryID = cmp.Or(s.idIn(c.Before, ""), s.idWithKey(s.key()))
		}
	default:
		s.resolve()
	}
	if c.Op != changeevent.Truncate && c.Op != changeevent.Invalid && s.checkMarked(out) {
		return
	}
	switch excluded, undecided := s.applyFilters(); {
	case excluded, c.Op == changeevent.Update && s.changesNothing(), c.Op == changeevent.Truncate && !s.truncatesDeliveries():
		*out = Decoded{Outcome: IsIgnored}
	case c.Op == changeevent.Truncate:
		*out = Decoded{Outcome: IsIgnored, Cause: model.CauseTruncated}
		d.usage.noteTruncation()
	case c.Op == changeevent.Invalid:
		out.reject(model.Unreadable, fmt.Sprintf("the operation %.64q is not known in a change event of %s: if it changes no delivery, ignore it with except in the profile", c.OpName, c.Tool))
	default:
		s.check(undecided, out)
		if out.Outcome == IsEvent {
			c.second = s.removeFormerID(&out.Event)
		}
	}
}

// dropFilledColumns drops the values of an update that may be invented, because they are the same in its previous row.
// A status is invented from the column's default, so only the first status is dropped.
func (s *scope) dropFilledColumns() {
	f := s.f
	if !f.change.FillsUpdate() {
		return
	}
	previous := s.versionAlone(f.change.Before)
	for a, value := range previous.dimensions {
		if value.AsText().Text == f.dimensions[a].AsText().Text {
			f.dimensions[a] = jsonvalue.Value{}
		}
	}
	if status, _ := s.d.resolveStatus(f.status.Text); previous.status.Text != f.status.Text || status != s.d.lifecycle.First() && f.status.Text != "" {
		return
	}
	f.status = jsonvalue.Value{}
	if previous.schedule == f.schedule {
		f.schedule = schedule{}
	}
}

// idWithKey returns the delivery ID that the row has under this record key, or null if the key has no part of it.
func (s *scope) idWithKey(key string) jsonvalue.Value {
	return s.idIn(s.f.change.KeyRow(s.f.keyColumns(unwrapText(key))), key)
}

// idIn returns the delivery ID in another version of the row, or null.
func (s *scope) idIn(row, key string) jsonvalue.Value {
	other := s.f.version(row, s.f.layers)
	other.otherKey = key
	(&scope{d: s.d, f: &other, r: s.r}).resolve()
	if id := other.deliveryID.AsText(); id.Kind == gjson.String && id.Text != "" && id.Note != jsonvalue.BinaryDecimal {
		return id
	}
	return jsonvalue.Value{}
}

// version returns the fields of another version of the row. Paths that it lacks are looked up in around.
func (f *fields) version(row string, around []layer) fields {
	other, c := f.blank(), *f.change
	other.seen, other.layers = f.seen, slices.Clip(around)
	other.addRow(&c, row)
	return other
}

// versionAlone returns the fields that a row has itself: the key and the headers may describe another version.
func (s *scope) versionAlone(row string) *fields {
	other := s.f.version(row, nil)
	(&scope{d: s.d, f: &other, r: &Record{}}).resolve()
	return &other
}

// previousStatus returns the status before an update. It is UNKNOWN unless the record proves it.
func (s *scope) previousStatus() model.Status {
	status, _ := s.d.resolveStatus(s.versionAlone(s.f.change.Previous()).status.Text)
	return status
}

// changesNothing reports whether an update leaves the counts as they are: it has no status, or keeps
// a terminal one, as a rating or the removal of personal data does. Its time is then no closing time.
func (s *scope) changesNothing() bool {
	c := s.f.change
	if s.f.status.Absent() {
		clearsMark := s.f.unmarked && (c.Previous() == "" || s.wasMarked())
		return !s.f.revisesSchedule() && !clearsMark // those updates are rejected, so that they are not lost unnoticed
	}
	status, _ := s.d.resolveStatus(s.f.status.Text)
	if !s.d.lifecycle.Terminal(status) {
		return c.Overtaken && s.previousStatus() == status // which may be that of a later change
	}
	was := s.previousStatus()
	if c.closes = was != model.Unknown && was != status; was != status || !s.d.Filters() && !s.f.unmarked {
		return was == status
	}
	previous := s.f.version(c.Previous(), s.f.layers)
	before := &scope{d: s.d, f: &previous, r: s.r}
	excluded, _ := before.applyFilters()
	return !excluded && !s.wasMarked() // otherwise this version of the row counts, and the previous one did not
}

// removeFormerID returns the removal of the ID that the row of e had before an update, or nil.
func (s *scope) removeFormerID(e *model.Event) *model.Event {
	c, l := s.f.change, s.d.lifecycle
	if !s.f.mapping.followsDeletes() || c.Previous() == "" {
		return nil
	}
	id := s.idIn(c.Previous(), "").Text
	if id == e.DeliveryID || !model.ValidID(id) {
		return nil
	}
	former := &model.Event{DeliveryID: id, Status: cmp.Or(s.previousStatus(), l.First()), OccurredAt: e.OccurredAt, Sequence: e.Sequence, Sequenced: e.Sequenced}
	c.removal = idChanged
	former.Correction = c.correction(e.OccurredAt)
	former.Hash = l.HashEvent(former)
	return former
}
