package input

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// A change event reports an insert, update or delete of a row, which is either an outbox row or the
// delivery itself; see docs/reference/change-streams.md. This file finds the row's fields. previous.go
// handles previous rows, delete.go and tombstone.go deletes, and commit.go the order of changes.

// change is a change event, and how the profile reads it.
type change struct {
	changeevent.Change
	inRow   bool // the profile's paths start in the row, not in the envelope
	untimed bool // the row has no event time but, perhaps, updated_at

	closes     bool  // the previous row had another status than this terminal one
	keyOnly    bool  // the record names deleted rows, and does not show what they held
	invented   bool  // the columns beside the key are known to be invented
	keyed      bool  // the key of the deleted row is its delivery ID
	undated    bool  // as in Correction
	mayMove    bool  // the key has more than the delivery ID, as in a partitioned table
	sequence   int64 // replaces a missing log position, if sequenced
	sequenced  bool
	removal    string       // why the event removes its delivery; "" if it does not
	requires   string       // as in Correction
	reportedAt int64        // as in Event; see changeTime
	wholeRow   []layer      // the layers with all columns of a deleted row, if only its key is trusted
	second     *model.Event // the removal of the row's former ID; may be nil

	keepsCommit bool   // the delete is dated by its commit, although the other changes are not
	committedIn uint32 // as in Correction
}

// changeIn returns the change event that object is, or nil. own holds the fields that the profile
// finds in object: if they are an event, other members do not make it an envelope.
func (f *fields) changeIn(object gjson.Result, own *fields, in shapes) *change {
	f.sawDelete = f.sawDelete || own.hasDeletedFlag()
	if f.mapping == nil && (own.isEvent() || in&changes == 0) || f.change != nil {
		return nil
	}
	found := f.readEnvelope(object, own)
	f.sawDelete = f.sawDelete || found != nil && found.Op == changeevent.Delete
	if found == nil || !f.knows(found) {
		return nil
	}
	c := &change{Change: *found}
	paths, isEvent := f.mapping.hasPaths(), own.isEvent()
	switch {
	case c.Tool == "": // a notice, unless it has a status other than that of a transaction marker
		noStatus := own.status.Absent() && (f.mapping == nil || !f.mapping.statusOutside)
		if c.inRow = true; in&changes == 0 || !noStatus && own.status.Text != "BEGIN" && own.status.Text != "END" {
			return nil
		}
	case c.Tool == changeevent.Flattened && c.Op != changeevent.Delete && !isEvent:
		return nil // an outbox row, for example
	case c.Tool == changeevent.Flattened:
	case c.Tool == changeevent.Debezium && in&changes != 0 && !isEvent && (!c.Partial || !f.mapping.entersRow(found)):
		c.inRow = true
	case f.mapping.entersRow(found):
	case in&changes != 0 && c.Tool != changeevent.Debezium &&
		(!isEvent || paths && own.status.Absent() && !f.mapping.statusOutside): // Canal has an id, and MongoDB an _id
		c.inRow = true
	case f.mapping == nil || !sendsDeletedRowAsData(found):
		return nil
	}
	if c.Op == changeevent.Invalid && c.Tool != changeevent.Debezium && !c.inRow {
		return nil // the profile has its own paths in the envelope
	}
	return c
}

// knows reports whether the profile of f reads an object as the change c. Without a mapping or a zone, the flat scan
// reads a flattened row.
func (f *fields) knows(c *changeevent.Change) bool {
	return c.Tool != changeevent.Flattened || !f.mapping.isFlat() || f.mapping.knowsZone()
}

// readEnvelope returns the change in object, or nil. A CloudEvent of Debezium has the operation in
// an extension attribute, or not at all.
func (f *fields) readEnvelope(object gjson.Result, own *fields) *changeevent.Change {
	if marks := changeevent.Marks(); f.cloud.op == "" && !f.cloud.debezium && f.index.Lacks(object, marks[:]...) &&
		(!own.status.Absent() || f.index.Lacks(object, "ts_ms")) {
		return nil
	}
	e := changeevent.Envelope{
		Member: func(name string) gjson.Result { return f.index.Member(object, name) },
		Inner:  f.index.Member,
		Valid:  func(text string) bool { return f.index.Validate(text) == "" },
	}
	c := e.Read(object.Raw)
	if c == nil && (f.cloud.op != "" || f.cloud.debezium) {
		c = e.CloudEventData(f.cloud.op)
	}
	if c != nil {
		e.Describe(c)
	}
	return c
}

// entersRow reports whether m finds the delivery ID or the status by a path from the envelope of c
// into its row, such as data.id.
func (m *mapping) entersRow(c *changeevent.Change) bool {
	enters := func(p jsonpath.Path) bool {
		if p.Root() == jsonpath.Value {
			p = p[1:]
		}
		return len(p) > 1 && c.HoldsRow(p[:1].Name())
	}
	for _, field := range []string{"delivery_id", "status"} {
		if rule := m.rule(field); rule != nil && (slices.ContainsFunc(rule.paths, enters) || slices.ContainsFunc(rule.parts, enters)) {
			return true
		}
	}
	return m != nil && len(m.events) > 0 && c.Tool != changeevent.Debezium && c.HoldsRow(m.events[:1].Name())
}

