// Package connectschema applies the schema that Kafka Connect's JSON converter embeds in each
// value, as {"schema":…,"payload":…}. The schema identifies decimals, dates and times, which a
// number's magnitude alone can misidentify.
package connectschema

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/internal/jsonvalue"
)

const (
	connectTypes  = "org.apache.kafka.connect.data."
	debeziumTimes = "io.debezium.time."
)

// HasTypes reports whether a schema has columns of Connect's or Debezium's logical types.
func HasTypes(schema gjson.Result) bool {
	return strings.Contains(schema.Raw, connectTypes) || strings.Contains(schema.Raw, debeziumTimes)
}

// HasConnectTypes reports whether JSON text names a logical type of Connect itself, such as Decimal.
func HasConnectTypes(text string) bool { return strings.Contains(text, connectTypes) }

// Convert returns {"payload":…} with decimals as strings of digits. If local, dates and times
// without a zone become strings too.
func Convert(payload, schema gjson.Result, local bool) gjson.Result {
	b := append([]byte(nil), `{"payload":`...)
	return gjson.Parse(string(append(appendBySchema(b, payload, schema, local, 0), '}')))
}

// maxStructs limits the depth of conversion, because each level rescans its content. A change event
// has its rows at the first level.
const maxStructs = 8

// appendBySchema appends value, converted according to schema.
func appendBySchema(b []byte, value, schema gjson.Result, local bool, depth int) []byte {
	if value.Type == gjson.Null || !HasTypes(schema) || depth == maxStructs {
		return append(b, value.Raw...)
	}
	if !value.IsObject() {
		name, text, ok := schema.Get("name").Str, "", false
		if name == connectTypes+"Decimal" {
			scale, _ := jsonvalue.ParseInteger(schema.Get("parameters.scale").Str) // always present
			text, ok = jsonvalue.DecimalText(value.Str, scale)
		} else if local {
			text, ok = wallText(value, name)
		}
		if !ok {
			return append(b, value.Raw...)
		}
		return append(append(append(b, '"'), text...), '"')
	}
	columns := map[string]gjson.Result{}
	schema.Get("fields").ForEach(func(_, column gjson.Result) bool {
		if HasTypes(column) {
			columns[column.Get("field").Str] = column
		}
		return true
	})
	b = append(b, '{')
	start := len(b)
	value.ForEach(func(key, member gjson.Result) bool {
		if len(b) > start {
			b = append(b, ',')
		}
		b = appendBySchema(append(append(b, key.Raw...), ':'), member, columns[key.Str], local, depth+1)
		return true
	})
	return append(b, '}')
}

// wallText formats a zoneless date or time of the named logical type as local time, without quotes.
// It removes the meaningless Z that time.precision.mode=isostring appends.
func wallText(value gjson.Result, name string) (text string, ok bool) {
	kind, isTime := strings.CutPrefix(name, debeziumTimes)
	if !isTime {
		if kind, isTime = strings.CutPrefix(name, connectTypes); !isTime {
			return "", false
		}
	}
	if value.Type == gjson.String {
		content := value.Raw[1 : len(value.Raw)-1] // still escaped
		return strings.TrimSuffix(content, "Z"), kind == "IsoTimestamp" || kind == "IsoDate" || kind == "IsoTime"
	}
	n, ok := jsonvalue.ParseInteger(value.Raw)
	if !ok {
		return "", false
	}
	const timeOfDay, both = "15:04:05.999999999", "2006-01-02T15:04:05.999999999"
	switch kind {
	case "Timestamp":
		return time.UnixMilli(n).UTC().Format(both), true
	case "MicroTimestamp":
		return time.UnixMicro(n).UTC().Format(both), true
	case "NanoTimestamp":
		return time.Unix(0, n).UTC().Format(both), true
	case "Date":
		return time.Unix(n*24*60*60, 0).UTC().Format(time.DateOnly), true
	case "Time":
		return time.UnixMilli(n).UTC().Format(timeOfDay), true
	case "MicroTime":
		return time.UnixMicro(n).UTC().Format(timeOfDay), true
	case "NanoTime":
		return time.Unix(0, n).UTC().Format(timeOfDay), true
	}
	return "", false
}
