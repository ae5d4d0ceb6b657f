package input_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

const (
	payload     = `{"eventId":"e-1","deliveryId":"D-1","orderId":"O-7","status":"ASSIGNED","occurredAt":"2026-03-14T11:01:42.123456+09:00","store":"한빛분식","fee":3040}`
	bare        = `{"status":"ASSIGNED"}`
	payloadTime = 1_773_453_702_123_456_000
)

func outboxEvent(change func(*model.Event)) model.Event {
	e := model.Event{
		DeliveryID: "D-1", EventID: "e-1", Status: 2, OccurredAt: payloadTime,
		Dimensions: [model.NumDimensions]string{model.OrderID: "O-7"},
	}
	if change != nil {
		change(&e)
	}
	e.Hash = model.BuiltinLifecycle().HashEvent(&e)
	return e
}

func withSchema(payload string) string {
	return `{"schema":{"type":"struct","fields":[{"type":"string","optional":true,"field":"payload"}],"optional":true,"name":"status"},"payload":` + payload + `}`
}

func TestOutboxShapes(t *testing.T) {
	for name, value := range map[string]string{
		"expanded":                     payload,
		"escaped":                      quoteJSON(payload),
		"escaped four times":           quoteJSON(quoteJSON(quoteJSON(quoteJSON(payload)))),
		"enveloped":                    `{"payload":` + payload + `,"eventType":"DeliveryAssigned","occurredAt":1}`,
		"enveloped, escaped":           `{"eventType":"DeliveryAssigned","payload":` + quoteJSON(payload) + `}`,
		"schema, expanded":             withSchema(payload),
		"schema, escaped":              withSchema(quoteJSON(payload)),
		"schema, enveloped":            withSchema(`{"payload":` + payload + `,"occurredAt":1}`),
		"schema, enveloped, escaped":   withSchema(`{"payload":` + quoteJSON(payload) + `}`),
		"what is outside counts less":  `{"status":"DELIVERED","orderId":"O-8","payload":` + payload + `}`,
		"an event's payload is no one": strings.Replace(payload, `"fee":3040`, `"payload":{"status":"DELIVERED"}`, 1),
	} {
		for _, format := range []string{input.FormatAuto, input.FormatOutbox} {
			for _, key := range []string{"D-1", `"D-1"`, `{"schema":{"type":"string","optional":false},"payload":"D-1"}`} {
				out := decode(t, format, key, []byte(value), "id", "another", "sequence", "none")
				require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out, "%s, key %s", name, key)
			}
		}
	}
}

func TestEnvelopeAndHeadersFillMissingFields(t *testing.T) {
	later := func(e *model.Event) { e.OccurredAt += 1000 }
	for _, c := range []struct {
		name, value string
		headers     []string
		want        func(*model.Event)
	}{
		{
			"time and sequence in the envelope", `{"payload":{"eventId":"e-1","deliveryId":"D-1","orderId":"O-7","status":"ASSIGNED"},"occurredAt":1773453702123457,"sequence":6}`, nil,
			func(e *model.Event) { later(e); e.Sequence, e.Sequenced = 6, true },
		},
		{
			"all in headers", bare,
			[]string{"id", "e-1", "occurredAt", "1773453702123457", "sequence", "6"},
			func(e *model.Event) {
				later(e)
				e.Sequence, e.Sequenced = 6, true
				e.Dimensions = [model.NumDimensions]string{}
			},
		},
		{
			"headers as JSON", bare,
			[]string{"id", `"e-1"`, "occurredAt", `{"schema":{"type":"int64"},"payload":1773453702123457}`, "sequence", `{"schema":{"type":"int64"},"payload":-6}`},
			func(e *model.Event) {
				later(e)
				e.Sequence, e.Sequenced = -6, true
				e.Dimensions = [model.NumDimensions]string{}
			},
		},
		{
			"time with zone in a header", bare,
			[]string{"id", "e-1", "occurredAt", "2026-03-14T11:01:42.123457+09:00"},
			func(e *model.Event) { later(e); e.Dimensions = [model.NumDimensions]string{} },
		},
		{
			"the envelope before headers", `{"payload":` + bare + `,"occurredAt":1773453702123457,"sequence":6,"event_id":"e-1","orderId":"O-7"}`,
			[]string{"id", "e-2", "occurredAt", "1", "sequence", "9"},
			func(e *model.Event) { later(e); e.Sequence, e.Sequenced = 6, true },
		},
		{
			"the last of equal headers", `{"orderId":"O-7","status":"ASSIGNED"}`,
			[]string{"id", "e-0", "sequence", "5", "occurredAt", "1", "sequence", "6", "occurredAt", "1773453702123457", "id", "e-1"},
			func(e *model.Event) { later(e); e.Sequence, e.Sequenced = 6, true },
		},
		{
			"the type where there is no status", `{"payload":{"deliveryId":"D-1","orderId":"O-7"}}`,
			[]string{"id", "e-1", "occurredAt", "1773453702123457", "type", "ASSIGNED", "eventType", "DeliveryAssigned"},
			later,
		},
		{"a type beside a status", payload, []string{"type", "DELIVERED", "eventType", "DELIVERED"}, nil},
		{"headers that are no such thing", payload, []string{"sequence", "six", "sequence", "", "sequence", "1.5", "sequence", "\xff"}, nil},
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(c.value), c.headers...)
		require.Equal(t, input.Decoded{Event: outboxEvent(c.want)}, out, c.name)
	}
}

