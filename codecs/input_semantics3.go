package codecs

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
	"deliverystat/codecs/internal/timeparse"
	"deliverystat/internal/formats/changeevent"
)

// This file preserves how semantics versions 1 to 3 read change events: previous rows only from
// Debezium, and deletes from Debezium (since version 2), Maxwell, Canal and AWS DMS (since version 3).

// knows reports whether the semantics version and the profile of f read object as the change c.
func (f *fields) knows(c *changeevent.Change, object gjson.Result) bool {
	switch {
	case c.Tool == changeevent.Debezium && f.semantics < Rules2: // a row in a string is no sign of a change event
		return object.Get("before").IsObject() || object.Get("after").IsObject() || c.Source != "" && object.Get("op").Exists()
	case c.Tool == changeevent.Debezium:
		return true
	case c.Tool == changeevent.Flattened && f.semantics >= Rules4:
		return !f.mapping.isFlat() || f.mapping.knowsZone() // otherwise the flat scan reads such rows
	case c.Tool == changeevent.Flattened:
		return f.semantics >= Rules2 && f.mapping.followsDeletes() && c.Op == changeevent.Delete
	}
	return f.semantics >= Rules4 || f.semantics == Rules3 && sendsDeletedRowAsData(c)
}

// sendsDeletedRowAsData reports whether c is a delete that only its envelope tells from an update.
func sendsDeletedRowAsData(c *changeevent.Change) bool {
	return c.Op == changeevent.Delete && c.Field == "data"
}

// openDeleted3 unwraps a delete. own holds the fields that the profile finds in the envelope.
func (f *fields) openDeleted3(c *change, own *fields) opened {
	switch {
	case f.semantics >= Rules2 && f.mapping != nil && f.mapping.removesDeleted:
		return opened{is: unknownShape, problem: "deleted: remove " + needsRules4}
	case sendsDeletedRowAsData(&c.Change): // see applyDelete3
		f.change = c
		return f.addContent(own)
	case f.semantics < Rules2 || !f.mapping.followsDeletes():
		return opened{is: nothing}
	}
	row := *own
	if c.Tool == changeevent.Debezium {
		row = f.blank()
		if row.scanDeletedRow3(c.Row); c.Row != "" {
			f.addLayer(c.Row, plainLayer)
		}
		if row.status.Text == "" {
			row.attributes = [NumAttributes]jsonvalue.Value{} // the columns beside the key are not sent, or are empty
		}
		if row.deliveryID.Text == "" {
			row.deliveryID = jsonvalue.Value{}
		}
	}
	if row.unwanted {
		return opened{is: nothing}
	}
	row.eventID, row.sequence = jsonvalue.Value{}, jsonvalue.Value{}
	row.status, row.occurredAt = textValue(f.mapping.deleted), jsonvalue.Of(c.Committed)
	if c.Tool == changeevent.Debezium {
		setAbsent(&row.occurredAt, textValue(f.cloud.time)) // in Debezium's CloudEvents, this is the commit time
	}
	f.change, f.deleted = c, true
	f.override(&row)
	return opened{is: event}
}

// Unsupported returns the settings of the profile, as written, that the semantics version of d lacks.
func (d *Decoder) Unsupported() (settings []string) {
	if d.semantics >= Rules4 || d.mapping == nil {
		return nil
	}
	if d.mapping.readsCommit() {
		settings = append(settings, commitTimePath)
	}
	if d.mapping.removesDeleted {
		settings = append(settings, "deleted: "+removeDeleted)
	}
	if d.mapping.hasMarks() {
		settings = append(settings, settingRemoved)
	}
	for _, field := range []string{fieldPromisedBy, fieldStartsAt} {
		if d.mapping.has(field) {
			settings = append(settings, field)
		}
	}
	return settings
}

// needsRules4 completes the rejection of a record that the profile can read only in a newer table.
const needsRules4 = "needs semantics version 4: restart every replica with --accept-new-meaning"

// scanDeletedRow3 collects the columns of a deleted row. The profile's paths may name them directly
// or under "after".
func (f *fields) scanDeletedRow3(row string) {
	if row == "" {
		return
	}
	f.scanRow(gjson.Parse(row))
	if f.mapping.hasPaths() {
		after := f.blank()
		after.scanRow(gjson.Parse(`{"after":` + row + `}`))
		f.override(&after)
	}
}

// idInKey3 returns the delivery ID in the key of a deleted row, or "".
func (f *fields) idInKey3(key string) string {
	if !f.deleted || f.semantics >= Rules4 {
		return ""
	}
	columns := f.blank()
	columns.scanDeletedRow3(f.keyColumns(key).Raw)
	if columns.deliveryID.Kind != gjson.String || columns.deliveryID.Note != 0 {
		return ""
	}
	return columns.deliveryID.Text
}

// updatesClosedRow3 reports whether f deletes a closed row, or updates it and keeps its status.
func (d *Decoder) updatesClosedRow3(f *fields, status Status) bool {
	c := f.change
	if c == nil || f.semantics >= Rules4 || c.Field == "data" || !d.lifecycle.Terminal(status) {
		return false
	}
	before, row := f.blank(), c.Previous()
	if f.deleted {
		row = c.Row
		before.scanDeletedRow3(row)
	} else {
		before.scan(gjson.Parse(row))
	}
	if rule := f.mapping.rule("status"); rule != nil && rule.parts != nil {
		before.layers = []layer{{raw: row, kind: plainLayer}}
		before.status = (&scope{d: d, f: &before, r: &Record{}}).joinStatus(rule)
	}
	was, _ := d.resolveStatus(before.status.Text)
	return was == status || f.deleted && d.lifecycle.Terminal(was)
}

// applyDelete3 gives a deleted row of Maxwell, Canal or AWS DMS the profile's status for deletes. It
// returns false if the record is ignored.
func (d *Decoder) applyDelete3(r *Record, f *fields) bool {
	was, _ := d.resolveStatus(f.status.Text)
	operation, _, _ := strings.Cut(f.status.Text, joinSeparator)
	if strings.EqualFold(operation, "delete") && (was != Unknown || f.mapping.deleted == "") {
		return true // the profile reads the operation as the status
	}
	if f.mapping.deleted == "" || d.lifecycle.Terminal(was) {
		return false
	}
	at, problem := timeparse.Parser{}.Parse(jsonvalue.Of(f.change.Committed))
	if problem != "" {
		at = r.Timestamp
	}
	// Commit times have whole seconds, so the row's own time can be later.
	if !f.occurredAt.Absent() {
		changed, _ := f.checkTime(r, &Decoded{})
		at = max(at, changed)
	}
	f.status, f.eventID, f.deleted = textValue(f.mapping.deleted), jsonvalue.Value{}, true
	f.occurredAt = textValue(time.Unix(0, at).UTC().Format(time.RFC3339Nano))
	return true
}
