package codecs

import (
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/internal/base/changeevent"
)

// This file reads what a change event says about the row before the change.

// headerNewKey is on the delete with which Debezium starts the update of a primary key.
const headerNewKey = "__debezium.newkey"

// The reasons of removals, which rows and summaries show.
const (
	rowDeleted = "the row was deleted"
	idChanged  = "the row has another delivery ID now"
)

// checkChange is checkMapped for the row of a delivery, from semantics version 4.
func (d *Decoder) checkChange(r *Record, f *fields, out *Decoded) {
	s, c := &scope{d: d, f: f, r: r}, f.change
	if c.Op == changeevent.Delete {
		if s.resolve(); s.statusIsOperation() {
			f.change = nil
			d.checkMapped(r, f, out)
			return
		}
		f.addRow(c, c.Row)
	}
	excluded, undecided := s.applyFilters()
	if excluded {
		*out = Decoded{Outcome: IsIgnored}
		return
	}
	s.resolve()
	if c.Op == changeevent.Delete && !s.applyDelete() || c.Op == changeevent.Update && s.changesNothing() {
		*out = Decoded{Outcome: IsIgnored}
		return
	}
	s.check(undecided, out)
	if out.Outcome == IsEvent && c.Op == changeevent.Update && f.mapping.followsDeletes() {
		c.former = s.removeFormerID(&out.Event)
	}
}

// statusIsOperation reports whether the profile reads the operation of a delete as its status.
func (s *scope) statusIsOperation() bool {
	f, c := s.f, s.f.change
	operation, _, _ := strings.Cut(f.status.Text, joinSeparator)
	if c.OpName == "" || !strings.EqualFold(operation, c.OpName) {
		return false
	}
	status, _ := s.d.resolveStatus(f.status.Text)
	return status != Unknown || !c.inRow && !f.mapping.followsDeletes()
}

// applyDelete turns a deleted row into an event, and returns false if the record is ignored.
func (s *scope) applyDelete() bool {
	f, c, l := s.f, s.f.change, s.d.lifecycle
	if f.status.Text == "" { // PostgreSQL sends the columns beside the key as null or empty
		f.attributes, f.occurredAt, f.sequence = [NumAttributes]jsonvalue.Value{}, jsonvalue.Value{}, jsonvalue.Value{}
	}
	was, _ := s.d.resolveStatus(f.status.Text)
	newKey, keyChanged := s.header(headerNewKey)
	if !keyChanged && (!f.mapping.followsDeletes() || l.Terminal(was)) {
		return false // a cleanup
	}
	if f.deliveryID = f.deliveryID.AsText(); f.deliveryID.Text == "" {
		f.deliveryID = s.idWithKey(s.key())
	}
	switch {
	case keyChanged:
		if id := s.idWithKey(newKey); id.Absent() || id.Text == f.deliveryID.Text {
			return false // the insert that follows continues the delivery
		}
		c.removal = idChanged
	case f.mapping.removesDeleted:
		c.removal = rowDeleted
	}
	if f.deleted, f.eventID = true, (jsonvalue.Value{}); c.removal != "" {
		f.status = textValue(l.Name(l.orFirst(was)))
	} else {
		f.status = textValue(f.mapping.deleted)
	}
	return true
}

// orFirst replaces UNKNOWN. A removal needs a status, although its delivery is not counted under it.
func (l *Lifecycle) orFirst(s Status) Status {
	if s == Unknown {
		return l.First()
	}
	return s
}

// idWithKey returns the delivery ID that the row has under this record key, or null if the key
// has no part of it.
func (s *scope) idWithKey(key string) jsonvalue.Value {
	c := s.f.change
	return s.idIn(c.KeyRow(s.f.keyColumns(unwrapText(key))), key)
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

// previousStatus returns the status before an update. It is UNKNOWN unless the record proves it.
func (s *scope) previousStatus() Status {
	row := s.f.change.Previous()
	if row == "" {
		return Unknown
	}
	previous := s.f.version(row, nil)
	(&scope{d: s.d, f: &previous, r: &Record{}}).resolve() // the key and the headers describe the new row
	status, _ := s.d.resolveStatus(previous.status.Text)
	return status
}

// changesNothing reports whether an update leaves the counts as they are: it has no status, or keeps
// a terminal one, as a rating or the removal of personal data does. Its time is then no closing time.
func (s *scope) changesNothing() bool {
	c := s.f.change
	if s.f.status.Absent() {
		return c.Partial && !s.f.revisesSchedule() // that update is rejected, so that it is not lost unnoticed
	}
	status, _ := s.d.resolveStatus(s.f.status.Text)
	if !s.d.lifecycle.Terminal(status) {
		return false
	}
	was := s.previousStatus()
	if c.closes = was != Unknown && was != status; was != status || !s.d.Filters() {
		return was == status
	}
	previous := s.f.version(c.Previous(), s.f.layers)
	excluded, _ := (&scope{d: s.d, f: &previous, r: s.r}).applyFilters()
	return !excluded // otherwise this is the first version of the row that counts
}

// removeFormerID returns the removal of the ID that the row of e had before an update, or nil.
func (s *scope) removeFormerID(e *Event) *Event {
	row := s.f.change.Previous()
	if row == "" {
		return nil
	}
	id := s.idIn(row, "").Text
	if id == e.DeliveryID || !ValidID(id) {
		return nil
	}
	l := s.d.lifecycle
	former := &Event{DeliveryID: id, Status: l.orFirst(s.previousStatus()), OccurredAt: e.OccurredAt, Sequence: e.Sequence, Sequenced: e.Sequenced}
	former.Correction = s.f.change.correction(idChanged, e.OccurredAt)
	former.Hash = l.HashEvent(former)
	return former
}

func (c *change) correction(reason string, at int64) *Correction {
	return &Correction{Kind: CorrectionRemove, By: string(c.Tool), Reason: reason, AsOf: time.Unix(0, at).UTC()}
}

// adviceOnDeletes says how to make the tool send the whole of a deleted row.
func (c *change) adviceOnDeletes() string {
	if c.IsDocument() {
		return "enable changeStreamPreAndPostImages on the collection, and pre-images in the connector"
	}
	return "on PostgreSQL, set REPLICA IDENTITY FULL on the table"
}

// adviceOnUpdates says how to make the tool send the whole of an updated row.
func (c *change) adviceOnUpdates() string {
	if c.IsDocument() {
		return "have the connector send the full document of updates"
	}
	return "have the database log all columns of updates"
}
