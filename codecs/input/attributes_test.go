package input_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

const (
	attributeStart   = `{"delivery_id":"D-1","status":"ASSIGNED","occurred_at":"2026-11-30T10:00:00Z"`
	attributeMapping = "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at}\n"
	attributePaths   = "attributes: {reason: [why, failure.text], courier: rider.name, van: {join: [hub, van]}}\n"
)

func attributeProfile(tb testing.TB, sections string) *input.Profile {
	tb.Helper()
	p, err := input.ParseProfile([]byte("name: acme\naliases: {go: ASSIGNED}\n" + sections))
	require.NoError(tb, err)
	return p
}

func attributeSource(tb testing.TB, sections string) *input.Decoder {
	tb.Helper()
	d, err := attributeProfile(tb, sections).NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(tb, err)
	return d.AnyKey()
}

func decodeAttributes(d *input.Decoder, value string) (all []input.Decoded) {
	var out input.Decoded
	d.DecodeAll(&input.Record{Key: "D-1", Value: []byte(value)}, &out, func(input.Element) { all = append(all, out) })
	return all
}

func TestAttributesOfNativeEvents(t *testing.T) {
	type texts = map[string]string
	nine, eight := "", texts{}
	for i := range 8 {
		nine = fmt.Sprintf(`,"deliverystat_attr_n%d":"x"%s`, i, nine)
		eight[fmt.Sprint("n", i)] = "x"
	}
	const courier = `,"deliverystat_attr_courier":`
	for members, want := range map[string]struct {
		values texts
		repair string
	}{
		courier + `"김 \"K\""`:                          {texts{"courier": `김 "K"`}, ""},
		courier + `17,"deliverystat_attr_a":"007"`:     {texts{"courier": "17", "a": "007"}, ""},
		courier + `"Kim"` + courier + `"Lee"`:          {texts{"courier": "Lee"}, ""},
		courier + `" Kim\nLee"`:                        {texts{"courier": "Kim Lee"}, "attributes trimmed"},
		courier + `"` + strings.Repeat("x", 257) + `"`: {texts{"courier": strings.Repeat("x", 256)}, "attributes trimmed"},
		courier + `{"name":"Kim"}`:                     {nil, "attributes dropped"},
		courier + `null`:                               {},
		courier + `""`:                                 {},
		courier + `"__debezium_unavailable_value"`:     {},
		`,"attributes":{"courier":"Kim"}`:              {},
		`,"deliverystat_attr_Courier":"Kim"`:           {nil, "attributes dropped"},
		`,"deliverystat_attr_z":"x"` + nine:            {eight, "attributes dropped"},
		nine + `,"deliverystat_attr_z":"x"`:            {eight, "attributes dropped"},
	} {
		for _, value := range []string{attributeStart + members + "}", `{"payload":` + attributeStart + members + "}}"} {
			got, repair := decodeAttributes(attributeSource(t, ""), value)[0], ""
			require.Equal(t, input.IsEvent, got.Outcome, value)
			require.Equal(t, want.values, got.Event.Attributes.Map(), value)
			for field, action := range got.Repairs.All() {
				repair += field + " " + action
			}
			require.Equal(t, want.repair, repair, value)
		}
	}
}

func attributeRecords() map[string]map[string]string {
	nested := attributeStart + `,"rider":{"name":"Kim"},"why":"","failure":{"text":"not home"}}`
	both := map[string]string{"courier": "Kim", "reason": "not home"}
	return map[string]map[string]string{
		nested:                                both,
		"[" + nested + "]":                    both,
		fmt.Sprintf(`{"payload":%q}`, nested): both,
		`{"op":"c","source":{},"after":` + nested + "}":  both,
		attributeStart + `,"why":404,"hub":"B","van":7}`: {"reason": "404", "van": "B:7"},
		attributeStart + `,"rider":null,"hub":"B"}`:      nil,
	}
}

func TestASourceMapsAttributes(t *testing.T) {
	for _, mapping := range []string{"", attributeMapping} {
		d, plain := attributeSource(t, mapping+attributePaths), attributeSource(t, mapping)
		require.Equal(t, plain.Reading(), d.Reading())
		require.Equal(t, plain.Definition(), d.Definition())
		direct, err := attributeProfile(t, mapping+attributePaths).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		for value, want := range attributeRecords() {
			require.Equal(t, want, decodeAttributes(d, value)[0].Event.Attributes.Map(), value)
			require.Equal(t, want, decodeAttributes(direct.ForSamples(), value)[0].Event.Attributes.Map(), value)
			require.Empty(t, decodeAttributes(direct, value)[0].Event.Attributes, value)
		}
		require.Contains(t, d.Selection().Members([]string{"rider"}, func(_, _ string) bool { return false }), "rider")
	}
}

// Without supplemental logging, Debezium fills the unchanged columns of an Oracle update with invented values.
func TestAnInventedColumnIsNoAttribute(t *testing.T) {
	update := `{"op":"u","source":{"connector":"oracle"},"before":{"delivery_id":"D-1","status":"CREATED","rider":0,"why":""},` +
		`"after":` + attributeStart + `,"rider":0,"why":"rain"}}`
	got := decodeAttributes(attributeSource(t, "attributes: {courier: rider, reason: why}"), update)
	require.Equal(t, map[string]string{"reason": "rain"}, got[0].Event.Attributes.Map())
}

