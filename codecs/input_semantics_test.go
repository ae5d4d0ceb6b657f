package codecs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// decodeOld decodes a record with Rules1, and checks that later semantics versions accept the same
// events and only add information to them.
func decodeOld(t testing.TB, d *codecs.Decoder, r *codecs.Record) codecs.Decoded {
	t.Helper()
	was := codecs.Decoded{Reason: "left over", Detail: "left over", Event: codecs.Event{DeliveryID: "left over", RawStatus: "left over", Sequence: 7}}
	is := was
	d.Under(codecs.Rules1).Decode(r, &was)
	d.Under(codecs.LatestRules).Decode(r, &is)
	if was.Outcome == codecs.IsRefused {
		return was
	}
	before, now := was.Event, is.Event
	require.Equal(t, was.Outcome, is.Outcome, "%.300s: %s", r.Value, is.Detail)
	if !before.Sequenced { // a change event has its position in the log
		before.Sequence, before.Sequenced = now.Sequence, now.Sequenced
	}
	if before.Status == codecs.Unknown { // other spellings of a status are known
		before.Status, before.RawStatus = now.Status, now.RawStatus
	}
	if late := now.OccurredAt - before.OccurredAt; strings.Contains(strings.ToLower(string(r.Value)), "updated") && late > 0 && late <= int64(time.Minute) {
		before.OccurredAt = now.OccurredAt // updated_at yields to the commit time
	}
	before.Hash = now.Hash
	require.Equal(t, before, now, "%.300s", r.Value)
	return was
}

// latest decodes one record with the latest semantics version, with headers given as pairs of key
// and value.
func latest(t testing.TB, key, value string, headers ...string) codecs.Decoded {
	t.Helper()
	d, err := codecs.NewDecoder(codecs.FormatAuto, codecs.BuiltinLifecycle())
	require.NoError(t, err)
	out := codecs.Decoded{Reason: "left over", Detail: "left over"}
	d.Decode(record(key, []byte(value), headers...), &out)
	return out
}

// accepted is latest for a record that must be an event.
func accepted(t testing.TB, key, value string) codecs.Event {
	t.Helper()
	out := latest(t, key, value)
	require.Equal(t, codecs.IsEvent, out.Outcome, "%s: %s", value, out.Detail)
	return out.Event
}

// rejected is latest for a record that must be rejected. It returns the detail.
func rejected(t testing.TB, want codecs.Reason, key, value string, headers ...string) string {
	t.Helper()
	out := latest(t, key, value, headers...)
	require.Equal(t, codecs.IsRefused, out.Outcome, value)
	require.Equal(t, want, out.Reason, "%s: %s", value, out.Detail)
	return out.Detail
}

func TestANewDecoderUsesTheLatestSemanticsVersion(t *testing.T) {
	d, err := codecs.NewDecoder(codecs.FormatAuto, codecs.BuiltinLifecycle())
	require.NoError(t, err)
	require.Equal(t, codecs.LatestRules, d.Rules())
	require.Equal(t, codecs.Rules1, d.Under(codecs.Rules1).Rules())
}
