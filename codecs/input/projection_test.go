package input_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/codecstest"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

const projectedProfile = "name: p\nevent: {delivery_id: a.id, status: a.state, occurred_at: [at, $record], region: a.to.zone, " +
	"only: {kind: [parcel]}, except: {$key: [test], $value.metadata.test: [true]}, deleted: CANCELLED}"

// projectedValues maps values for projectedProfile to the region of their event, or to what else happens.
func projectedValues() map[string]string {
	const start = `{"at":"2026-11-30T10:05:00Z","a":{"id":"D-1","state":"CREATED"`
	return map[string]string{
		start + `,"to":{"zone":"north"}}}`:                              "north",
		start + " ,\n\t\"to\" : { \"zone\" : \"north\" } }\r\n}\n":      "north",
		start + `,"to":{"zone":"서울 \"A\""}},"x":[1,{"y":[]},"\u00e9"]}`: `서울 "A"`,
		start + `,"to":{"zone":17}},"metadata":{"test":false}}`:         "17",
		start + `,"to":null},"kind":"parcel"}`:                          "",
		start + `}}`:                                                    "",
		start + `},"kind":"ping"}`:                                      "ignored",
		start + `},"metadata":{"test":true}}`:                           "ignored",
		`{"lat":37.5}`:                                                  "ignored",
		start + `,"to":{"zone":"north"},"to":{}}}`:                      "declined",
		start + `,"t\u006f":{"zone":"north"}}}`:                         "declined",
		start + `,"to":"{\"zone\":\"north\"}"}}`:                        "declined",
		start + `},"__deleted":"true"}`:                                 "declined",
		start + `},"metadata":{"operation":"delete"}}`:                  "declined",
		start + `},"x":[1,]}`:                                           "declined",
		start + "},\"x\":\"\xff\"}":                                     "declined",
		start + `}}}`:                                                   "declined",
		`{"PAYLOAD":` + start + `}}}`:                                   "declined",
		`{"a":{"id":["D-1","D-2"],"state":"CREATED"}}`:                  "declined",
	}
}

func TestProjectorDecodesEventsWithoutAnEnvelope(t *testing.T) {
	d, err := profile(t, projectedProfile).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	p := d.AnyKey().Projector()
	for value, want := range projectedValues() {
		var out input.Decoded
		got := "declined"
		if p.DecodeJSON(record("O-1", []byte(value)), &out) {
			require.NotEqual(t, input.IsRejected, out.Outcome, "%s: %s", value, out.Detail)
			if got = out.Event.Dimensions[model.Region]; out.Outcome == input.IsIgnored {
				got = "ignored"
			}
		}
		require.Equal(t, want, got, value)
		require.True(t, p.DecodeJSON(record("test", []byte(value)), &out), "a filter on the key comes before the value")
		require.Equal(t, input.IsIgnored, out.Outcome)
	}
	correction := record("test", []byte(`{"deliverystat_correction":{"kind":"close"}}`))
	require.False(t, p.DecodeJSON(correction, new(input.Decoded)), "no filter applies to a correction")
}

// FuzzProjector compares projectors, which have seen a previous value, with decoders that look up each path in the text.
func FuzzProjector(f *testing.F) {
	for _, fixture := range codecstest.Fixtures() {
		for _, r := range fixture.Records[:min(3, len(fixture.Records))] {
			f.Add(string(r.Key), string(fixture.Records[0].Value), r.Value)
		}
	}
	for value := range projectedValues() {
		for previous := range projectedValues() {
			f.Add("D-1", previous, []byte(value))
		}
	}
	f.Add(`{"a":"x"}`, nestedEvent, []byte(nestedEvent))
	f.Add(`{"a":"x"}`, nestedEvent, []byte(strings.Replace(nestedEvent, "seoul", "se\x7foul", 1)))
	f.Add("", "", []byte(`{"payload":{"id":"D-1","state":"CREATED","at":1796000400}}`))
	projectors := map[*input.Decoder]*input.Projector{}
	for _, text := range []string{
		projectedProfile, nestedProfile, acme,
		"name: p\nevent: {delivery_id: [payload.other, id], status: state, occurred_at: at}",
		"name: p\nevent: {delivery_id: {join: [$key.a, shipment.id]}, status: [$value.shipment.state.code, a.state], occurred_at: [$cloudevent.time, $record]," +
			" promised_by: shipment.promisedAt, store_id: order.items, except: {$key: [D-1]}}",
	} {
		for _, format := range input.Formats() {
			d, err := profile(f, text).NewDecoder(format)
			require.NoError(f, err)
			for _, d := range []*input.Decoder{d.AnyKey(), d.RejectingIncomplete(), d.WithPlainKeys(true), d} {
				projectors[d.Unindexed()] = d.Projector()
			}
		}
	}
	f.Fuzz(func(t *testing.T, key, previous string, value []byte) {
		for d, p := range projectors {
			var got, one input.Decoded
			p.DecodeJSON(record(key, []byte(previous)), &got)
			if p.DecodeJSON(record(key, value), &got) {
				var want []input.Decoded
				d.DecodeAll(record(key, value), &one, func(input.Element) { want = append(want, one) })
				require.Equal(t, want, []input.Decoded{got})
				d.Decode(record(key, value), &one)
				require.Equal(t, one, got, "as the input")
			}
		}
	})
}
