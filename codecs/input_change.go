package codecs

import (
	"fmt"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonpath"
	"deliverystat/codecs/internal/jsonvalue"
)

// isChange reports whether e is a change event of a table as Debezium's
// connectors write it:
//
//	{"before":…,"after":…,"source":{…},"op":"c","ts_ms":…}
//
// cloud is the CloudEvent around it, which has the op in its stead, or none at all.
//
// https://debezium.io/documentation/reference/stable/connectors/mysql.html#mysql-events
func (e *envelope) isChange(cloud *cloudEvent, rules Rules) bool {
	if rules < Rules2 {
		row := e.before.IsObject() || e.after.IsObject()
		return e.op.Kind == gjson.String && (row || e.source.IsObject()) || cloud.op != "" && row
	}
	row := rowOf(e.before).IsObject() || rowOf(e.after).IsObject()
	return e.op.Kind == gjson.String && (row || e.source.IsObject()) || (cloud.op != "" || cloud.debezium) && row
}

// opOf returns what happened to the row of a change event: c, r, u, d, t or m. Without
// its extension attributes, a CloudEvent of Debezium leaves that to the rows.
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

// openChange opens a change event. The row is that of an outbox, which has the event in
// its payload, or the delivery itself; the page on events says which columns count.
//
// The times of the envelope (source.ts_ms, ts_ms) say when the row was committed
// and when Debezium read it, and never stand in for an event time: a snapshot
// stamps them anew.
//
// Ignored are a truncation (t), a message in the log (m) and, unless a profile says what
// it means, a deleted row (d): a deletion is a clean-up and no step of a delivery.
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
		return opened{is: unknownShape, fault: fmt.Sprintf("op %.64q of a change event is not c, r, u, d, t or m", op)}
	}
	after := rowOf(e.after)
	if !after.IsObject() {
		return opened{is: unknownShape, fault: "the after field of a change event with op " + op + " is " + after.KindName() + ", not an object"}
	}
	setText(&f.position, e.source)
	object := gjson.Parse(after.Text)
	row := f.like()
	row.scanRow(object)
	if !row.unwanted {
		f.addLayer(object.Raw, plainLayer)
	}
	if list := f.listIn(object); list != "" && !row.unwanted && f.rules >= Rules3 {
		f.override(&row)
		f.list = list
		return opened{is: several}
	}
	var columns envelope
	columns.scanColumns(f.index, object, f.rules)
	switch {
	case !columns.isOutboxRow(&row):
		if !f.mapping.places() {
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

// scanRow notes the fields that are columns of a row. An integer column is an event ID
// or an attribute by its digits: most foreign keys are integers.
func (f *fields) scanRow(object gjson.Result) {
	f.row = true
	f.scan(object)
	f.occurredAt = f.wallTime(f.occurredAt)
	if f.rules >= Rules2 {
		f.deliveryID = f.column(f.deliveryID)
	}
	f.eventID = f.column(f.eventID)
	for a := range f.attributes {
		f.attributes[a] = f.column(f.attributes[a])
	}
	for _, v := range []*jsonvalue.Value{&f.deliveryID, &f.attributes[OrderID], &f.attributes[StoreID]} {
		if f.rules < Rules2 || v.Kind != gjson.String || v.Note != 0 || !jsonvalue.MayBeNumberInBytes(v.Text) {
			continue
		}
		// Four such letters may be the code of an order or a store, but hardly the key of a delivery.
		if v == &f.deliveryID && len(v.Text) == 4 || jsonvalue.HasNumbersInBytes(object) {
			v.Note = jsonvalue.NumberInBytes
		}
	}
}

// column returns what the column of an ID or an attribute holds.
func (f *fields) column(v jsonvalue.Value) jsonvalue.Value {
	if f.rules < Rules2 {
		return v.IntegerAsText()
	}
	if v.Kind == gjson.String && jsonvalue.LooksLikeNumberInBytes(v.Text) {
		v.Note = jsonvalue.NumberInBytes
	}
	return v.AsText()
}

// wallTime returns a time column. Debezium sends one without zone as a number, as if it
// was UTC; where a profile names the zone, the number is what the clocks there showed.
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

// openDeleted opens the change event of a deleted row. Where a profile says that the
// delivery ended so, that was when the deletion was committed: the row has no time of it.
// Of the row it needs the columns of the key only, which is all that PostgreSQL sends
// unless the table has REPLICA IDENTITY FULL.
func (f *fields) openDeleted(e *envelope) opened {
	if f.rules < Rules2 || f.mapping == nil || f.mapping.deleted == "" {
		return opened{is: nothing}
	}
	row := f.like()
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
	if row.occurredAt.Absent() && f.cloud.time != "" { // that of Debezium's CloudEvents is the same
		row.occurredAt = jsonvalue.Value{Kind: gjson.String, Text: f.cloud.time}
	}
	f.deleted = true
	setText(&f.position, e.source)
	f.override(&row)
	return opened{is: event}
}

// scanDeletedRow notes the columns of a row that is no more. A profile may name them by
// themselves, or as those of the row after a change.
func (f *fields) scanDeletedRow(row string) {
	if row == "" {
		return
	}
	f.scanRow(gjson.Parse(row))
	if f.mapping.places() {
		after := f.like()
		after.scanRow(gjson.Parse(`{"after":` + row + `}`))
		f.override(&after)
	}
}

// isDeleted reports whether object is the row of a deleted delivery by itself, as Debezium's
// transformation ExtractNewRecordState writes it (delete.tombstone.handling.mode=rewrite),
// and makes f what that means by the profile. It was deleted when Debezium says, if it is
// told to add that (add.fields=source.ts_ms), or else when the record came.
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

// committedAt returns when a change was committed, as exactly as it is known.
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

// updatesClosedRow reports whether f is a change of the row of a delivery that had ended
// before: an update that leaves its status as it is, as a settlement or a clean-up of
// personal data does, or a deletion. Its time is not that of the end.
func (d *Decoder) updatesClosedRow(f *fields, status Status) bool {
	if f.before == "" || !d.lifecycle.Terminal(status) {
		return false
	}
	before := f.like()
	if f.deleted {
		before.scanDeletedRow(f.before)
	} else {
		before.scan(gjson.Parse(f.before))
	}
	if rule := f.mapping.rule("status"); rule != nil && rule.parts != nil {
		before.layers = []layer{{raw: f.before, kind: plainLayer}}
		before.status = (&scope{d: d, f: &before, r: &Record{}}).joinStatus(rule)
	}
	was, _ := d.meaning(before.status.Text)
	return was == status || f.deleted && d.lifecycle.Terminal(was)
}

func (e *envelope) isOutboxRow(row *fields) bool {
	return e.hasPayload && (!e.aggregateID.Absent() || !row.isEvent())
}

// setText sets to to an object, if that is what v is.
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

// keyedByColumn reports whether the record of a change event has id as its key: a
// struct of the key columns, which are that one.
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
		if only = jsonvalue.Of(value).IntegerAsText(); f.rules >= Rules2 {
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
	if f.rules >= Rules2 {
		columns = f.bySchema(columns)
	}
	var e envelope
	if e.scan(f.index, columns); e.payload.IsObject() {
		columns = gjson.Parse(e.payload.Text)
	}
	return columns
}