// A type is a status only by a name that is known: others would count as UNKNOWN.
func TestATypeThatIsNotAStatusIsIgnored(t *testing.T) {
	out := decode(t, input.FormatAuto, "D-1", []byte(`{"deliveryId":"D-1"}`), "id", "e-1", "occurredAt", "1773453702123457", "eventType", "DeliveryAssigned")
	require.Equal(t, model.MissingField, out.Reason)
	require.Contains(t, out.Detail, "status is missing")
}

// Only an outbox may leave the ID to the key.
func TestKeyIsTheIDOfAnOutboxRecordThatHasNone(t *testing.T) {
	value := []byte(`{"status":"ASSIGNED","occurredAt":1773453702123456}`)
	for _, c := range []struct {
		name, format string
		value        []byte
		headers      []string
		want         bool
	}{
		{"nothing tells that it is an outbox", input.FormatAuto, value, nil, false},
		{"other headers", input.FormatAuto, value, []string{"traceparent", "00-1"}, false},
		{"header id", input.FormatAuto, value, []string{"id", "e-1"}, true},
		{"Debezium's headers", input.FormatAuto, value, []string{"__debezium.context.taskId", "0"}, true},
		{"escaped", input.FormatAuto, []byte(quoteJSON(string(value))), nil, true},
		{"enveloped", input.FormatAuto, []byte(`{"payload":` + string(value) + `}`), nil, true},
		{"format given", input.FormatOutbox, value, nil, true},
		{"native", input.FormatNative, value, []string{"id", "e-1"}, false},
	} {
		for _, key := range []string{"D-1", `"D-1"`, `{"schema":{"type":"string"},"payload":"D-1"}`} {
			out := decode(t, c.format, key, c.value, c.headers...)
			if c.want {
				require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", c.name, out.Detail)
				require.Equal(t, "D-1", out.Event.DeliveryID, c.name)
			} else {
				require.Equal(t, model.MissingField, out.Reason, c.name)
			}
		}
	}
	require.Equal(t, model.MissingField, decode(t, input.FormatOutbox, "", value).Reason)
	require.Equal(t, model.InvalidID, decode(t, input.FormatOutbox, "a\x00", value).Reason)
	require.Equal(t, model.InvalidID, decode(t, input.FormatOutbox, model.CheckpointRowKey, value).Reason)
}

