package input_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/codecstest"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

// FuzzDecodeEvent checks that decoding never panics, returns only valid outcomes and reasons,
// agrees with encoding/json, and round-trips through native JSON.
func FuzzDecodeEvent(f *testing.F) {
	f.Add("D-20261130-000042", []byte(nativeEvent), "")
	f.Add("D-1", []byte(payload), "1773453702123457")
	f.Add(`"D-1"`, []byte(quoteJSON(payload)), "x")
	f.Add(`{"schema":{},"payload":"D-1"}`, []byte(withSchema(quoteJSON(payload))), "")
	f.Add("D-1", []byte(`{"payload":`+bare+`,"occurredAt":1773453702123457,"sequence":6}`), "")
	f.Add("D-1", minimal("sequence", "-9223372036854775808"), "")
	f.Add("D-1", minimal("region", `"\ud800\u0041\ud83d\ude00"`), "")
	f.Add("", []byte(`{"delivery_id":"\u0000","delivery_id":null}`), `"`)
	for _, fixture := range codecstest.Fixtures() {
		shapes := map[string]bool{}
		for _, r := range fixture.Records {
			if op := gjson.GetBytes(r.Value, "[op,payload.op,iodebeziumop]").Raw; !shapes[op] && len(r.Value) < 20_000 {
				shapes[op] = true
				f.Add(string(r.Key), r.Value, "1773453702123457")
			}
		}
	}
	l := model.BuiltinLifecycle()
	decoders := map[string]*input.Decoder{}
	for _, format := range input.Formats() {
		d, err := input.NewDecoder(format, l)
		require.NoError(f, err)
		decoders[format] = d
	}
	reasons := model.Reasons()[:7] // the reasons that a decoder can return

	f.Fuzz(func(t *testing.T, key string, value []byte, header string) {
		anyKey := strings.HasPrefix(key, "{")
		for format, d := range decoders {
			if anyKey {
				d = d.AnyKey()
			}
			r := &input.Record{Key: key, Value: bytes.Clone(value)}
			if header != "" {
				r.Headers = func() []input.Header {
					h := []byte(header)
					return []input.Header{
						{"id", h},
						{"occurredAt", h},
						{"sequence", h},
						{"ce_specversion", []byte("1.0")},
						{"ce_id", h},
						{"ce_time", h},
						{"ce_subject", h},
						{"ce_" + header, h},
					}
				}
			}
			var out input.Decoded
			d.Decode(r, &out)
			require.Equal(t, value, r.Value, "the record is not changed")
			switch out.Outcome {
			case input.IsEvent:
				require.Empty(t, out.Reason)
				require.Empty(t, out.Detail)
			case input.IsIgnored:
				require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, out)
				continue
			case input.IsRejected:
				require.Contains(t, reasons, out.Reason)
				require.NotEmpty(t, out.Detail)
				require.Equal(t, model.Event{}, out.Event)
				if json.Valid(value) && format == input.FormatNative && bytes.HasPrefix(bytes.TrimSpace(value), []byte("{")) {
					require.True(t, out.Reason != model.Unreadable || bytes.Count(value, []byte("{"))+bytes.Count(value, []byte("[")) > 1000 || strings.Contains(out.Detail, "UTF-8"), out.Detail)
				}
				continue
			default:
				t.Fatalf("outcome %d", out.Outcome)
			}
			e := out.Event
			require.True(t, model.ValidID(e.DeliveryID))
			require.GreaterOrEqual(t, e.OccurredAt, input.MinEventTime)
			require.Less(t, e.Status, l.Abandoned())
			require.True(t, e.Sequenced || e.Sequence == 0)
			if format == input.FormatNative {
				sameAsEncodingJSON(t, value, &e)
			}
			for again, value := range inEveryFormat(&e, l) {
				var second input.Decoded
				decoders[again].Decode(&input.Record{Key: e.DeliveryID, Value: value}, &second)
				require.Equal(t, out, second, again)
				second = input.Decoded{}
				decoders[input.FormatAuto].Decode(&input.Record{Key: e.DeliveryID, Value: value}, &second)
				require.Equal(t, out, second, again)
			}
		}
	})
}

// inEveryFormat returns e as each format has it.
func inEveryFormat(e *model.Event, l *model.Lifecycle) map[string][]byte {
	native := string(input.EncodeNative(e, l))
	row := `{"id":` + quoteJSON(e.EventID) + `,"aggregatetype":"delivery","aggregateid":` + quoteJSON(e.DeliveryID) + `,"payload":` + quoteJSON(native) + `}`
	change := `{"before":null,"after":` + row + `,"source":{"ts_ms":1796073891000},"op":"c","ts_ms":1796073891433}`
	cloud := `{"specversion":"1.0","id":` + quoteJSON(e.EventID) + `,"source":"/s","type":"t","time":"2020-01-01T00:00:00Z","data":` + native + `}`
	return map[string][]byte{
		input.FormatAuto:        []byte(native),
		input.FormatNative:      []byte(native),
		input.FormatOutbox:      []byte(quoteJSON(native)),
		input.FormatChange:      []byte(change),
		input.FormatCloudEvents: []byte(cloud),
	}
}

// sameAsEncodingJSON checks the texts of a native event.
func sameAsEncodingJSON(t *testing.T, value []byte, e *model.Event) {
	t.Helper()
	var members map[string]any
	require.NoError(t, json.Unmarshal(value, &members))
	text := func(names ...string) []string {
		var all []string
		for _, name := range names {
			if s, ok := members[name].(string); ok {
				all = append(all, s)
			}
		}
		return all
	}
	require.Contains(t, text("delivery_id", "deliveryId"), e.DeliveryID)
	name := e.RawStatus
	if name == "" {
		name = model.BuiltinLifecycle().Name(e.Status)
	}
	require.Equal(t, []string{name}, text("status"))
	if e.Dimensions[model.Region] != "" {
		require.Equal(t, []string{e.Dimensions[model.Region]}, text("region"))
	}
	if e.EventID != "" {
		require.Contains(t, text("event_id", "eventId"), e.EventID)
	}
}
