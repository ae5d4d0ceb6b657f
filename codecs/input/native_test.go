package input_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func TestNativeEvent(t *testing.T) {
	l := model.BuiltinLifecycle()
	pickedUp, _ := l.Lookup("PICKED_UP")
	want := model.Event{
		DeliveryID: "D-20261130-000042", EventID: "0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11", Status: pickedUp,
		OccurredAt: time.Date(2026, 11, 30, 1, 0, 0, 123456000, time.UTC).UnixNano(),
		Sequence:   4, Sequenced: true,
		Dimensions: [model.NumDimensions]string{model.OrderID: "O-77", model.StoreID: "S-9", model.Region: "seoul", model.Service: "courier-a"},
	}
	want.Hash = l.HashEvent(&want)
	camel := strings.NewReplacer("event_id", "eventId", "delivery_id", "deliveryId", "occurred_at", "occurredAt",
		"order_id", "orderId", "store_id", "storeId").Replace(nativeEvent)
	for _, value := range []string{nativeEvent, camel, " \r\n\t" + nativeEvent + "\n"} {
		for _, format := range bareFormats {
			require.Equal(t, input.Decoded{Event: want}, decode(t, format, "D-20261130-000042", []byte(value)), format)
		}
	}
}

// minimal returns a native event D-1 with one field set or, if raw is "", left
// out.
func minimal(name, raw string) []byte {
	var b strings.Builder
	b.WriteString(`{"unknown":{"status":[1.5e3,true,null]}`)
	for _, member := range [][2]string{{"delivery_id", `"D-1"`}, {"status", `"CREATED"`}, {"occurred_at", `"2026-11-30T10:00:00Z"`}} {
		if member[0] != name {
			b.WriteString(`,"` + member[0] + `":` + member[1])
		}
	}
	if raw != "" {
		b.WriteString(`,"` + name + `":` + raw)
	}
	b.WriteByte('}')
	return []byte(b.String())
}

func TestEventTime(t *testing.T) {
	second := time.Date(2026, 11, 30, 10, 0, 0, 0, time.UTC).UnixNano()
	for raw, want := range map[string]int64{
		`"2026-11-30T10:00:00Z"`:                second,
		`"2026-11-30T19:00:00+09:00"`:           second,
		`"2026-11-30T06:30:00.000000001-03:30"`: second + 1,
		`"2026-11-30T10:00:00.123456Z"`:         second + 123_456_000,
		`"2026-11-30T10:00:00.123456789Z"`:      second + 123_456_789,
		`"2026-11-30T10:00:00.1234567899Z"`:     second + 123_456_789,
		`"\u0032026-11-30T10:00:00Z"`:           second,
		`1796032800`:                            second,
		`1796032800123`:                         second + 123_000_000,
		`1796032800123456`:                      second + 123_456_000,
		`1796032800123457`:                      second + 123_457_000,
		`1796032800123456789`:                   second + 123_456_789,
		`1796032800.123456000`:                  second + 123_456_000,
		`1796032800.000000000`:                  second,
		`1796032800.5`:                          second + 500_000_000,
		`1796032800.1234567899`:                 second + 123_456_789,
		`9223372035.999999999`:                  9223372035_999999999,
		`9223372036.0`:                          0, // as below
		`1796032800123.5`:                       second + 123_500_000,
		`1796032800.5e0`:                        second + 500_000_000,
		`1.7960328e9`:                           second,
		`"1796032800"`:                          second,
		`"2026-11-30 10:00:00Z"`:                second,
		`"2026-11-30T1:00:00Z"`:                 second - int64(9*time.Hour),
		`"2026-11-30T10:00:00,5Z"`:              second + 500_000_000,
		`"2026-11-30T10:00Z"`:                   second,
		`"2026-11-30T19:00:00+0900"`:            second,
		`"2026-11-30T19:00:00+09"`:              second,
		`"2026/11/30T10:00:00Z"`:                second,
		`"2026-11-30T10.00.00Z"`:                second,
		`"2026-11-30T24:00:00Z"`:                second + int64(14*time.Hour),
		`"20261130T100000Z"`:                    second,
		`1420070400`:                            input.MinEventTime,
		`"2015-01-01T00:00:00Z"`:                input.MinEventTime,
		`99999999999`:                           0, // 5138, but not in an int64 of nanoseconds
		`"2261-12-31T23:59:59.999999999Z"`:      time.Date(2261, 12, 31, 23, 59, 59, 999999999, time.UTC).UnixNano(),
		`9223372036854775807`:                   math.MaxInt64,
	} {
		out := decode(t, input.FormatNative, "D-1", minimal("occurred_at", raw))
		if want == 0 {
			require.Equal(t, model.InvalidTime, out.Reason, raw)
			continue
		}
		require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", raw, out.Detail)
		require.Equal(t, want, out.Event.OccurredAt, raw)
	}
}