// Without REPLICA IDENTITY FULL, Debezium fills the required columns of a deleted row with invented values.
func TestADeletedRowHasNoAttributes(t *testing.T) {
	const deletion = `{"op":"d","source":{"connector":"postgresql","ts_ms":1796032800000},` +
		`"before":{"delivery_id":"D-1","status":"","rider":0},"after":null}`
	for _, deleted := range []string{"remove", "CANCELLED"} {
		profile := "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, deleted: " + deleted + "}\n" +
			"attributes: {courier: rider}"
		got := decodeAttributes(attributeSource(t, profile), deletion)
		require.Equal(t, input.IsEvent, got[0].Outcome, got[0].Detail)
		require.Empty(t, got[0].Event.Attributes.Map(), deleted)
	}
}

// Attributes change nothing else in a decoded record, are the same on the fast path, and survive republishing.
func FuzzAttributes(f *testing.F) {
	for value := range attributeRecords() {
		f.Add(value)
	}
	f.Add(attributeStart + `,"deliverystat_attr_courier":"\ud800\t","why":[1]}`)
	f.Add(attributeStart + `,"deliverystat_clear":["van"],"deliverystat_attr_van":null}`)
	for members := range clearingRecords() {
		f.Add(attributeStart + members + "}")
	}
	const paths = "attributes: {reason: [why, failure.text], courier: {path: rider.name, null_clears: true}, van: {join: [hub, van], null_clears: true}}\n"
	native, mapped := attributeSource(f, ""), attributeSource(f, attributeMapping+paths)
	pairs := map[*input.Decoder]*input.Decoder{attributeSource(f, paths): native, mapped: attributeSource(f, attributeMapping)}
	f.Fuzz(func(t *testing.T, value string) {
		var projected input.Decoded
		if mapped.Projector().DecodeJSON(&input.Record{Key: "D-1", Value: []byte(value)}, &projected) {
			require.Equal(t, decodeAttributes(mapped, value)[0], projected)
		}
		for with, without := range pairs {
			got, want := decodeAttributes(with, value), decodeAttributes(without, value)
			require.Len(t, got, len(want))
			for i, d := range got {
				if d.Outcome == input.IsEvent {
					republished := input.EncodeNative(&d.Event, native.Lifecycle())
					require.Equal(t, d.Event.Attributes, decodeAttributes(native, string(republished))[0].Event.Attributes)
				}
				d.Event.Attributes, d.Repairs = want[i].Event.Attributes, d.Repairs&^input.AttributeRepairs|want[i].Repairs&input.AttributeRepairs
				require.Equal(t, want[i], d)
			}
		}
	})
}

func TestAProfileRefusesInvalidAttributes(t *testing.T) {
	for section, want := range map[string]string{
		"attributes: {a: x, b: x, c: x, d: x, e: x, f: x, g: x, h: x, i: x}": "attributes has 9 names, and the limit is 8: remove 1",
		"attributes: {trackingNo: x}":                                        `"trackingNo", which is not 1 to 32 characters of [a-z][a-z0-9_]*`,
		"attributes: {region: x}":                                            "region, which is a field of event",
		"attributes: [courier]":                                              "attributes is a list, not a mapping",
		"attribute_labels: {courier: Rider}":                                 "the labels of courier are a scalar",
		"event: {attributes: {a: b}}":                                        "attributes is a section of the profile, not of event",
	} {
		_, err := input.ParseProfile([]byte("name: acme\n" + section))
		require.ErrorContains(t, err, want)
	}
	require.Empty(t, attributeProfile(t, "attributes:\n  # courier: rider\n").Attributes())
}

func TestAProfileDescribesItsAttributes(t *testing.T) {
	p := attributeProfile(t, attributePaths+"attribute_labels: {courier: {ko: 라이더}}")
	require.Equal(t, []string{"courier", "reason", "van"}, p.Attributes())
	require.Subset(t, p.Describe(), []string{"  attribute reason at why, else failure.text", `  courier is shown as "라이더" in ko`})

	d, usage := attributeSource(t, attributePaths).Observed()
	decodeAttributes(d, attributeStart+`,"why":"rain","hub":"B","van":7}`)
	require.Equal(t, []string{"attribute courier had no effect: no event has text or an integer at rider.name"}, usage.Notes())
}

func TestTheEventCodecCarriesAttributes(t *testing.T) {
	attributes, err := codecs.NewNamedAttributes(map[string]string{"courier": "Kim", "reason": ""})
	require.NoError(t, err)
	at := time.Date(2026, 11, 30, 10, 0, 0, 0, time.UTC)
	codec, sent := &codecs.EventCodec{}, &codecs.NativeEvent{DeliveryID: "D-1", Status: "ASSIGNED", OccurredAt: at, Attributes: attributes}
	encoded, err := codec.Encode(sent)
	require.NoError(t, err)
	require.JSONEq(t, attributeStart+`,"deliverystat_attr_courier":"Kim"}`, string(encoded))
	decoded, err := codec.Decode(encoded)
	require.NoError(t, err)
	require.Equal(t, sent, decoded)

	_, err = codecs.NewNamedAttributes(map[string]string{"Courier": "Kim"})
	require.ErrorContains(t, err, `attribute name "Courier"`)
}
