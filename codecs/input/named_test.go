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
	namedStart   = `{"delivery_id":"D-1","status":"ASSIGNED","occurred_at":"2026-11-30T10:00:00Z"`
	namedMapping = "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at}\n"
	namedPaths   = "attributes: {reason: [why, failure.text], courier: rider.name, van: {join: [hub, van]}}\n"
)

func namedProfile(tb testing.TB, sections string) *input.Profile {
	tb.Helper()
	p, err := input.ParseProfile([]byte("name: acme\naliases: {go: ASSIGNED}\n" + sections))
	require.NoError(tb, err)
	return p
}

func namedSource(tb testing.TB, sections string) *input.Decoder {
	tb.Helper()
	d, err := namedProfile(tb, sections).NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(tb, err)
	return d.AnyKey()
}

func decodeNamed(d *input.Decoder, value string) (all []input.Decoded) {
	var out input.Decoded
	d.DecodeAll(&input.Record{Key: "D-1", Value: []byte(value)}, &out, func(input.Element) { all = append(all, out) })
	return all
}

func TestNamedAttributesOfNativeEvents(t *testing.T) {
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
		for _, value := range []string{namedStart + members + "}", `{"payload":` + namedStart + members + "}}"} {
			got, repair := decodeNamed(namedSource(t, ""), value)[0], ""
			require.Equal(t, input.IsEvent, got.Outcome, value)
			require.Equal(t, want.values, got.Event.Named.Map(), value)
			for field, action := range got.Repairs.All() {
				repair += field + " " + action
			}
			require.Equal(t, want.repair, repair, value)
		}
	}
}

func namedRecords() map[string]map[string]string {
	nested := namedStart + `,"rider":{"name":"Kim"},"why":"","failure":{"text":"not home"}}`
	both := map[string]string{"courier": "Kim", "reason": "not home"}
	return map[string]map[string]string{
		nested:                                both,
		"[" + nested + "]":                    both,
		fmt.Sprintf(`{"payload":%q}`, nested): both,
		`{"op":"c","source":{},"after":` + nested + "}": both,
		namedStart + `,"why":404,"hub":"B","van":7}`:    {"reason": "404", "van": "B:7"},
		namedStart + `,"rider":null,"hub":"B"}`:         nil,
	}
}

func TestASourceMapsNamedAttributes(t *testing.T) {
	for _, mapping := range []string{"", namedMapping} {
		d, plain := namedSource(t, mapping+namedPaths), namedSource(t, mapping)
		require.Equal(t, plain.Reading(), d.Reading())
		require.Equal(t, plain.Definition(), d.Definition())
		direct, err := namedProfile(t, mapping+namedPaths).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		for value, want := range namedRecords() {
			require.Equal(t, want, decodeNamed(d, value)[0].Event.Named.Map(), value)
			require.Equal(t, want, decodeNamed(direct.ForSamples(), value)[0].Event.Named.Map(), value)
			require.Empty(t, decodeNamed(direct, value)[0].Event.Named, value)
		}
		require.Contains(t, d.Selection().Members([]string{"rider"}, func(_, _ string) bool { return false }), "rider")
	}
}

// Without supplemental logging, Debezium fills the unchanged columns of an Oracle update with invented values.
func TestAnInventedColumnIsNoNamedAttribute(t *testing.T) {
	update := `{"op":"u","source":{"connector":"oracle"},"before":{"delivery_id":"D-1","status":"CREATED","rider":0,"why":""},` +
		`"after":` + namedStart + `,"rider":0,"why":"rain"}}`
	got := decodeNamed(namedSource(t, "attributes: {courier: rider, reason: why}"), update)
	require.Equal(t, map[string]string{"reason": "rain"}, got[0].Event.Named.Map())
}

