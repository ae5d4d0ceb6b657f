package input

import (
	"slices"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/jsonpath"
	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// This file reads the columns and keys of database rows as Debezium encodes them.

// scanRow collects the fields from the columns of a row. Integer columns are accepted as IDs and
// dimensions, because most foreign keys are integers.
func (f *fields) scanRow(object gjson.Result) {
	f.row = true
	f.scan(object)
	f.occurredAt, f.promisedBy, f.startsAt = f.wallTime(f.occurredAt), f.wallTime(f.promisedBy), f.wallTime(f.startsAt)
	f.deliveryID = f.column(f.deliveryID)
	f.eventID = f.column(f.eventID)
	for a := range f.dimensions {
		f.dimensions[a] = f.column(f.dimensions[a])
	}
	for _, v := range []*jsonvalue.Value{&f.deliveryID, &f.dimensions[model.OrderID], &f.dimensions[model.StoreID]} {
		if v.Kind != gjson.String || v.Note != 0 || !jsonvalue.MayBeBinaryDecimal(v.Text) {
			continue
		}
		// Four base64 characters may be an order or store code, but are unlikely as a delivery ID.
		if v == &f.deliveryID && len(v.Text) == 4 || jsonvalue.HasBinaryDecimals(object) {
			v.Note = jsonvalue.BinaryDecimal
		}
	}
}

// column converts the column of an ID or dimension to text.
func (f *fields) column(v jsonvalue.Value) jsonvalue.Value {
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

// markWallTimes applies wallTime to the columns that f has from object, the envelope or the flattened row of c, and
// reports whether that tool has local times in numbers. A time that the tool has added is in UTC.
func (f *fields) markWallTimes(c *change, object gjson.Result) bool {
	if !f.mapping.knowsZone() || c.Tool != changeevent.Debezium && c.Tool != changeevent.Flattened || c.IsDocument() {
		return false
	}
	for _, field := range []string{"occurred_at", fieldPromisedBy, fieldStartsAt} {
		v, rule := f.named(field), f.mapping.rule(field)
		added := func(p jsonpath.Path) bool { return !c.HoldsRow(p[:1].Name()) && f.find(p, &object) == *v }
		if rule == nil || !slices.ContainsFunc(rule.paths, added) {
			*v = f.wallTime(*v)
		}
	}
	return true
}

func (e *envelope) isOutboxRow(row *fields) bool {
	return e.hasPayload && (!e.aggregateID.Absent() || !row.isEvent())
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
		only = jsonvalue.Of(value).IntegerAsText().AsText()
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
	columns := f.bySchema(gjson.Parse(key))
	var e envelope
	if e.scan(f.index, columns); e.payload.IsObject() {
		columns = gjson.Parse(e.payload.Text)
	}
	return columns
}
