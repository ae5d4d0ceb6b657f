//go:build slow

package input_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// placement is a way in which a format carries the native event v.
type placement = func(v string) (format, value string, headers []string)

// placements are all of them.
func placements() map[string]placement {
	as := func(format string, wrap func(v string) string, headers ...string) placement {
		return func(v string) (string, string, []string) { return format, wrap(v), headers }
	}
	bare := func(v string) string { return v }
	return map[string]placement{
		"bare":         as(input.FormatNative, bare),
		"payload":      as(input.FormatOutbox, func(v string) string { return `{"payload":` + v + `}` }),
		"escaped":      as(input.FormatOutbox, quoteBytes),
		"outbox row":   as(input.FormatChange, func(v string) string { return change("c", "null", outboxRow(v)) }),
		"outbox text":  as(input.FormatChange, func(v string) string { return change("r", "null", outboxRow(quoteBytes(v))) }),
		"delivery row": as(input.FormatChange, func(v string) string { return change("u", "null", v) }),
		"cloud data":   as(input.FormatCloudEvents, func(v string) string { return cloud(`"data":` + v) }),
		"debezium cloud": as(input.FormatCloudEvents, func(v string) string {
			return cloudOfDebezium("u", `{"before":null,"after":`+v+`}`)
		}),
		"cloud base64": as(input.FormatCloudEvents, func(v string) string {
			return cloud(`"data_base64":"` + base64.StdEncoding.EncodeToString([]byte(v)) + `"`)
		}),
		"binary cloud": as(input.FormatCloudEvents, bare, "ce_specversion", "1.0", "ce_id", "e-1", "ce_source", "/s", "ce_type", "t"),
	}
}

// quoteBytes is s as a JSON string that keeps what is not UTF-8, as a careless
// producer writes it.
func quoteBytes(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}

// Hostile or broken input has one documented outcome in every format, and a detail that fits in a
// dead letter.
func TestHostileInput(t *testing.T) {
	const ignored, accepted = model.Reason("ignored"), model.Reason("")
	event := func(id, extra string) string {
		return `{"delivery_id":` + quoteJSON(id) + `,"status":"CREATED","occurred_at":1796032800` + extra + `}`
	}
	long := strings.Repeat("가", 85) // 255 bytes
	for name, c := range map[string]struct {
		key, value string
		want       model.Reason
	}{
		"5 MB in a field":             {"D-1", event("D-1", `,"x":"`+strings.Repeat("가나", 5<<20/6)+`"`), accepted},
		"5 MB of small values":        {"D-1", event("D-1", `,"x":[`+strings.Repeat(`{"a":[1]},`, 5<<20/10)+`0]`), accepted},
		"5 MB as status":              {"D-1", `{"delivery_id":"D-1","status":"` + strings.Repeat("x", 5<<20) + `","occurred_at":1796032800}`, model.WrongType},
		"100,000 levels":              {"D-1", event("D-1", `,"x":`+strings.Repeat("[", 100_000)+strings.Repeat("]", 100_000)), model.Unreadable},
		"100,000 objects, not closed": {"D-1", strings.Repeat(`{"payload":`, 100_000), model.Unreadable},
		"NUL in the JSON":             {"D-1", event("D-1", ",\x00"), model.Unreadable},
		"NUL in the ID":               {"D\x00", event("D\x00", ""), model.InvalidID},
		"NUL in a status":             {"D-1", `{"delivery_id":"D-1","status":"A\u0000","occurred_at":1796032800}`, model.WrongType},
		"invalid UTF-8":               {"D-1", event("D-1", ",\"x\":\"\xff\""), model.Unreadable},
		"invalid UTF-8 as a key":      {"D-\xff", event("D-1", ""), model.KeyMismatch},
		"duplicate keys":              {"D-1", event("D-2", `,"delivery_id":"D-1","status":7,"status":"ASSIGNED"`), accepted},
		"a duplicate null":            {"D-1", event("D-1", `,"status":null`), model.MissingField},
		"time beyond int64":           {"D-1", event("D-1", `,"occurred_at":9223372036854775808`), model.InvalidTime},
		"sequence beyond int64":       {"D-1", event("D-1", `,"sequence":9223372036854775808`), model.WrongType},
		"a number beyond float64":     {"D-1", event("D-1", `,"x":1e999999,"y":-123456789012345678901234567890`), accepted},
		"400 kB region":               {"D-1", event("D-1", `,"region":"`+strings.Repeat("r", 400_000)+`"`), accepted},
		"ID __offset":                 {"__offset", event("__offset", ""), accepted},
		"ID of 257 bytes":             {long + "xx", event(long+"xx", ""), model.InvalidID},
		"ID of 256 bytes":             {long + "x", event(long+"x", ""), accepted},
		"ID with slashes":             {"a/b/../c", event("a/b/../c", ""), accepted},
		"Korean ID":                   {"배달-0020", event("배달-0020", ""), accepted},
		"empty ID":                    {"", event("", ""), model.InvalidID},
		"empty key":                   {"", event("D-1", ""), model.KeyMismatch},
		"reserved key":                {model.CheckpointRowKey, event("D-1", ""), model.KeyMismatch},
		"reserved ID":                 {model.CheckpointRowKey, event(model.CheckpointRowKey, ""), model.InvalidID},
		"null":                        {"D-1", `null`, ignored},
		"empty text":                  {"D-1", `""`, model.Unreadable},
		"nothing":                     {"D-1", ``, model.Unreadable},
		"an empty object":             {"D-1", `{}`, model.MissingField},
	} {
		for place, put := range placements() {
			if !strings.HasPrefix(c.value, "{") && (place == "delivery row" || place == "debezium cloud") {
				continue // a row is an object
			}
			want := c.want
			if c.want == model.MissingField && (place == "delivery row" || place == "debezium cloud") {
				want = ignored // an update without a status
			}
			format, value, headers := put(c.value)
			for _, format := range []string{format, input.FormatAuto} {
				out := decode(t, format, c.key, []byte(value), headers...)
				got := out.Reason
				if out.Outcome == input.IsIgnored {
					got = ignored
				}
				require.Equal(t, want, got, "%s, %s, %s: %s", name, place, format, out.Detail)
				require.Less(t, len(out.Detail), 2000)
				if c.want == accepted {
					require.Equal(t, c.key, out.Event.DeliveryID, "%s, %s", name, place)
				}
			}
		}
	}
	for _, format := range input.Formats() {
		require.Equal(t, input.IsIgnored, decode(t, format, "D-1", nil).Outcome, "%s: a null value", format)
		require.Equal(t, model.Unreadable, decode(t, format, "D-1", []byte{}).Reason, "%s: an empty value", format)
	}
}
