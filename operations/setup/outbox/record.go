package outbox

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"

	"deliverystat/kafka"
)

// Record is the origin of one record of the topic, as its headers describe it.
type Record struct {
	Key       string
	Partition int32
	Offset    int64
	Time      time.Time // when the connector read the change, unless it is configured otherwise
	EventID   string    // "" if it has none
	Connector string    // the topic.prefix of the connector that wrote it, "" if none did
	Position  Position
	Committed time.Time // zero if it is not known
	Own       bool      // deliverystat sent it here: a replayed dead letter, or an event of a source
}

// The headers that are read. Debezium adds the first by default.
const (
	connectorHeader = "__debezium.context.connectorLogicalName"
	sourceHeader    = "source"
	eventIDHeader   = "id"
	ownHeaders      = "deliverystat."
)

// FromMessage reads the headers of m.
func FromMessage(m *kafka.Record) Record {
	r := Record{Key: string(m.Key), Partition: m.Partition, Offset: m.Offset, Time: m.Timestamp}
	for _, h := range m.Headers {
		switch name := string(h.Key); {
		case name == connectorHeader:
			r.Connector = plain(h.Value)
		case name == eventIDHeader:
			r.EventID = plain(h.Value)
		case name == sourceHeader:
			var b sourceBlock
			if json.Unmarshal(h.Value, &b) != nil || b.Connector == "" {
				continue
			}
			r.Position = b.position(h.Value)
			r.Connector = cmp.Or(r.Connector, b.Name)
			if b.Millis > 0 {
				r.Committed = time.UnixMilli(b.Millis)
			}
		case name != ownHeaders && strings.HasPrefix(name, ownHeaders):
			r.Own = true
		}
	}
	return r
}

// plain returns the text of a header that a JSON converter may have quoted.
func plain(value []byte) string {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	return string(value)
}
