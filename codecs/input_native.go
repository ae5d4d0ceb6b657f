package codecs

import (
	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

// fields are the fields of an event as they were found in the value, in the envelopes
// around it and in the record's headers. They are not checked yet.
type fields struct {
	rules    Rules
	mapping  *mapping // where a profile says that the fields are, nil for the native ones
	unwanted bool     // the mapping excludes this object, which may still have an event in it
	row      bool     // what is read is a row of a table
	unixOnly bool     // a schema has told the columns of times: numbers count in UTC

	marksDefaults bool             // see Record.MarksDefaults
	index         *jsonvalue.Index // of the record that is being read; may be nil

	deliveryID, eventID, status, occurredAt, sequence jsonvalue.Value
	attributes                                        [NumAttributes]jsonvalue.Value

	outbox     bool // the record comes from an outbox router: its key is the delivery ID
	timeAsText bool // occurredAt is from a header: integers are text there

	before  string // the row before an update of a delivery's row: JSON, "" if it is not known
	deleted bool   // the row of the delivery was deleted, and the profile says what that means

	position string // in the log of the source of a change event: JSON, "" if it is not known

	list   string // of events, if the value holds several: JSON
	inList bool   // this is one of them

	seen  shapes     // changes and cloudEvents, where it is one
	cloud cloudEvent // what the CloudEvent around it says, if there is one

	layers  []layer          // the objects from the value to the event, if the mapping needs them
	removal *jsonvalue.Value // the commit time of a delete of Maxwell, Canal or AWS DMS
}

// like returns empty fields that are read as f is.
func (f *fields) like() fields {
	return fields{rules: f.rules, mapping: f.mapping, unixOnly: f.unixOnly, marksDefaults: f.marksDefaults, index: f.index}
}

// isEvent reports whether the object of f is the event itself, whatever else it
// holds: it names a delivery and its status or, where a mapping says where to
// look for them, one of both.
func (f *fields) isEvent() bool {
	hasID, hasStatus := !f.deliveryID.Absent(), !f.status.Absent()
	switch m := f.mapping; {
	case m == nil:
		return hasID && hasStatus
	case m.idOutside && m.statusOutside:
		return !f.occurredAt.Absent()
	case m.places():
		return hasID || hasStatus
	default:
		return (hasID || m.idOutside) && (hasStatus || m.statusOutside)
	}
}

// isPlain reports whether nothing but f has to be looked at to know the event. By Rules2
// a value that is not there may be there by another spelling of its name.
func (f *fields) isPlain() bool {
	return f.isEvent() && (f.rules < Rules2 || !f.occurredAt.Absent() && !f.hasUnavailable())
}

// addContent adds inner, an object that is no envelope, and returns what it is. An outbox
// may put a type of its own around a wanted event; around anything else, it says
// that there is none.
func (f *fields) addContent(inner *fields) opened {
	if inner.unwanted || f.unwanted && !inner.isEvent() {
		return opened{is: nothing}
	}
	f.override(inner)
	return opened{is: event}
}

// scan notes the known fields of object.
func (f *fields) scan(object gjson.Result) {
	if f.mapping.places() {
		f.mapping.read(&object, f)
	} else {
		f.scanNative(object)
	}
	if f.mapping != nil {
		f.unwanted = f.mapping.unwanted(object, f)
	}
}

// scanNative notes the fields of the native event. Those that are not there by their own
// names may be there by these in other letters: DELIVERY_ID in the rows of Oracle, DeliveryId
// in what .NET writes.
func (f *fields) scanNative(object gjson.Result) {
	other := f.like()
	f.index.ForEach(object, func(key string, value gjson.Result) {
		to := f.named(key)
		if to == nil && f.rules >= Rules2 {
			to = other.named(plainName(key))
		}
		if to != nil {
			*to = jsonvalue.Of(value)
		}
	})
	if f.rules < Rules2 {
		return
	}
	f.dropUnavailable()
	if !f.deliveryID.Absent() && !f.status.Absent() && !f.occurredAt.Absent() {
		return
	}
	other.dropUnavailable()
	other.override(f)
	if !f.row && !other.isEvent() {
		return // what stands around an event may have members of such names
	}
	f.deliveryID, f.eventID, f.status, f.occurredAt, f.sequence = other.deliveryID, other.eventID, other.status, other.occurredAt, other.sequence
	f.attributes = other.attributes
}

// unavailable is what Debezium sends for a column that an update left as it was, where
// the log of the database does not repeat it; the second is that of a column of bytes.
const (
	unavailable      = "__debezium_unavailable_value"
	unavailableBytes = "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="
)

func isUnavailable(f jsonvalue.Value) bool {
	return len(f.Text) == len(unavailable) && f.Text == unavailable || len(f.Text) == len(unavailableBytes) && f.Text == unavailableBytes
}

func (f *fields) hasUnavailable() bool {
	for a := range f.attributes {
		if isUnavailable(f.attributes[a]) {
			return true
		}
	}
	return isUnavailable(f.deliveryID) || isUnavailable(f.eventID) || isUnavailable(f.status) || isUnavailable(f.occurredAt) ||
		isUnavailable(f.sequence)
}

// dropUnavailable takes values that were not sent for what they are: absent.
func (f *fields) dropUnavailable() {
	for _, v := range []*jsonvalue.Value{&f.deliveryID, &f.eventID, &f.status, &f.occurredAt, &f.sequence} {
		if isUnavailable(*v) {
			*v = jsonvalue.Value{}
		}
	}
	for a := range f.attributes {
		if isUnavailable(f.attributes[a]) {
			f.attributes[a] = jsonvalue.Value{}
		}
	}
}

// named returns the field that key, in snake_case or camelCase, means.
func (f *fields) named(key string) *jsonvalue.Value {
	switch key {
	case "delivery_id", "deliveryId":
		return &f.deliveryID
	case "status":
		return &f.status
	case "occurred_at", "occurredAt":
		return &f.occurredAt
	case "event_id", "eventId":
		return &f.eventID
	case "sequence":
		return &f.sequence
	case "order_id", "orderId":
		return &f.attributes[OrderID]
	case "store_id", "storeId":
		return &f.attributes[StoreID]
	case "region":
		return &f.attributes[Region]
	case "service":
		return &f.attributes[Service]
	}
	return nil
}

// plainName returns the name of a field or a column in snake_case, whatever letters and
// separators it is written with, or "" if it is none that is known.
func plainName(name string) string {
	var room [len("aggregateid")]byte
	n := 0
	for i := range len(name) {
		c := name[i]
		switch {
		case c == '_' || c == '-' || c == ' ':
			continue
		case n == len(room):
			return ""
		case c >= 'A' && c <= 'Z':
			c += 'a' - 'A'
		}
		room[n] = c
		n++
	}
	switch string(room[:n]) {
	case "deliveryid":
		return "delivery_id"
	case "status":
		return "status"
	case "occurredat":
		return "occurred_at"
	case "eventid":
		return "event_id"
	case "sequence":
		return "sequence"
	case "orderid":
		return "order_id"
	case "storeid":
		return "store_id"
	case "region":
		return "region"
	case "service":
		return "service"
	case "payload":
		return "payload"
	case "id":
		return "id"
	case "aggregateid":
		return "aggregateid"
	case "timestamp":
		return "timestamp"
	case "updatedat":
		return "updated_at"
	}
	return ""
}
