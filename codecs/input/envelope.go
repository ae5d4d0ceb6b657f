package input

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input/internal/connectschema"
	"deliverystat/internal/jsonvalue"
)

// maxWraps limits nested envelopes: a CloudEvent, a schema, a change event, and one to spare.
const maxWraps = 4

// shapes is a set of envelope types.
type shapes uint8

const (
	payloads    shapes = 1 << iota // an escaped string, or an object with a payload: outbox.go
	changes                        // a change event of a table: change.go
	cloudEvents                    // a CloudEvent: cloudevent.go
)

// envelope holds the members that identify an envelope of any type.
type envelope struct {
	payload    jsonvalue.Value
	hasPayload bool // the member payload exists, even if null

	id                                jsonvalue.Value // of a row or a CloudEvent
	aggregateID, timestamp, updatedAt jsonvalue.Value // of a row

	specVersion, source, kind, subject, time, data, dataBase64, debeziumOp jsonvalue.Value // of a CloudEvent
	debezium                                                               bool            // it has an attribute of Debezium's converter
}

// scan collects the members by their exact names.
func (e *envelope) scan(x *jsonvalue.Index, object gjson.Result) {
	x.ForEach(object, func(key string, value gjson.Result) {
		if to := e.named(key); to != nil {
			*to = jsonvalue.Of(value)
		}
	})
}

// scanColumns is like scan, but ignores the case of column names, which Oracle capitalizes. An
// exact match takes precedence.
func (e *envelope) scanColumns(x *jsonvalue.Index, object gjson.Result) {
	x.ForEach(object, func(key string, value gjson.Result) {
		to := e.named(key)
		if to == nil {
			switch name := plainName(key); name {
			case "payload", "id", "aggregateid", "timestamp", "updated_at":
				if to = e.named(name); !to.Absent() {
					to = nil
				}
			}
		}
		if to != nil {
			*to = jsonvalue.Of(value)
		}
	})
}

// isPayloadColumn reports whether [envelope.scanColumns] may take the column for the payload. The first byte rules out most names.
func isPayloadColumn(name string) bool {
	if name == "" {
		return false
	}
	mayBegin := name[0] == 'p' || name[0] == 'P' || isNameSeparator(name[0])
	return mayBegin && plainName(name) == "payload"
}

// named returns the field for a member name, or nil.
func (e *envelope) named(key string) *jsonvalue.Value {
	switch key {
	case "payload":
		e.hasPayload = true
		return &e.payload
	case "source":
		return &e.source
	case "id":
		return &e.id
	case "aggregateid", "aggregate_id", "aggregateId":
		return &e.aggregateID
	case "timestamp":
		return &e.timestamp
	case "updated_at", "updatedAt":
		return &e.updatedAt
	case "specversion":
		return &e.specVersion
	case "type":
		return &e.kind
	case "subject":
		return &e.subject
	case "time":
		return &e.time
	case "data":
		return &e.data
	case "data_base64":
		return &e.dataBase64
	}
	if strings.HasPrefix(key, debeziumAttribute) {
		e.debezium = true
		if key == debeziumAttribute+"op" {
			return &e.debeziumOp
		}
	}
	return nil
}

// opened is the result of unwrapping one object: an envelope's inner value, or final content.
type opened struct {
	wraps   bool
	inside  jsonvalue.Value // the inner value, if wraps
	is      content
	problem string // if unknownShape
}

// wrapper returns the result for an envelope around inside.
func wrapper(inside jsonvalue.Value) opened { return opened{wraps: true, inside: inside} }

// read unwraps nested envelopes and collects the fields of the event. Inner fields take precedence
// over outer ones. An envelope around null is ignored.
func (f *fields) read(text string, in shapes) (content, string) {
	if len(f.layers) == 0 {
		f.addLayer(text, wholeValue)
	}
	for range maxWraps + 1 {
		v := gjson.Parse(text)
		var next opened
		switch {
		case v.Type == gjson.Null:
			f.null = true
			return nothing, ""
		case v.Type == gjson.String && in&payloads != 0:
			f.outbox = true
			next = wrapper(jsonvalue.Of(v))
		case v.IsObject():
			next = f.open(v, in)
		case v.IsArray() && !f.inList:
			f.list = v.Raw
			return eventList, ""
		default:
			return unknownShape, "value is " + jsonvalue.Of(v).KindName() + ", not an object"
		}
		if !next.wraps {
			return next.is, next.problem
		}
		switch text = next.inside.Text; next.inside.Kind {
		case gjson.Null:
			f.null = true
			return nothing, ""
		case gjson.JSON:
		case gjson.String:
			if problem := f.index.Validate(text); problem != "" {
				return unknownShape, "wrapped " + problem
			}
		default:
			return unknownShape, "wrapped value is " + next.inside.KindName() + ", not an object"
		}
	}
	return unknownShape, "value has too many nested envelopes"
}

