package codecs

import (
	"fmt"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonpath"
	"deliverystat/codecs/internal/jsonvalue"
)

// isChange reports whether e is a Debezium change event:
//
//	{"before":…,"after":…,"source":{…},"op":"c","ts_ms":…}
//
// cloud is the enclosing CloudEvent, if any, which may carry the op instead.
//
// https://debezium.io/documentation/reference/stable/connectors/mysql.html#mysql-events
func (e *envelope) isChange(cloud *cloudEvent, semantics Rules) bool {
	if semantics < Rules2 {
		row := e.before.IsObject() || e.after.IsObject()
		return e.op.Kind == gjson.String && (row || e.source.IsObject()) || cloud.op != "" && row
	}
	row := rowOf(e.before).IsObject() || rowOf(e.after).IsObject()
	return e.op.Kind == gjson.String && (row || e.source.IsObject()) || (cloud.op != "" || cloud.debezium) && row
}

// opOf returns the operation of a change event: c, r, u, d, t or m. For a Debezium CloudEvent
// without extension attributes, it is inferred from before and after.
func (e *envelope) opOf(cloud *cloudEvent) string {
	switch {
	case e.op.Kind == gjson.String:
		return e.op.Text
	case cloud.op != "":
		return cloud.op
	case e.after.Absent():
		return "d"
	case e.before.Absent():
		return "c"
	}
	return "u"
}