func TestEventTimeInAnyZoneAndPrecision(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		nanos := rapid.Int64Range(input.MinEventTime, time.Date(2261, 12, 30, 0, 0, 0, 0, time.UTC).UnixNano()).Draw(t, "nanos")
		minutes := rapid.OneOf(rapid.Map(rapid.IntRange(-12, 14), func(h int) int { return 60 * h }), rapid.SampledFrom([]int{-570, -210, 330, 345, 825})).Draw(t, "zone")
		digits := rapid.IntRange(0, 9).Draw(t, "digits")
		at := time.Unix(0, nanos).Truncate(time.Duration(math.Pow10(9 - digits)))
		text := at.In(time.FixedZone("", minutes*60)).Format(time.RFC3339Nano)
		if rapid.Bool().Draw(t, "lower case") {
			text = strings.ToLower(text)
		}
		var out input.Decoded
		d, err := input.NewDecoder(input.FormatNative, model.BuiltinLifecycle())
		if err != nil {
			t.Fatal(err)
		}
		d.Decode(&input.Record{Key: "D-1", Value: minimal("occurred_at", `"`+text+`"`)}, &out)
		if at.UnixNano() < input.MinEventTime {
			return
		}
		if out.Outcome != input.IsEvent || out.Event.OccurredAt != at.UnixNano() {
			t.Fatalf("%s is %d, got %d %s", text, at.UnixNano(), out.Event.OccurredAt, out.Detail)
		}
	})
}