// A payload alone does not prove an outbox: the key of a source may be a store ID.
func TestTheKeyOfASourceIsAnIDOnlyIfARouterWroteIt(t *testing.T) {
	event := `{"status":"CREATED","occurredAt":1773453702123456}`
	for name, c := range map[string]struct {
		format, value string
		headers       []string
		want          string
	}{
		"with schema":        {input.FormatAuto, withSchema(event), nil, ""},
		"escaped":            {input.FormatAuto, quoteJSON(event), []string{"traceparent", "00-1"}, ""},
		"header id":          {input.FormatAuto, withSchema(event), []string{"id", "e-1"}, "S-9"},
		"Debezium's headers": {input.FormatAuto, quoteJSON(event), []string{"__debezium.context.taskId", "0"}, "S-9"},
		"format given":       {input.FormatOutbox, quoteJSON(event), nil, "S-9"},
		"an ID in the value": {input.FormatAuto, withSchema(payload), []string{"id", "e-1"}, "D-1"},
	} {
		d, err := input.NewDecoder(c.format, model.BuiltinLifecycle())
		require.NoError(t, err)
		out := decodeBy(t, d.AnyKey(), "S-9", []byte(c.value), c.headers...)
		require.Equal(t, c.want, out.Event.DeliveryID, name)
		if c.want == "" {
			require.Equal(t, model.MissingField, out.Reason, name)
		}
	}
}

func TestNullValuesAreIgnored(t *testing.T) {
	for _, value := range []string{
		`null`, ` null `, `{"payload":null}`, `{"schema":{"type":"string","optional":true},"payload":null}`,
		`{"payload":null,"eventType":"DeliveryAssigned","occurredAt":1773453711123469}`, `"null"`, withSchema(`{"payload":null}`),
	} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, input.FormatAuto, "D-1", []byte(value), "id", "e-1"), value)
	}
	for _, format := range input.Formats() {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, format, "D-1", nil, "id", "e-1", "occurredAt", "1773453711123469"), format)
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, format, "D-1", []byte("null")), format)
	}
}

func TestUnreadable(t *testing.T) {
	for _, value := range []string{
		``, ` `, `""`, `"\""`, `{`, `{}}`, `{"status":"CREATED"`, payload[:len(payload)-3], `nul`, `7`, `true`, `["a"]`, `"7"`,
		`plain text`, `"plain text"`, `{"payload":7}`, `{"payload":true}`, `{"payload":[1]}`, `{"payload":"not JSON"}`, `{"payload":""}`,
		quoteJSON(payload[:20]), withSchema(quoteJSON(payload[:20])), quoteJSON(quoteJSON(quoteJSON(quoteJSON(quoteJSON(payload))))),
		"{\"deliveryId\":\"D-1\xff\",\"status\":\"CREATED\",\"occurredAt\":1796032800}", payload + "\x00",
		"{\"a\":\"tab\t\"}", `{'a':1}`, `{"a":01}`, `{"a":NaN}`, `{"a":"\x"}`, `{"a":"\u12"}`, "\x00\x01\x02",
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(value), "id", "e-1")
		require.Equal(t, input.IsRejected, out.Outcome, value)
		require.Equal(t, model.Unreadable, out.Reason, value)
		require.NotEmpty(t, out.Detail)
	}
}

func TestEventTimeIsNeverTheRecordTimestamp(t *testing.T) {
	out := decode(t, input.FormatAuto, "D-1", []byte(`{"payload":{"deliveryId":"D-1","status":"CREATED"}}`), "id", "e-1")
	require.Equal(t, model.MissingField, out.Reason)
	require.Contains(t, out.Detail, "occurred_at")
	require.Equal(t, model.InvalidTime, decode(t, input.FormatAuto, "D-1", []byte(bare), "id", "e-1", "occurredAt", "yesterday").Reason)
	require.Equal(t, model.InvalidTime, decode(t, input.FormatAuto, "D-1", []byte(bare), "id", "e-1", "occurredAt", "1420070399").Reason)
}

