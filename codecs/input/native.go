package input

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/model"
)

// fields holds the unvalidated fields of an event, from its value, envelopes and headers.
type fields struct {
	mapping        *mapping // the profile's field mapping; nil for the native event
	unwanted       bool     // a filter excludes this object, which may still contain an event
	row            bool     // the object is a database row
	unixOnly       bool     // a schema identified the time columns, so numeric times are UTC
	wallTimes      bool     // see markWallTimes
	mapsAttributes bool     // the profile has paths of attributes, which need the layers

	marksDefaults bool             // see Record.MarksDefaults
	index         *jsonvalue.Index // of the record that is being read; may be nil
	projector     *Projector       // has the values of all paths, in place of index and layers; may be nil

	deliveryID, eventID, status, occurredAt, sequence jsonvalue.Value
	dimensions                                        [model.NumDimensions]jsonvalue.Value
	schedule
	attributeFields attributeFields

	null       bool // the value is null, perhaps in envelopes
	outbox     bool // the record comes from an outbox router: its key is the delivery ID
	timeAsText bool // occurredAt is from a header: integers are text there

	change  *change // of the delivery's row; nil for any other event
	deleted bool    // the row was deleted, and the event has the status that results

	logged *change // like change, but also if the profile reads it as an ordinary event
	mark   *change // the removal that a marked record becomes; nil for any other

	unmarked  bool // as in Event
	sawDelete bool // the record is the delete of a row of any table
	extra

	otherKey string // of another version of the row; "" for the record key
	position string // JSON with the log position of a change event; "" if unknown

	list   string // JSON array, if the value holds several events
	inList bool   // this event is an element of such a list

	seen  shapes     // the change event and CloudEvent envelopes found so far
	cloud cloudEvent // the attributes of the enclosing CloudEvent, if any

	layers []layer // the objects from the value to the event, if the mapping needs them
}

// The members of a native event that only deliverystat writes.
const (
	memberReportedAt = "deliverystat_reported_at"
	memberReportedIn = "deliverystat_reported_in"
	memberUnmarked   = "deliverystat_unmarked"
	memberInsertedIn = "deliverystat_inserted_in"
)

// extra holds the members of a native event that are no fields of a profile.
type extra struct{ reportedAt, reportedIn, unmarkedFlag, insertedIn, deletedFlag jsonvalue.Value }

// hasDeletedFlag reports whether the event is a deleted row that Debezium has flattened.
func (e *extra) hasDeletedFlag() bool { return e.deletedFlag.Text == "true" }

// blank returns empty fields with the decoding settings of f.
func (f *fields) blank() fields {
	return fields{mapping: f.mapping, mapsAttributes: f.mapsAttributes, unixOnly: f.unixOnly, marksDefaults: f.marksDefaults, index: f.index}
}

// isEvent reports whether the object of f is the event itself rather than an envelope: it has a
// delivery ID and a status or, if the profile has paths for them, either one.
func (f *fields) isEvent() bool {
	hasID, hasStatus := !f.deliveryID.Absent(), !f.status.Absent()
	switch m := f.mapping; {
	case m == nil:
		return hasID && hasStatus
	case m.idOutside && m.statusOutside:
		return !f.occurredAt.Absent()
	case m.hasPaths():
		return hasID || hasStatus
	default:
		return (hasID || m.idOutside) && (hasStatus || m.statusOutside)
	}
}

// isPlain reports whether the flat scan found the complete event. A missing field may be present under
// another spelling of its name.
func (f *fields) isPlain() bool {
	return f.isEvent() && !f.occurredAt.Absent() && !f.hasUnavailable()
}

// addContent merges inner, which is not an envelope, into f and classifies it. A filter that
// excludes only the outbox envelope is overruled if the payload is an event.
func (f *fields) addContent(inner *fields) opened {
	if inner.unwanted || f.unwanted && !inner.isEvent() {
		return opened{is: nothing}
	}
	f.override(inner)
	return opened{is: event}
}

func (f *fields) scan(object gjson.Result) {
	if f.mapping.hasPaths() {
		f.mapping.read(&object, f)
	} else {
		f.scanNative(object)
	}
	if f.mapping != nil {
		f.unwanted = f.mapping.unwanted(object, f)
	}
}

