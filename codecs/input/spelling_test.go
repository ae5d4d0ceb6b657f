package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/unicode/norm"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func TestStatusesInOtherSpellings(t *testing.T) {
	l := model.BuiltinLifecycle()
	for want, sent := range map[string][]string{
		"CREATED":          {"created", "Created", " created"},
		"PICKUP_REQUESTED": {"pickupRequested", "pickup-requested", "Pickup requested", "PICK_UP_REQUESTED"},
		"PICKED_UP":        {"picked_up", "PickedUp", "picked-up", "Picked up", "pickedup"},
		"DELIVERING":       {"delivering", "in_transit", "InTransit", "in transit"},
		"DELIVERED":        {"Delivered", "delivered"},
		"CANCELLED":        {"CANCELED", "canceled", "Cancelled", "cancelled"},
		"RETURNED":         {"returned"},
		"UNKNOWN":          {"unknown", "abandoned", "SOMETHING_NEW", "-"},
	} {
		for _, name := range sent {
			e := accepted(t, "D-1", string(minimal("status", quoteJSON(name))))
			require.Equal(t, want, l.Name(e.Status), name)
			if want == "UNKNOWN" {
				require.Equal(t, name, e.RawStatus)
				continue
			}
			// A row keeps the name and looks it up again.
			require.Empty(t, e.RawStatus, name)
			again := accepted(t, "D-1", string(input.EncodeNative(&e, l)))
			require.Equal(t, e, again)
		}
	}
	require.Equal(t, "9a6fde9ad5236a61", l.Version(), "that of every table that exists")
}

// Names that differ only in their spelling match only exactly.
func TestSpellingsOfAProfile(t *testing.T) {
	p := profile(t, `
name: own
lifecycle: [{name: ON_THE_WAY}, {name: ONTHEWAY}, {name: DONE, terminal: true}]
aliases: {배달완료: DONE, travelled: DONE}
`)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	for sent, want := range map[string]string{
		"ON_THE_WAY": "ON_THE_WAY", "ONTHEWAY": "ONTHEWAY", "on-the-way": "UNKNOWN", "done": "DONE", "배달 완료": "DONE", norm.NFD.String("배달완료"): "DONE", "ＤＯＮＥ": "DONE", "Traveled": "DONE",
	} {
		var out input.Decoded
		d.Decode(record("D-1", minimal("status", quoteJSON(sent))), &out)
		require.Equal(t, want, p.Lifecycle().Name(out.Event.Status), sent)
	}

	numbers, err := profile(t, "name: numbers\naliases: {\"1\": CREATED, \"10\": DELIVERED, STEP_1: ASSIGNED, STEP_11: FAILED}\n").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	for sent, want := range map[string]string{
		"1": "CREATED", " 1 ": "CREATED", "-1": "UNKNOWN", "1.0": "UNKNOWN", "1_0": "UNKNOWN", "step 1": "ASSIGNED", "Step1": "ASSIGNED", "STEP_1_1": "UNKNOWN",
	} {
		var out input.Decoded
		numbers.Decode(record("D-1", minimal("status", quoteJSON(sent))), &out)
		require.Equal(t, want, model.BuiltinLifecycle().Name(out.Event.Status), sent)
	}

	source, err := builtin(t, "uber-direct").NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	var out input.Decoded
	source.AnyKey().Decode(record("x", []byte(`{"delivery_id":"D-1","status":"Pickup-Complete","created":1796032800}`)), &out)
	require.Equal(t, "PICKED_UP", model.BuiltinLifecycle().Name(out.Event.Status))
	require.Empty(t, out.Event.RawStatus)
}
