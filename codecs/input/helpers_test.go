package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// decodeRecord decodes a record into a value that has been used, so that a field which is not overwritten shows.
func decodeRecord(d *input.Decoder, r *input.Record) input.Decoded {
	out := input.Decoded{Reason: "left over", Detail: "left over", Event: model.Event{DeliveryID: "left over", RawStatus: "left over", Sequence: 7}}
	d.Decode(r, &out)
	return out
}

// latest decodes one record with the built-in profile. Headers are pairs of key and value.
func latest(t testing.TB, key, value string, headers ...string) input.Decoded {
	t.Helper()
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	out := input.Decoded{Reason: "left over", Detail: "left over"}
	d.Decode(record(key, []byte(value), headers...), &out)
	return out
}

// accepted is latest for a record that must be an event.
func accepted(t testing.TB, key, value string) model.Event {
	t.Helper()
	out := latest(t, key, value)
	require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", value, out.Detail)
	return out.Event
}

// rejected is latest for a record that must be rejected. It returns the detail.
func rejected(t testing.TB, want model.Reason, key, value string, headers ...string) string {
	t.Helper()
	out := latest(t, key, value, headers...)
	require.Equal(t, input.IsRejected, out.Outcome, value)
	require.Equal(t, want, out.Reason, "%s: %s", value, out.Detail)
	return out.Detail
}