// scanNative collects the fields of the native event. Missing ones are looked up in other
// spellings, such as Oracle's DELIVERY_ID or .NET's DeliveryId.
func (f *fields) scanNative(object gjson.Result) {
	other := f.blank()
	f.index.ForEach(object, func(key string, value gjson.Result) {
		to := f.named(key)
		if to == nil {
			to = other.named(plainName(key))
		}
		if to != nil {
			*to = jsonvalue.Of(value)
		}
	})
	f.dropUnavailable()
	if !f.deliveryID.Absent() && !f.status.Absent() && !f.occurredAt.Absent() {
		return
	}
	other.dropUnavailable()
	other.override(f)
	if !f.row && !other.isEvent() {
		return // an envelope may have members with such names
	}
	f.deliveryID, f.eventID, f.status, f.occurredAt, f.sequence = other.deliveryID, other.eventID, other.status, other.occurredAt, other.sequence
	f.dimensions = other.dimensions
}

// addOtherSpellings completes the fields of an object that is neither a whole event nor an envelope,
// because its delivery ID is in the record key, for example.
func (f *fields) addOtherSpellings(object gjson.Result) {
	other := f.blank()
	other.row = true
	if other.scanNative(object); other.status.Kind == gjson.String {
		f.override(&other)
	}
}

// Debezium sends these placeholders, for text and binary columns, if an update left a column
// unchanged and the database log omits its value.
const (
	unavailable      = "__debezium_unavailable_value"
	unavailableBytes = "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="
)

func isUnavailable(f jsonvalue.Value) bool {
	return len(f.Text) == len(unavailable) && f.Text == unavailable || len(f.Text) == len(unavailableBytes) && f.Text == unavailableBytes
}

func (f *fields) hasUnavailable() bool {
	for a := range f.dimensions {
		if isUnavailable(f.dimensions[a]) {
			return true
		}
	}
	return isUnavailable(f.deliveryID) || isUnavailable(f.eventID) || isUnavailable(f.status) || isUnavailable(f.occurredAt) ||
		isUnavailable(f.sequence)
}

// dropUnavailable treats Debezium's placeholders as absent values.
func (f *fields) dropUnavailable() {
	for _, v := range []*jsonvalue.Value{&f.deliveryID, &f.eventID, &f.status, &f.occurredAt, &f.sequence} {
		if isUnavailable(*v) {
			*v = jsonvalue.Value{}
		}
	}
	for a := range f.dimensions {
		if isUnavailable(f.dimensions[a]) {
			f.dimensions[a] = jsonvalue.Value{}
		}
	}
}

// named returns the field for a key in snake_case or camelCase, or nil.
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
		return &f.dimensions[model.OrderID]
	case "store_id", "storeId":
		return &f.dimensions[model.StoreID]
	case "region":
		return &f.dimensions[model.Region]
	case "service":
		return &f.dimensions[model.Service]
	case memberReportedAt:
		return &f.reportedAt
	case memberInsertedIn:
		return &f.insertedIn
	case memberReportedIn:
		return &f.reportedIn
	case memberUnmarked:
		return &f.unmarkedFlag
	case memberClear:
		return &f.attributeFields.cleared
	case "__deleted":
		return &f.deletedFlag
	}
	if name, ok := strings.CutPrefix(key, attributePrefix); ok {
		return f.attributeFields.field(name)
	}
	return f.schedule.named(key)
}

func isNameSeparator(c byte) bool { return c == '_' || c == '-' || c == ' ' }

// plainName returns the snake_case name of a known field or column in any case and with any
// separators, or "".
func plainName(name string) string {
	var buf [len("aggregateid")]byte
	n := 0
	for i := range len(name) {
		c := name[i]
		switch {
		case isNameSeparator(c):
			continue
		case n == len(buf):
			return ""
		case c >= 'A' && c <= 'Z':
			c += 'a' - 'A'
		}
		buf[n] = c
		n++
	}
	switch string(buf[:n]) {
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
	case "promisedby":
		return fieldPromisedBy
	case "startsat":
		return fieldStartsAt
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