// openChange unwraps a change event. Its row is either an outbox row, whose payload is the event,
// or the delivery itself; docs/events.md lists the columns that are read.
//
// The commit and read times of the envelope (source.ts_ms, ts_ms) never replace the event time,
// because a snapshot assigns new ones.
//
// Truncations (t) and log messages (m) are ignored. So are deletes (d) unless the profile maps them
// to a status, because they are usually cleanups long after the delivery ended.
func (f *fields) openChange(e *envelope) opened {
	op := e.opOf(&f.cloud)
	f.seen |= changes
	f.cloud.op = ""
	switch op {
	case "c", "r", "u":
	case "d":
		return f.openDeleted(e)
	case "t", "m":
		return opened{is: nothing}
	default:
		return opened{is: unknownShape, problem: fmt.Sprintf("op %.64q of a change event is not c, r, u, d, t or m", op)}
	}
	after := rowOf(e.after)
	if !after.IsObject() {
		return opened{is: unknownShape, problem: "the after field of a change event with op " + op + " is " + after.KindName() + ", not an object"}
	}
	setText(&f.position, e.source)
	object := gjson.Parse(after.Text)
	row := f.blank()
	row.scanRow(object)
	if !row.unwanted {
		f.addLayer(object.Raw, plainLayer)
	}
	if list := f.listIn(object); list != "" && !row.unwanted && f.semantics >= Rules3 {
		f.override(&row)
		f.list = list
		return opened{is: eventList}
	}
	var columns envelope
	columns.scanColumns(f.index, object, f.semantics)
	switch {
	case !columns.isOutboxRow(&row):
		if !f.mapping.hasPaths() {
			setAbsent(&row.occurredAt, row.wallTime(columns.updatedAt))
		}
		if before := rowOf(e.before); op == "u" && before.IsObject() {
			f.before = before.Text
		}
		return f.addContent(&row)
	case op == "u":
		return opened{is: nothing}
	}
	if _, known := sequenceOf(f.position); op == "r" && known {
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

// scanRow collects the fields from the columns of a row. Integer columns are accepted as IDs and
// attributes, because most foreign keys are integers.
func (f *fields) scanRow(object gjson.Result) {
	f.row = true
	f.scan(object)
	f.occurredAt = f.wallTime(f.occurredAt)
	if f.semantics >= Rules2 {
		f.deliveryID = f.column(f.deliveryID)
	}
	f.eventID = f.column(f.eventID)
	for a := range f.attributes {
		f.attributes[a] = f.column(f.attributes[a])
	}
	for _, v := range []*jsonvalue.Value{&f.deliveryID, &f.attributes[OrderID], &f.attributes[StoreID]} {
		if f.semantics < Rules2 || v.Kind != gjson.String || v.Note != 0 || !jsonvalue.MayBeBinaryDecimal(v.Text) {
			continue
		}
		// Four base64 characters may be an order or store code, but are unlikely as a delivery ID.
		if v == &f.deliveryID && len(v.Text) == 4 || jsonvalue.HasBinaryDecimals(object) {
			v.Note = jsonvalue.BinaryDecimal
		}
	}
}

// column converts the column of an ID or attribute to text.
func (f *fields) column(v jsonvalue.Value) jsonvalue.Value {
	if f.semantics < Rules2 {
		return v.IntegerAsText()
	}
	if v.Kind == gjson.String && jsonvalue.LooksLikeBinaryDecimal(v.Text) {
		v.Note = jsonvalue.BinaryDecimal
	}
	return v.AsText()
}

// wallTime marks a numeric time column as local time if the profile names a zone. Debezium encodes
// columns without a zone as if they were UTC.
func (f *fields) wallTime(v jsonvalue.Value) jsonvalue.Value {
	if v.Kind == gjson.Number && f.mapping.knowsZone() && f.mapping.unixTimes != "utc" && !f.unixOnly {
		v.Note = jsonvalue.WallClock
	}
	return v
}

// rowOf returns a row that may be sent as text, as MongoDB's connector does.
func rowOf(v jsonvalue.Value) jsonvalue.Value {
	if v.Kind == gjson.String && jsonvalue.Validate(v.Text) == "" {
		return jsonvalue.Of(gjson.Parse(v.Text))
	}
	return v
}

// openDeleted unwraps the change event of a deleted row. If the profile maps deletes to a status,
// the event time is the commit time, which the row lacks. Only the key columns are required,
// because PostgreSQL sends no others without REPLICA IDENTITY FULL.
func (f *fields) openDeleted(e *envelope) opened {
	if f.semantics < Rules2 || f.mapping == nil || f.mapping.deleted == "" {
		return opened{is: nothing}
	}
	row := f.blank()
	if before := rowOf(e.before); before.IsObject() {
		row.scanDeletedRow(before.Text)
		f.before = before.Text
		f.addLayer(before.Text, plainLayer)
	}
	if row.unwanted {
		return opened{is: nothing}
	}
	if row.status.Absent() || row.status.Text == "" {
		row.attributes = [NumAttributes]jsonvalue.Value{} // the columns beside the key are not sent, or are empty
	}
	if row.deliveryID.Text == "" {
		row.deliveryID = jsonvalue.Value{}
	}
	row.eventID, row.sequence = jsonvalue.Value{}, jsonvalue.Value{}
	row.status = jsonvalue.Value{Kind: gjson.String, Text: f.mapping.deleted}
	row.occurredAt = committedAt(e)
	if row.occurredAt.Absent() && f.cloud.time != "" { // in Debezium's CloudEvents, this is the commit time
		row.occurredAt = jsonvalue.Value{Kind: gjson.String, Text: f.cloud.time}
	}
	f.deleted = true
	setText(&f.position, e.source)
	f.override(&row)
	return opened{is: event}
}

// scanDeletedRow collects the columns of a deleted row. The profile's paths may name them directly
// or under "after".
func (f *fields) scanDeletedRow(row string) {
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

// isDeleted reports whether object is a deleted row as Debezium's ExtractNewRecordState writes it
// (delete.tombstone.handling.mode=rewrite), and if so applies the profile's status to f. The event
// time is the commit time (add.fields=source.ts_ms), or else the record timestamp.
func (f *fields) isDeleted(object gjson.Result) bool {
	if f.mapping == nil || f.mapping.deleted == "" {
		return false
	}
	if mark := f.index.Member(object, "__deleted"); mark.Type != gjson.True && mark.Str != "true" {
		return false
	}
	f.status = jsonvalue.Value{Kind: gjson.String, Text: f.mapping.deleted}
	f.eventID, f.sequence, f.occurredAt = jsonvalue.Value{}, jsonvalue.Value{}, jsonvalue.Value{}
	for _, name := range []string{"__source_ts_ms", "__ts_ms"} {
		setAbsent(&f.occurredAt, jsonvalue.Of(f.index.Member(object, name)))
	}
	return true
}

// committedAt returns the most precise commit time of a change.
func committedAt(e *envelope) jsonvalue.Value {
	if e.source.IsObject() {
		source := gjson.Parse(e.source.Text)
		for _, name := range []string{"ts_ns", "ts_us", "ts_ms"} {
			if at := jsonvalue.Of(source.Get(name)); at.Kind == gjson.Number && at.Text != "0" {
				return at
			}
		}
	}
	return e.committedAt
}

// updatesClosedRow reports whether f changes the row of an already closed delivery: a delete, or an
// update that keeps the status, such as a settlement or the removal of personal data. The time of
// such a change is not the closing time. Other columns are not compared, because settlements change
// some.
func (d *Decoder) updatesClosedRow(f *fields, status Status) bool {
	if f.before == "" || !d.lifecycle.Terminal(status) {
		return false
	}
	before := f.blank()
	if f.deleted {
		before.scanDeletedRow(f.before)
	} else {
		before.scan(gjson.Parse(f.before))
	}
	if rule := f.mapping.rule("status"); rule != nil && rule.parts != nil {
		before.layers = []layer{{raw: f.before, kind: plainLayer}}
		before.status = (&scope{d: d, f: &before, r: &Record{}}).joinStatus(rule)
	}
	was, _ := d.resolveStatus(before.status.Text)
	return was == status || f.deleted && d.lifecycle.Terminal(was)
}

func (e *envelope) isOutboxRow(row *fields) bool {
	return e.hasPayload && (!e.aggregateID.Absent() || !row.isEvent())
}

// setText stores the JSON text of v if v is an object.
func setText(to *string, v jsonvalue.Value) {
	if v.IsObject() {
		*to = v.Text
	}
}

func setAbsent(to *jsonvalue.Value, value jsonvalue.Value) {
	if to.Absent() {
		*to = value
	}
}

// keyedByColumn reports whether the key of a change event is a struct whose only column is id. Such
// a key is accepted because it is still constant per delivery.
//
//	{"delivery_id":"D-1"}
//	{"schema":…,"payload":{"delivery_id":"D-1"}}
func (f *fields) keyedByColumn(key, id string) bool {
	if f.seen&changes == 0 && !f.mapping.reads(jsonpath.Key) {
		return false
	}
	only := jsonvalue.Value{}
	n := 0
	f.keyColumns(key).ForEach(func(_, value gjson.Result) bool {
		if only = jsonvalue.Of(value).IntegerAsText(); f.semantics >= Rules2 {
			only = only.AsText()
		}
		n++
		return true
	})
	return n == 1 && only.Kind == gjson.String && only.Text == id
}

// keyColumns returns the columns in the key of a change event.
func (f *fields) keyColumns(key string) gjson.Result {
	if key == "" || key[0] != '{' || f.index.Validate(key) != "" {
		return gjson.Result{}
	}
	columns := gjson.Parse(key)
	if f.semantics >= Rules2 {
		columns = f.bySchema(columns)
	}
	var e envelope
	if e.scan(f.index, columns); e.payload.IsObject() {
		columns = gjson.Parse(e.payload.Text)
	}
	return columns
}