// open classifies object. An object that is an event is never unwrapped, whatever other members it
// has.
func (f *fields) open(object gjson.Result, in shapes) opened {
	var e envelope
	plain := f.index.Lacks(object, "schema", "specversion")
	if !plain {
		object = f.bySchema(object)
	}
	if !plain && f.mapping.hasPaths() && in&cloudEvents != 0 && f.index.Member(object, "specversion").Exists() {
		// The CloudEvent's own id is not a delivery ID, even if the profile has the path "id".
		if e.scan(f.index, object); e.isCloudEvent() && !(e.data.Absent() && e.dataBase64.Absent()) {
			return f.openCloudEvent(&e, object)
		}
	}
	inner := f.blank()
	inner.scan(object)
	if !inner.unwanted {
		f.addLayer(object.Raw, plainLayer)
	}
	c := f.changeIn(object, &inner, in)
	if list := f.listIn(object); list != "" {
		if inner.unwanted {
			return opened{is: nothing}
		}
		// The events in a column are not versions of the row, but end with it.
		if c != nil && (sendsDeletedRowAsData(&c.Change) || c.Tool == changeevent.Canal && list == c.Row) {
			f.change = c
		}
		f.override(&inner)
		f.list = list
		return opened{is: eventList}
	}
	if c != nil {
		return f.openChange(c, object, &inner)
	}
	if inner.isEvent() {
		return f.addContent(&inner)
	}
	if in != 0 {
		e.scanColumns(f.index, object)
	}
	switch {
	case in&cloudEvents != 0 && e.isCloudEvent():
		return f.openCloudEvent(&e, object)
	case in&payloads != 0 && e.hasPayload:
		f.outbox = true
		f.override(f.aroundPayload(object, &inner))
		return wrapper(e.payload)
	case !f.mapping.hasPaths():
		inner.addOtherSpellings(object)
	}
	return f.addContent(&inner)
}

// override replaces the fields of f by those that inner has.
func (f *fields) override(inner *fields) {
	add := func(to *jsonvalue.Value, from jsonvalue.Value) {
		if !from.Absent() {
			*to = from
		}
	}
	f.unwanted = f.unwanted || inner.unwanted
	add(&f.deliveryID, inner.deliveryID)
	add(&f.eventID, inner.eventID)
	add(&f.status, inner.status)
	add(&f.occurredAt, inner.occurredAt)
	add(&f.sequence, inner.sequence)
	add(&f.promisedBy, inner.promisedBy)
	add(&f.startsAt, inner.startsAt)
	add(&f.reportedAt, inner.reportedAt)
	add(&f.reportedIn, inner.reportedIn)
	add(&f.unmarkedFlag, inner.unmarkedFlag)
	add(&f.insertedIn, inner.insertedIn)
	for a := range inner.dimensions {
		add(&f.dimensions[a], inner.dimensions[a])
	}
	f.attributeFields.override(&inner.attributeFields)
}

// bySchema applies an embedded Kafka Connect schema. It converts binary decimals to digits and, if
// the profile names a zone, dates and times without a zone to text. Remaining numeric times were
// written by an application, so they are UTC.
func (f *fields) bySchema(object gjson.Result) gjson.Result {
	schema := f.index.Member(object, "schema")
	if !schema.IsObject() {
		return object
	}
	payload := f.index.Member(object, "payload")
	local := f.mapping.knowsZone() && f.mapping.unixTimes != "utc"
	if !payload.IsObject() || !local && !connectschema.HasConnectTypes(object.Raw) {
		return object
	}
	f.unixOnly = f.unixOnly || local
	if !connectschema.HasTypes(schema) {
		return object
	}
	converted := connectschema.Convert(payload, schema, local)
	f.index.Add(converted.Raw)
	return converted
}