func TestKeyMustBeTheDeliveryID(t *testing.T) {
	for _, key := range []string{
		"", "D-2", " D-1", "D-1\x00", `"D-2"`, `"D-1`, `{"payload":"D-2"}`, `{"payload":{"payload":"D-1"}}`, `{"id":"D-1"}`, `{"payload":"D-1"`,
		model.CheckpointRowKey, "\xff", strings.Repeat(`{"payload":`, 100_000), strings.Repeat("x", 1<<20),
	} {
		for _, format := range bareFormats {
			out := decode(t, format, key, minimal("", ""))
			require.Equal(t, model.KeyMismatch, out.Reason, "%.50q", key)
			require.Less(t, len(out.Detail), 4000)
		}
	}
}

// These values would be slow with a high cost per nesting level or byte.
func TestHugeValues(t *testing.T) {
	testtier.Slow(t)
	deep := strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000)
	big := strings.Repeat(`{"a":["b"]},`, 5<<20/12)
	event := func(extra string) string {
		return `{"extra":` + extra + `,"delivery_id":"D-1","status":"CREATED","occurred_at":1796032800}`
	}
	within := func(levels int) string {
		return event(`[],"more":` + strings.Repeat("[", levels-1) + strings.Repeat("]", levels-1))
	}
	for name, c := range map[string]struct {
		value string
		want  model.Reason
	}{
		"100,000 deep":           {deep, model.Unreadable},
		"100,000 objects deep":   {strings.Repeat(`{"a":`, 100_000), model.Unreadable},
		"deep in a field":        {event(deep), model.Unreadable},
		"deep in a string":       {quoteJSON(event(deep)), model.Unreadable},
		"deep in a payload":      {`{"payload":` + quoteJSON(deep) + `}`, model.Unreadable},
		"wrapped 100,000 times":  {strings.Repeat(`{"payload":`, 100_000) + "1" + strings.Repeat("}", 100_000), model.Unreadable},
		"1001 levels":            {within(1001), model.Unreadable},
		"1000 levels":            {within(1000), ""},
		"brackets in a string":   {event(quoteJSON("\"" + deep)), ""},
		"5 MB wide":              {event(`[` + big + `0]`), ""},
		"5 MB text":              {event(quoteJSON(strings.Repeat("x\n가", 1<<20))), ""},
		"5 MB of digits":         {event(strings.Repeat("1", 5<<20)), ""},
		"5 MB of keys":           {`{` + strings.Repeat(`"status":"ASSIGNED",`, 5<<20/20) + minimalMembers + `}`, ""},
		"5 MB of quotes":         {strings.Repeat(`"`, 5<<20), model.Unreadable},
		"5 MB of backslashes":    {`"` + strings.Repeat(`\\`, 5<<19) + `"`, model.Unreadable},
		"5 MB of open brackets":  {strings.Repeat(`[{"`, 5<<20/3), model.Unreadable},
		"5 MB as delivery ID":    {`{"delivery_id":"` + strings.Repeat("x", 5<<20) + `"}`, model.InvalidID},
		"a 5 MB integer as time": {`{"delivery_id":"D-1","status":"A","occurred_at":` + strings.Repeat("1", 5<<20) + `}`, model.InvalidTime},
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(c.value))
		if c.want == "" {
			require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", name, out.Detail)
		}
		require.Equal(t, c.want, out.Reason, "%s: %s", name, out.Detail)
		require.Less(t, len(out.Detail), 1000, name)
	}
}

const minimalMembers = `"delivery_id":"D-1","status":"CREATED","occurred_at":1796032800`

// Headers are not requested for a value that has all fields.
func TestHeadersAreReadOnlyIfNeeded(t *testing.T) {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	var out input.Decoded
	r := &input.Record{
		Key: "D-20261130-000042", Value: []byte(nativeEvent), Timestamp: time.Now().UnixNano(),
		Headers: func() []input.Header { t.Fatal("headers were read"); return nil },
	}
	d.Decode(r, &out)
	require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
}

func TestAnEmptyArrayHasNoEvent(t *testing.T) {
	for _, value := range []string{`[]`, `"[]"`} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, input.FormatAuto, "D-1", []byte(value)), value)
	}
}

func TestAByteOrderMarkIsSkipped(t *testing.T) {
	require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, decode(t, input.FormatAuto, "D-1", []byte("\ufeff"+payload)))
}