// Without REPLICA IDENTITY FULL, Debezium fills the required columns of a deleted row with invented values.
func TestADeletedRowHasNoNamedAttributes(t *testing.T) {
	const deletion = `{"op":"d","source":{"connector":"postgresql","ts_ms":1796032800000},` +
		`"before":{"delivery_id":"D-1","status":"","rider":0},"after":null}`
	for _, deleted := range []string{"remove", "CANCELLED"} {
		profile := "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, deleted: " + deleted + "}\n" +
			"attributes: {courier: rider}"
		got := decodeNamed(namedSource(t, profile), deletion)
		require.Equal(t, input.IsEvent, got[0].Outcome, got[0].Detail)
		require.Empty(t, got[0].Event.Named.Map(), deleted)
	}
}

// Named attributes change nothing else in a decoded record, are the same on the fast path, and survive republishing.
func FuzzNamedAttributes(f *testing.F) {
	for value := range namedRecords() {
		f.Add(value)
	}
	f.Add(namedStart + `,"deliverystat_attr_courier":"\ud800\t","why":[1]}`)
	f.Add(namedStart + `,"deliverystat_clear":["van"],"deliverystat_attr_van":null}`)
	for members := range clearingRecords() {
		f.Add(namedStart + members + "}")
	}
	const paths = "attributes: {reason: [why, failure.text], courier: {path: rider.name, null_clears: true}, van: {join: [hub, van], null_clears: true}}\n"
	native, mapped := namedSource(f, ""), namedSource(f, namedMapping+paths)
	pairs := map[*input.Decoder]*input.Decoder{namedSource(f, paths): native, mapped: namedSource(f, namedMapping)}
	f.Fuzz(func(t *testing.T, value string) {
		var projected input.Decoded
		if mapped.Projector().DecodeJSON(&input.Record{Key: "D-1", Value: []byte(value)}, &projected) {
			require.Equal(t, decodeNamed(mapped, value)[0], projected)
		}
		for with, without := range pairs {
			got, want := decodeNamed(with, value), decodeNamed(without, value)
			require.Len(t, got, len(want))
			for i, d := range got {
				if d.Outcome == input.IsEvent {
					republished := input.EncodeNative(&d.Event, native.Lifecycle())
					require.Equal(t, d.Event.Named, decodeNamed(native, string(republished))[0].Event.Named)
				}
				d.Event.Named, d.Repairs = want[i].Event.Named, d.Repairs&^input.NamedRepairs|want[i].Repairs&input.NamedRepairs
				require.Equal(t, want[i], d)
			}
		}
	})
}

func TestAProfileRefusesInvalidNamedAttributes(t *testing.T) {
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
	require.Empty(t, namedProfile(t, "attributes:\n  # courier: rider\n").Attributes())
}

func TestAProfileDescribesItsNamedAttributes(t *testing.T) {
	p := namedProfile(t, namedPaths+"attribute_labels: {courier: {ko: 라이더}}")
	require.Equal(t, []string{"courier", "reason", "van"}, p.Attributes())
	require.Subset(t, p.Describe(), []string{"  attribute reason at why, else failure.text", `  courier is shown as "라이더" in ko`})

	d, usage := namedSource(t, namedPaths).Observed()
	decodeNamed(d, namedStart+`,"why":"rain","hub":"B","van":7}`)
	require.Equal(t, []string{"attribute courier had no effect: no event has text or an integer at rider.name"}, usage.Notes())
}

func TestTheEventCodecCarriesNamedAttributes(t *testing.T) {
	attributes, err := codecs.NewNamedAttributes(map[string]string{"courier": "Kim", "reason": ""})
	require.NoError(t, err)
	at := time.Date(2026, 11, 30, 10, 0, 0, 0, time.UTC)
	codec, sent := &codecs.EventCodec{}, &codecs.NativeEvent{DeliveryID: "D-1", Status: "ASSIGNED", OccurredAt: at, Attributes: attributes}
	encoded, err := codec.Encode(sent)
	require.NoError(t, err)
	require.JSONEq(t, namedStart+`,"deliverystat_attr_courier":"Kim"}`, string(encoded))
	decoded, err := codec.Decode(encoded)
	require.NoError(t, err)
	require.Equal(t, sent, decoded)

	_, err = codecs.NewNamedAttributes(map[string]string{"Courier": "Kim"})
	require.ErrorContains(t, err, `attribute name "Courier"`)
}
