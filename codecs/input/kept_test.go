package input_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestDeletesThatAreEventsStillCount(t *testing.T) {
	requireRead(t, map[string]reading{
		"the operation as the status, and deleted": {
			"aliases: {delete: CANCELLED}\nevent: {delivery_id: data.id, status: type, occurred_at: ts, deleted: CANCELLED}", "",
			`{"table":"t","type":"delete","ts":1773482400,"data":{"id":1}}`, nil, "1 CANCELLED 10:00:00",
		},
		"an application's metadata": {
			"event: {delivery_id: data.id, status: data.status, occurred_at: data.at}", "",
			`{"metadata":{"operation":"delete"},"data":{"id":1,"status":"CANCELLED","at":` + at9 + `}}`, nil, "1 CANCELLED 09:00:00",
		},
	})
}

func TestOnlyDoesNotHideBrokenEvents(t *testing.T) {
	const only = "event: {only: {type: [changed]}, deleted: CANCELLED}"
	for _, value := range []string{
		`{"delivery_id":"D-1","status":"DELIVERED"}`,
		`{"delivery_id":"D-1","sequence":true,` + rest9 + `}`,
		`{"op":"d","source":{"ts_ms":1773482400000},"before":{"other_key":1}}`,
	} {
		want := reading{profile: "event: {deleted: CANCELLED}", value: value}.read(t)
		require.Regexp(t, "^(missing_field|wrong_type): ", want)
		require.Equal(t, want, reading{profile: only, value: value}.read(t))
	}
}

func TestAProtobufDefaultIsAStatusAndAnID(t *testing.T) {
	d, err := profile(t, "name: p\nextends: built-in\naliases: {'0': CREATED}\nevent: {delivery_id: [a, b], status: [s, t], occurred_at: at, region: [a, b]}").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	r := record("", []byte(`{"a":"\u0030","b":"x","s":"\u0030","t":"FAILED","at":`+at9+`}`))
	r.MarksDefaults = true
	var out input.Decoded
	d.AnyKey().Decode(r, &out)
	require.Equal(t, "0", out.Event.DeliveryID)
	require.Equal(t, "CREATED", model.BuiltinLifecycle().Name(out.Event.Status))
	require.Contains(t, out.Event.Dimensions, "x")
}

// Reading the envelope for each element is quadratic. Here it is gone after the first one.
func TestTheEnvelopeOfAListIsReadOnce(t *testing.T) {
	d, err := profile(t, "name: p\nextends: built-in\nevent: {events: data, delivery_id: id, status: status, occurred_at: at, region: $value.table, deleted: CANCELLED}").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	const row = `{"id":1,"status":"CREATED"}`
	value := []byte(`{"data":[` + row + `,` + row + `],"table":"t","type":"DELETE","es":1773482400000}`)
	var out input.Decoded
	var events []model.Event
	d.AnyKey().DecodeAll(record("", value), &out, func(input.Element) {
		events = append(events, out.Event)
		copy(value, bytes.ReplaceAll(bytes.ReplaceAll(value, []byte(`"table"`), []byte(`"xxxxx"`)), []byte(`"es"`), []byte(`"xx"`)))
	})
	require.Contains(t, events[0].Dimensions, "t")
	require.Equal(t, events[0], events[1])
}

func TestASynonymInAHeaderIsAStatus(t *testing.T) {
	d, err := builtin(t, "korean").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	r := record("D-1", []byte(`{"delivery_id":"D-1","occurred_at":`+at9+`}`), "eventType", "집화처리")
	var out input.Decoded
	d.Decode(r, &out)
	require.Equal(t, "PICKED_UP", builtin(t, "korean").Lifecycle().Name(out.Event.Status))
	require.Equal(t, input.IsEvent, out.Outcome)
}
