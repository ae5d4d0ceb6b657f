package input

import (
	"encoding/base64"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// A CloudEvent carries an event, in any supported format, as its data. In structured mode, the
// value is a JSON object around the data. In binary mode, the value is the data and the attributes
// are ce_ headers. The mode is detected from the record, not from content-type. The official SDK is
// not used, because it treats duplicate keys and large integers differently from other events.
//
// If the data lacks them, time supplies the event time, id the event ID, and subject the delivery
// ID if it equals the record key. Extension attributes are ignored.
//
// https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/bindings/kafka-protocol-binding.md
const (
	cloudHeader = "ce_"

	// Prefixes that identify Debezium's CloudEvents converter. Its time is when a row was committed
	// or read, and its id is a log position, so neither describes the event.
	debeziumAttribute = "iodebezium"
	debeziumType      = "io.debezium."
	debeziumSource    = "/debezium/"
)

// cloudEvent holds the relevant attributes of a CloudEvent.
type cloudEvent struct {
	id, time, subject string // "" if absent
	op                string // of the change event that is its data
	debezium          bool   // made by Debezium's converter
}

func (e *envelope) isCloudEvent() bool {
	return e.specVersion.Kind == gjson.String && e.id.Kind == gjson.String &&
		e.kind.Kind == gjson.String && e.source.Kind == gjson.String
}

// openCloudEvent unwraps a structured CloudEvent. One without data is ignored, like a binary one
// without a value.
func (f *fields) openCloudEvent(e *envelope, object gjson.Result) opened {
	if !isVersion1(e.specVersion.Text) {
		return opened{is: unknownShape, problem: "CloudEvent specversion is not 1.x"}
	}
	f.seen |= cloudEvents
	f.addLayer(object.Raw, cloudLayer)
	f.cloud = cloudEvent{
		id: attribute(e.id), time: attribute(e.time), subject: attribute(e.subject), op: attribute(e.debeziumOp),
		debezium: e.debezium || strings.HasPrefix(e.kind.Text, debeziumType) || strings.HasPrefix(e.source.Text, debeziumSource),
	}
	if f.cloud.debezium {
		f.position = object.Raw
	}
	if e.data.Absent() && e.dataBase64.Absent() && f.mapping != nil && f.mapping.statusOutside {
		return opened{is: event} // the attributes may hold all fields
	}
	if !e.data.Absent() || e.dataBase64.Absent() {
		return wrapper(e.data)
	}
	data, err := base64.StdEncoding.DecodeString(e.dataBase64.Text)
	if err != nil || e.dataBase64.Kind != gjson.String {
		return opened{is: unknownShape, problem: "data_base64 is not valid base64"}
	}
	return wrapper(jsonvalue.Value{Kind: gjson.String, Text: string(data)})
}

// attribute returns the text of an attribute, or "" if it is not a valid event field.
func attribute(v jsonvalue.Value) string {
	if v.Kind != gjson.String || len(v.Text) > model.MaxText || !model.IsPrintable(v.Text) {
		return ""
	}
	return v.Text
}

// readCloudHeader collects an attribute of a binary CloudEvent.
func (f *fields) readCloudHeader(h *Header) {
	switch name := strings.TrimPrefix(h.Key, cloudHeader); name {
	case "specversion":
		if isVersion1(plaintext.Of(h.Value)) {
			f.seen |= cloudEvents
		}
	case "id":
		f.cloud.id = headerText(h.Value).Text
	case "time":
		f.cloud.time = headerText(h.Value).Text
	case "subject":
		f.cloud.subject = headerText(h.Value).Text
	case "type":
		f.cloud.debezium = f.cloud.debezium || strings.HasPrefix(plaintext.Of(h.Value), debeziumType)
	case "source":
		f.cloud.debezium = f.cloud.debezium || strings.HasPrefix(plaintext.Of(h.Value), debeziumSource)
	default:
		f.cloud.debezium = f.cloud.debezium || strings.HasPrefix(name, debeziumAttribute)
	}
}

// addCloudEvent fills missing fields from the CloudEvent's attributes.
func (f *fields) addCloudEvent() {
	if f.seen&cloudEvents == 0 || f.cloud.debezium {
		return
	}
	setAbsent(&f.eventID, textValue(f.cloud.id))
	setAbsent(&f.occurredAt, textValue(f.cloud.time))
}

// isVersion1 reports whether a specversion is compatible with 1.0.
func isVersion1(version string) bool { return strings.HasPrefix(version, "1.") }