// openChange collects the fields of a change event. own holds those that the profile finds in its
// envelope, object.
func (f *fields) openChange(c *change, object gjson.Result, own *fields) opened {
	if c.Tool == changeevent.Debezium && c.inRow {
		f.seen |= changes
		f.cloud.op = ""
		f.position = cmp.Or(c.Source, f.position)
	}
	if own.unwanted { // by source.table, for example, unless the row says otherwise
		f.addLayer(object.Raw, plainLayer)
	}
	switch {
	case c.Op == changeevent.Invalid && c.inRow && c.Tool != changeevent.Debezium:
		f.change = c // it is rejected unless a filter excludes it
		return opened{is: event}
	case c.Op == changeevent.Invalid && c.inRow:
		return opened{is: unknownShape, problem: fmt.Sprintf("op %.64q of a change event is not c, r, u, d, t or m", c.OpName)}
	case c.Op == changeevent.Truncate && (f.mapping == nil || f.mapping.followsDeletes()):
		f.change, c.keyOnly = c, true
		return opened{is: event}
	case c.Op >= changeevent.Truncate && (c.inRow || own.status.Absent()), own.unwanted && !c.inRow && c.Op != changeevent.Delete:
		return opened{is: nothing}
	case c.inRow && c.Tool == changeevent.Canal:
		own.deliveryID = jsonvalue.Value{} // its id numbers the messages
		f.override(own)
		f.change, f.list = c, c.Row
		return opened{is: eventList}
	case c.Op == changeevent.Delete: // its row is read later, unless the profile takes the operation as the status
		if f.change = c; !c.inRow {
			f.override(own)
		}
		return opened{is: event}
	case !c.inRow:
		return f.addEnvelope(c, object, own)
	case c.Row == "":
		return opened{is: unknownShape, problem: fmt.Sprintf("the %s field of a change event with op %s is %s, not an object",
			c.Field, c.OpName, jsonvalue.Of(object.Get(c.Field)).KindName())}
	case c.Tool != changeevent.Debezium:
		f.override(own) // such as a time in the envelope
	}
	return f.openRow(c)
}

// addEnvelope adds the fields of a change event whose profile has paths from the envelope.
func (f *fields) addEnvelope(c *change, object gjson.Result, own *fields) opened {
	f.change, f.logged = c, c
	switch {
	case c.Tool == changeevent.Canal: // paths such as data.0.id, which suit only a message with one row
		if rows := slices.Collect(c.Rows()); len(rows) == 1 {
			c.Change = rows[0]
		} else {
			f.change = nil
		}
	case c.Tool != changeevent.Flattened:
	case f.mapping.followsDeletes() || f.mapping.readsCommit() || f.mapping.hasMarks() || own.status.Absent():
		own.useUpdatedAt(c, object)
	default:
		f.change = nil // the profile reads it as an ordinary event
	}
	f.wallTimes = own.markWallTimes(c, object)
	result := f.addContent(own)
	if c.Partial {
		f.addRow(c, c.Row)
	}
	return result
}

// openRow unwraps the new row of c.
func (f *fields) openRow(c *change) opened {
	object := gjson.Parse(c.Row)
	row := f.blank()
	row.scanColumnsOf(c, object)
	if !row.unwanted {
		f.addLayer(object.Raw, plainLayer)
	}
	if list := f.listIn(object); list != "" && !row.unwanted {
		f.override(&row)
		f.list = list
		return opened{is: eventList}
	}
	var columns envelope
	if f.index.MayHave(object, isPayloadColumn) { // only an outbox row needs the second pass
		columns.scanColumns(f.index, object)
	}
	switch {
	case !columns.isOutboxRow(&row):
		row.useUpdatedAt(c, object)
		f.change = c
		return f.addContent(&row)
	case c.Op == changeevent.Update:
		return opened{is: nothing}
	}
	if _, known := sequenceOf(f.position); c.Op == changeevent.Snapshot && known {
		f.position = firstPosition
	}
	around := f.aroundPayload(object, &row)
	around.status = jsonvalue.Value{}
	around.occurredAt = row.wallTime(around.occurredAt)
	setAbsent(&around.eventID, f.column(columns.id))
	setAbsent(&around.deliveryID, f.column(columns.aggregateID))
	setAbsent(&around.occurredAt, row.wallTime(columns.timestamp))
	f.override(around)
	return wrapper(columns.payload)
}

// scanColumnsOf collects the fields from a row of c. Only Debezium encodes decimals and local times.
func (f *fields) scanColumnsOf(c *change, object gjson.Result) {
	if c.Tool == changeevent.Debezium {
		f.scanRow(object)
		return
	}
	f.row, f.unixOnly = true, true
	f.scan(object)
}

// useUpdatedAt takes the column updated_at of a row with native names that has no occurred_at.
func (f *fields) useUpdatedAt(c *change, row gjson.Result) {
	if !f.mapping.hasPaths() && f.occurredAt.Absent() {
		var columns envelope
		columns.scanColumns(f.index, row)
		f.occurredAt, c.untimed = f.wallTime(columns.updatedAt), true
	}
}

// addRow adds the fields of a row that is not where the paths of the profile expect it: a deleted
// row, a previous one, or one that was assembled from several members.
func (f *fields) addRow(c *change, text string) {
	if text == "" {
		return
	}
	row, object := f.blank(), gjson.Parse(text)
	if c.inRow {
		row.scanColumnsOf(c, object)
		f.addLayer(text, plainLayer)
	}
	if !c.inRow || f.mapping.entersRow(&c.Change) {
		wrapped, inEnvelope := c.Wrap(text), f.blank()
		inEnvelope.scan(gjson.Parse(wrapped))
		inEnvelope.markWallTimes(c, gjson.Parse(wrapped))
		row.override(&inEnvelope)
		f.addLayer(wrapped, plainLayer)
		f.addLayer(wrapped, wholeValue)
	}
	row.useUpdatedAt(c, object)
	f.override(&row)
}
