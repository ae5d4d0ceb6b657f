package input

import (
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
)

// Debezium's outbox EventRouter writes a row's payload as one of
//
//	{"deliveryId":…}                     the payload as it is: a native event
//	"{\"deliveryId\":…}"                 the payload as an escaped string
//	{"payload":…,"occurredAt":…}         an envelope with additional fields
//	{"schema":…,"payload":…}             the JSON converter with schemas
//
// and its other columns as the record key (the delivery ID) and headers.

// aroundPayload returns the fields that an envelope contributes to its payload: inner, the fields
// collected from object, or only the EventRouter's own fields if the profile maps the payload.
func (f *fields) aroundPayload(object gjson.Result, inner *fields) *fields {
	if !f.mapping.hasPaths() {
		return inner
	}
	native := fields{index: f.index}
	native.scanNative(object)
	return &fields{unwanted: inner.unwanted, eventID: native.eventID, occurredAt: native.occurredAt, sequence: native.sequence}
}

// incomplete reports whether a field is missing that headers could supply.
func (f *fields) incomplete() bool {
	return f.deliveryID.Absent() || f.status.Absent() || f.eventID.Absent() || f.occurredAt.Absent() || f.sequence.Absent()
}

// readHeaders fills missing fields from the EventRouter's headers (id, occurredAt, sequence and the
// event type), and collects the attributes of a binary CloudEvent. The last of repeated headers
// counts. Other producers may use the same names, so an invalid id, sequence or type is ignored.
func (d *Decoder) readHeaders(f *fields, headers []Header) {
	structured := f.seen&cloudEvents != 0
	noStatus, noEventID, noTime, noSequence := f.status.Absent(), f.eventID.Absent(), f.occurredAt.Absent(), f.sequence.Absent()
	for i := range headers {
		h := &headers[i]
		switch h.Key {
		case "id":
			f.outbox = true
			if noEventID {
				f.eventID = headerText(h.Value)
			}
		case "type", "eventType":
			if kind := headerText(h.Value); noStatus && d.knowsStatus(kind.Text) {
				f.status = kind
			}
		case "occurredAt", "occurred_at":
			if noTime {
				f.occurredAt = headerText(h.Value)
				f.timeAsText = true
			}
		case "sequence":
			if noSequence {
				f.sequence = headerInteger(h.Value)
			}
		default:
			switch {
			case strings.HasPrefix(h.Key, "__debezium."):
				f.outbox = true
			case !structured && strings.HasPrefix(h.Key, cloudHeader):
				f.readCloudHeader(h)
			}
		}
	}
}

// headerText reads a header value as text: plain, quoted or with a schema.
func headerText(b []byte) jsonvalue.Value {
	text := textValue(unwrapText(plaintext.Of(b)))
	return textValue(attribute(text))
}

func headerInteger(b []byte) jsonvalue.Value {
	text := headerText(b).Text
	if _, ok := jsonvalue.ParseInteger(text); !ok {
		return jsonvalue.Value{}
	}
	return jsonvalue.Value{Kind: gjson.Number, Text: text}
}

// unwrapText decodes the output of a Kafka Connect converter: a JSON string, or an object with a
// schema. Any other text is returned unchanged.
func unwrapText(text string) string {
	if text == "" || text[0] != '"' && text[0] != '{' || jsonvalue.Validate(text) != "" {
		return text
	}
	v := gjson.Parse(text)
	if v.Type == gjson.String {
		return v.Str
	}
	var unindexed *jsonvalue.Index
	if wrapped := jsonvalue.Of(unindexed.Member(v, "payload")); wrapped.Kind == gjson.String || wrapped.Kind == gjson.Number {
		return wrapped.Text
	}
	return text
}