func TestRejectionReasons(t *testing.T) {
	long := strings.Repeat("x", 257)
	for _, c := range []struct {
		name, raw string
		want      model.Reason
	}{
		{"delivery_id", ``, model.MissingField},
		{"delivery_id", `null`, model.MissingField},
		{"delivery_id", `7`, model.KeyMismatch},
		{"delivery_id", `{"id":"D-1"}`, model.WrongType},
		{"delivery_id", `true`, model.WrongType},
		{"delivery_id", `""`, model.InvalidID},
		{"delivery_id", `"` + long + `"`, model.InvalidID},
		{"delivery_id", `"D\u00001"`, model.InvalidID},
		{"delivery_id", `"\u0000progress"`, model.InvalidID},
		{"delivery_id", `"D\n1"`, model.InvalidID},
		{"delivery_id", `"D\u007f1"`, model.InvalidID},
		{"delivery_id", `"D\u00851"`, model.InvalidID},
		{"delivery_id", "\"D\u00851\"", model.InvalidID},
		{"delivery_id", `"D-2"`, model.KeyMismatch},

		{"status", ``, model.MissingField},
		{"status", `null`, model.MissingField},
		{"status", `""`, model.MissingField},
		{"status", `3`, model.WrongType},
		{"status", `false`, model.WrongType},
		{"status", `"` + long + `"`, model.WrongType},
		{"status", `"A\tB"`, model.WrongType},

		{"occurred_at", ``, model.MissingField},
		{"occurred_at", `null`, model.MissingField},
		{"occurred_at", `true`, model.WrongType},
		{"occurred_at", `{}`, model.InvalidTime},
		{"occurred_at", `1420070399.999999999`, model.InvalidTime},
		{"occurred_at", `-1796032800.5`, model.InvalidTime},
		{"occurred_at", `-9223372036854775808.5`, model.InvalidTime},
		{"occurred_at", `1e3`, model.InvalidTime},
		{"occurred_at", `""`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:00"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:00.Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:60:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:60Z"`, model.InvalidTime},
		{"occurred_at", `"2026-13-30T10:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-00-30T10:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-02-29T10:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-00T10:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:00+09:60"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:00*09:00"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:00ZZ"`, model.InvalidTime},
		{"occurred_at", `"+026-11-30T10:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00: 0Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-31T10:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"2026-11-30T10:00:00+25:00"`, model.InvalidTime},
		{"occurred_at", `"` + long + `"`, model.InvalidTime},
		{"occurred_at", `"2014-12-31T23:59:59.999999999Z"`, model.InvalidTime},
		{"occurred_at", `"0001-01-01T00:00:00Z"`, model.InvalidTime},
		{"occurred_at", `"9999-01-01T00:00:00Z"`, model.InvalidTime},
		{"occurred_at", `0`, model.InvalidTime},
		{"occurred_at", `-1`, model.InvalidTime},
		{"occurred_at", `1420070399`, model.InvalidTime},
		{"occurred_at", `9223372036854775808`, model.InvalidTime},
		{"occurred_at", `100000000000000000000000000000`, model.InvalidTime},

		{"sequence", `[4]`, model.WrongType},
		{"sequence", `9223372036854775808`, model.WrongType},
		{"sequence", `-9223372036854775809`, model.WrongType},
	} {
		value := minimal(c.name, c.raw)
		for _, format := range []string{input.FormatNative, input.FormatAuto} {
			out := decode(t, format, "D-1", value)
			require.Equal(t, input.IsRejected, out.Outcome, "%s %.80s", c.name, c.raw)
			require.Equal(t, c.want, out.Reason, "%s %.80s: %s", c.name, c.raw, out.Detail)
			require.NotEmpty(t, out.Detail)
			require.Less(t, len(out.Detail), 2000)
			require.Equal(t, model.Event{}, out.Event)
		}
	}
}

func TestAnInvalidOptionalFieldIsTrimmedOrDropped(t *testing.T) {
	long := strings.Repeat("x", 257)
	for _, c := range []struct{ name, raw, want string }{
		{"event_id", `"a\u0000b"`, "a b"},
		{"event_id", `"` + long + `"`, long[:256]},
		{"region", `"seo\rul"`, "seo ul"},
		{"region", `"` + long + `"`, long[:256]},
		{"region", `"` + strings.Repeat("x", 400_000) + `"`, long[:256]},
		{"store_id", `"` + long + `"`, long[:256]},
		{"service", `["a"]`, ""},
		{"order_id", `1.5`, ""},
	} {
		for _, format := range []string{input.FormatNative, input.FormatAuto} {
			out := decode(t, format, "D-1", minimal(c.name, c.raw))
			require.Equal(t, input.IsEvent, out.Outcome, "%s %.80s", c.name, c.raw)
			require.NotZero(t, out.Repairs, "%s %.80s", c.name, c.raw)
			got := out.Event.EventID
			if dimension, ok := model.ParseDimension(c.name); ok {
				got = out.Event.Dimensions[dimension]
			}
			require.Equal(t, c.want, got, "%s %.80s", c.name, c.raw)
		}
	}
}

func TestAcceptedOddities(t *testing.T) {
	long := strings.Repeat("가", 85) + "x" // 256 bytes
	for _, c := range []struct {
		name, raw string
		want      func(*model.Event)
	}{
		{"sequence", `null`, func(*model.Event) {}},
		{"sequence", `0`, func(e *model.Event) { e.Sequenced = true }},
		{"sequence", `-0`, func(e *model.Event) { e.Sequenced = true }},
		{"sequence", `9223372036854775807`, func(e *model.Event) { e.Sequence, e.Sequenced = math.MaxInt64, true }},
		{"sequence", `-9223372036854775808`, func(e *model.Event) { e.Sequence, e.Sequenced = math.MinInt64, true }},
		{"sequence", `9007199254740993`, func(e *model.Event) { e.Sequence, e.Sequenced = 9007199254740993, true }},
		{"sequence", `"4"`, func(e *model.Event) { e.Sequence, e.Sequenced = 4, true }},
		{"sequence", `4.0`, func(e *model.Event) { e.Sequence, e.Sequenced = 4, true }},
		{"sequence", `4e0`, func(e *model.Event) { e.Sequence, e.Sequenced = 4, true }},
		{"delivery_id", `["D-1"]`, func(*model.Event) {}},
		{"event_id", `7`, func(e *model.Event) { e.EventID = "7" }},
		{"region", `7`, func(e *model.Event) { e.Dimensions[model.Region] = "7" }},
		{"event_id", `null`, func(*model.Event) {}},
		{"event_id", `""`, func(*model.Event) {}},
		{"region", `null`, func(*model.Event) {}},
		{"region", `""`, func(*model.Event) {}},
		{"region", `"` + long + `"`, func(e *model.Event) { e.Dimensions[model.Region] = long }},
		{"region", `"\uc11c\uc6b8\/\""`, func(e *model.Event) { e.Dimensions[model.Region] = `서울/"` }},
		{"\\u0072egion", `"seoul"`, func(e *model.Event) { e.Dimensions[model.Region] = "seoul" }},
		{"Region", `7`, func(*model.Event) {}},
		{"store", `7`, func(*model.Event) {}},
		{"payload", `{"status":"DELIVERED"}`, func(*model.Event) {}},
		{"status", `"IN_TRANSIT"`, func(e *model.Event) { e.Status, e.RawStatus = 5, "IN_TRANSIT" }},
		{"status", `"DELIVERING"`, func(e *model.Event) { e.Status = 5 }},
		{"status", `"picked_up"`, func(e *model.Event) { e.Status = 4 }},
		{"status", `" CREATED"`, func(*model.Event) {}},
		{"status", `"UNKNOWN"`, func(e *model.Event) { e.Status = model.Unknown }},
		{"status", `"ABANDONED"`, func(e *model.Event) { e.Status, e.RawStatus = model.Unknown, "ABANDONED" }},
		{"status", `"` + long + `"`, func(e *model.Event) { e.Status, e.RawStatus = model.Unknown, long }},
	} {
		l := model.BuiltinLifecycle()
		want := model.Event{DeliveryID: "D-1", Status: 1, OccurredAt: time.Date(2026, 11, 30, 10, 0, 0, 0, time.UTC).UnixNano()}
		c.want(&want)
		want.Hash = l.HashEvent(&want)
		for _, format := range []string{input.FormatNative, input.FormatAuto} {
			out := decode(t, format, "D-1", minimal(c.name, c.raw))
			require.Equal(t, input.Decoded{Event: want}, out, "%s %.80s", c.name, c.raw)
		}
	}
}

func TestIDs(t *testing.T) {
	for _, id := range []string{"__offset", "a/b/../c", "배달-0020", " ", "\u00a0", strings.Repeat("x", 256), `"quoted"`, `{"payload":1}`, "🛵", "\ufffd", "null", "0"} {
		require.True(t, model.ValidID(id), "%q", id)
		for _, format := range bareFormats {
			out := decode(t, format, id, []byte(`{"delivery_id":`+quoteJSON(id)+`,"status":"CREATED","occurred_at":1796032800}`))
			require.Equal(t, input.IsEvent, out.Outcome, "%q: %s", id, out.Detail)
			require.Equal(t, id, out.Event.DeliveryID)
		}
	}
	for _, id := range []string{"", strings.Repeat("x", 257), "a\x00", model.CheckpointRowKey, "\x1f", "\x7f", "\u0080", "\u009f", "a\xff", "\xed\xa0\x80"} {
		require.False(t, model.ValidID(id), "%q", id)
	}
}

func TestLastOfEqualKeysCounts(t *testing.T) {
	for value, want := range map[string]string{
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":1796032800,"status":"ASSIGNED"}`:                              "ASSIGNED",
		`{"deliveryId":"D-2","delivery_id":"D-1","status":7,"status":"ASSIGNED","occurredAt":true,"occurred_at":1796032800}`: "ASSIGNED",
	} {
		out := decode(t, input.FormatNative, "D-1", []byte(value))
		require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
		require.Equal(t, model.Status(2), out.Event.Status, want)
	}
	out := decode(t, input.FormatNative, "D-1", []byte(`{"delivery_id":"D-1","status":"CREATED","occurred_at":1796032800,"status":null}`))
	require.Equal(t, model.MissingField, out.Reason)
}

// The native format rejects outbox envelopes.
func TestNativeFormatRejectsEnvelopes(t *testing.T) {
	for value, want := range map[string]model.Reason{
		quoteJSON(nativeEvent):                          model.Unreadable,
		`{"payload":` + nativeEvent + `}`:               model.MissingField,
		`{"status":"CREATED","occurred_at":1796032800}`: model.MissingField,
	} {
		out := decode(t, input.FormatNative, "D-20261130-000042", []byte(value), "id", "e-1", "__debezium.context.taskId", "0")
		require.Equal(t, want, out.Reason, value)
	}
	inArray := decode(t, input.FormatNative, "D-20261130-000042", []byte(`[`+nativeEvent+`]`))
	require.Equal(t, input.IsEvent, inArray.Outcome, "an array is no envelope")
	out := decode(t, input.FormatNative, "D-1", minimal("event_id", ""), "id", "e-1", "sequence", "4")
	require.Empty(t, out.Event.EventID)
	require.False(t, out.Event.Sequenced)
}

// A flat object has its own one-pass scanner.
func TestPropertyFlatAndNestedObjectsDecodeAlike(t *testing.T) {
	var decoders []*input.Decoder
	for _, format := range input.Formats() {
		d, err := input.NewDecoder(format, model.BuiltinLifecycle())
		require.NoError(t, err)
		decoders = append(decoders, d, d.AnyKey())
	}
	name := rapid.SampledFrom([]string{
		"delivery_id", "deliveryId", "DELIVERY_ID", "status", "Status", "occurred_at", "OccurredAt", "sequence", "event_id", "region", "payload", "id", "op", "updated_at", "x",
	})
	value := rapid.SampledFrom([]string{
		`"D-1"`, `"D-1"`, `"CREATED"`, `"picked_up"`, `1796032800`, `"2026-11-30T10:00:00Z"`, `"1796032800"`, `7`, `7.0`, `1.5`, `""`, `null`, `true`, `"배달"`,
		`"__debezium_unavailable_value"`, `"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="`,
	})
	testtier.Check(t, func(t *rapid.T) {
		members := []string{`"delivery_id":"D-1"`, `"status":"CREATED"`, `"occurred_at":1796032800`}[rapid.IntRange(0, 2).Draw(t, "missing"):]
		for range rapid.IntRange(0, 4).Draw(t, "more") {
			members = append(members, quoteJSON(name.Draw(t, "name"))+":"+value.Draw(t, "value"))
		}
		object := strings.Join(members, ",") + "}"
		for _, d := range decoders {
			var flat, beside input.Decoded
			d.Decode(record("D-1", []byte("{"+object)), &flat)
			d.Decode(record("D-1", []byte(`{"y":[],`+object)), &beside)
			require.Equal(t, flat, beside, "%s {%s", d.Format(), object)
		}
	})
}
