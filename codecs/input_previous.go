package codecs

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/internal/changeevent"
)

// This file reads what a change event says about the row before the change.

// headerNewKey is on the delete with which Debezium starts the update of a primary key.
const headerNewKey = "__debezium.newkey"

// The reasons of corrections, which rows and summaries show.
const (
	rowDeleted    = "the row was deleted"
	idChanged     = "the row has another delivery ID now"
	closedEarlier = "the row had closed before it was written"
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
		s.readDeletedRow()
	}
	excluded, undecided := s.applyFilters()
	if c.Op != changeevent.Delete {
		s.resolve()
	}
	if excluded || c.Op == changeevent.Delete && !s.applyDelete() || c.Op == changeevent.Update && s.changesNothing() {
		*out = Decoded{Outcome: IsIgnored}
		return
	}
	if c.Op == changeevent.Truncate {
		*out = Decoded{Outcome: IsIgnored, Cause: CauseTruncated}
		d.usage.noteTruncation()
		return
	}
	if c.Op == changeevent.Update && f.deliveryID.Absent() { // it has only the changed columns
		f.deliveryID = cmp.Or(s.idIn(c.Before, ""), s.idWithKey(s.key()))
	}
	if s.check(undecided, out); out.Outcome == IsEvent {
		c.second = s.secondEvent(out.Event)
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

// readDeletedRow adds the fields of a deleted row. If its columns may be invented, only those of the key count.
func (s *scope) readDeletedRow() {
	f, c := s.f, s.f.change
	f.addRow(c, c.Row)
	s.resolve()
	c.keyOnly = f.status.Text == ""
	if f.deliveryID = f.deliveryID.AsText(); c.FillsColumns() {
		s.dropInventedColumns()
	}
	if f.deliveryID.Text == "" {
		f.deliveryID = s.idWithKey(s.key())
	}
}

// dropInventedColumns reduces a deleted row to its key, unless another column has a value that is no default: a real
// event time or, in a row that has none, the delivery ID.
func (s *scope) dropInventedColumns() {
	f, c := s.f, s.f.change
	key, keyed := f.keyColumns(unwrapText(s.key())), false
	isOther := func(name string) bool {
		return !f.index.Member(key, name).Exists() && (c.Field != "" || c.HoldsRow(name))
	}
	others := changeevent.Columns(c.Row, func(name string, value gjson.Result) bool {
		keyed = keyed || f.index.Member(key, name).Exists() && !isZero(value.String())
		return isOther(name)
	})
	row := s.versionAlone(others)
	at, id := row.occurredAt, row.deliveryID.AsText()
	if (id.Absent() || !isZero(id.Text)) && !isZero(at.Text) || at.Absent() && keyed && !isZero(id.Text) && !strings.Contains(others, `"1970-01-01T`) {
		return
	}
	known := changeevent.Columns(c.Row, func(name string, _ gjson.Result) bool { return !isOther(name) })
	layers := make([]layer, len(f.layers))
	for i, l := range f.layers {
		layers[i] = layer{raw: strings.Replace(l.raw, c.Row, known, 1), kind: l.kind}
	}
	f.layers, f.status, c.keyOnly = layers, s.versionAlone(known).status, true
	c.mayMove = len(key.Map()) > max(1, len(cmp.Or(f.mapping.rule("delivery_id"), &mappingRule{}).parts))
	// A key that has no real column of the row is not the one by which the log names it, and the ID may be.
	if keyed && f.deliveryID.Note != jsonvalue.BinaryDecimal || isZero(f.deliveryID.Text) {
		f.deliveryID = s.idIn(known, s.key())
	}
}

// isZero reports whether text is what Debezium sends for a string, a number, a UUID or a time without a default, also if joined.
func isZero(text string) bool {
	return strings.Trim(text, "0.-:") == "" || strings.HasPrefix(text, "1970-01-01")
}

// applyDelete turns a deleted row into an event, and returns false if the record is ignored.
func (s *scope) applyDelete() bool {
	f, c, l := s.f, s.f.change, s.d.lifecycle
	if c.keyOnly {
		f.attributes, f.occurredAt, f.sequence = [NumAttributes]jsonvalue.Value{}, jsonvalue.Value{}, jsonvalue.Value{}
	}
	was, _ := s.d.resolveStatus(f.status.Text)
	newKey, keyChanged := s.header(headerNewKey)
	if !keyChanged && (!f.mapping.followsDeletes() || l.Terminal(was)) {
		return false // a cleanup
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
	f.deleted, f.eventID = true, jsonvalue.Value{}
	f.status = textValue(l.Name(cmp.Or(was, l.First()))) // a removal needs a status, although its delivery is not counted under it
	if c.removal == "" {
		f.status = textValue(f.mapping.deleted)
	}
	return true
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
func (s *scope) previousStatus() Status {
	status, _ := s.d.resolveStatus(s.versionAlone(s.f.change.Previous()).status.Text)
	return status
}

// changesNothing reports whether an update leaves the counts as they are: it has no status, or keeps
// a terminal one, as a rating or the removal of personal data does. Its time is then no closing time.
func (s *scope) changesNothing() bool {
	c := s.f.change
	if s.f.status.Absent() {
		return !s.f.revisesSchedule() // that update is rejected, so that it is not lost unnoticed
	}
	status, _ := s.d.resolveStatus(s.f.status.Text)
	if !s.d.lifecycle.Terminal(status) {
		return c.Overtaken && s.previousStatus() == status // which may be that of a later change
	}
	was := s.previousStatus()
	if c.closes = was != Unknown && was != status; was != status || !s.d.Filters() {
		return was == status
	}
	previous := s.f.version(c.Previous(), s.f.layers)
	excluded, _ := (&scope{d: s.d, f: &previous, r: s.r}).applyFilters()
	return !excluded // otherwise this is the first version of the row that counts
}

// secondEvent returns the event that follows e, the first one of a change, or nil. It repeats a closing at its commit
// time, or removes the ID that the row had before an update.
func (s *scope) secondEvent(e Event) *Event {
	c, l := s.f.change, s.d.lifecycle
	switch {
	case c.repeatAt != 0: // the mark makes a native event readable under any profile
		e.OccurredAt, e.Correction = c.repeatAt, &Correction{Kind: CorrectionImport, By: string(c.Tool), Reason: closedEarlier, AsOf: time.Unix(0, c.repeatAt).UTC()}
	case !s.f.mapping.followsDeletes() || c.Previous() == "":
		return nil
	default:
		id := s.idIn(c.Previous(), "").Text
		if id == e.DeliveryID || !ValidID(id) {
			return nil
		}
		e = Event{DeliveryID: id, Status: cmp.Or(s.previousStatus(), l.First()), OccurredAt: e.OccurredAt, Sequence: e.Sequence, Sequenced: e.Sequenced}
		c.removal = idChanged
		e.Correction = c.correction(e.OccurredAt)
	}
	e.Hash = l.HashEvent(&e)
	return new(e)
}

// correction returns the mark of a removal, or of the status that a deleted row gets.
func (c *change) correction(at int64) *Correction {
	mark := &Correction{Kind: CorrectionRemove, By: string(c.Tool), Reason: cmp.Or(c.removal, rowDeleted), AsOf: time.Unix(0, at).UTC()}
	if c.removal == "" {
		mark.Kind = CorrectionDelete
	}
	if c.removal != idChanged {
		if mark.DeletedRow = DeletedComplete; c.keyOnly {
			mark.DeletedRow = DeletedKey
		}
	}
	return mark
}

// adviceOnDeletes says how to make the tool send the whole of a deleted row.
func (c *change) adviceOnDeletes() string {
	if c.IsDocument() {
		return "enable changeStreamPreAndPostImages on the collection, and pre-images in the connector"
	}
	return "on PostgreSQL, set REPLICA IDENTITY FULL on the table"
}
