// Package connectschema applies the schema that Kafka Connect's JSON converter embeds in each
// value, as {"schema":…,"payload":…}. The schema identifies decimals, dates and times, which the
// value alone does not.
package connectschema

import (
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/internal/jsonvalue"
)

const (
	connectTypes  = "org.apache.kafka.connect.data."
	debeziumTimes = "io.debezium.time."
)

// HasTypes reports whether a schema has columns that Connect writes as something else.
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

// maxStructs is how deep the columns may be that are looked at: a change event has its rows
// in the first level. Each level reads all that is in it once more.
const maxStructs = 8

// appendBySchema appends value, which schema describes, in the given depth.
func appendBySchema(b []byte, value, schema gjson.Result, local bool, depth int) []byte {
	if value.Type == gjson.Null || !HasTypes(schema) || depth == maxStructs {
		return append(b, value.Raw...)
	}
	if !value.IsObject() {
		name, text, ok := schema.Get("name").Str, "", false
		if name == connectTypes+"Decimal" {
			scale, _ := jsonvalue.ParseInteger(schema.Get("parameters.scale").Str) // Connect writes it always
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
	first := true
	value.ForEach(func(key, member gjson.Result) bool {
		if !first {
			b = append(b, ',')
		}
		first = false
		b = appendBySchema(append(append(b, key.Raw...), ':'), member, columns[key.Str], local, depth+1)
		return true
	})
	return append(b, '}')
}

// wallText returns what stands between the quotes of a date or a time without zone, of the
// type that is named, as the clocks showed it. With time.precision.mode=isostring they are sent
// with a Z behind them, which says nothing.
func wallText(value gjson.Result, name string) (text string, ok bool) {
	kind, isTime := strings.CutPrefix(name, debeziumTimes)
	if !isTime {
		if kind, isTime = strings.CutPrefix(name, connectTypes); !isTime {
			return "", false
		}
	}
	if value.Type == gjson.String {
		content := value.Raw[1 : len(value.Raw)-1] // as it is escaped
		return strings.TrimSuffix(content, "Z"), kind == "IsoTimestamp" || kind == "IsoDate" || kind == "IsoTime"
	}
	n, ok := jsonvalue.ParseInteger(value.Raw)
	if !ok {
		return "", false
	}
	const clock, both = "15:04:05.999999999", "2006-01-02T15:04:05.999999999"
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
		return time.UnixMilli(n).UTC().Format(clock), true
	case "MicroTime":
		return time.UnixMicro(n).UTC().Format(clock), true
	case "NanoTime":
		return time.Unix(0, n).UTC().Format(clock), true
	}
	return "", false
}
