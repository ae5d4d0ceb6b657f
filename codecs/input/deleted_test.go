package input_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// A profile may say that a delivery ends with its row.
func TestDeletedRows(t *testing.T) {
	native := profile(t, "name: gone\nevent: {deleted: CANCELLED}\n")
	mapped := profile(t, "name: gone\nevent: {delivery_id: after.no, status: after.state, occurred_at: after.at, deleted: CANCELLED}\n")
	columns := profile(t, "name: gone\nevent: {delivery_id: no, status: state, occurred_at: at, deleted: CANCELLED}\n")
	const committed = 1_796_073_884_000_123_000
	row := `{"delivery_id":"D-1","status":"PICKED_UP","occurred_at":1773453702123456,"region":"seoul","event_id":"e-1"}`
	other := strings.NewReplacer("delivery_id", "no", "status", "state", "occurred_at", "at").Replace(row)
	for name, c := range map[string]struct {
		profile    *input.Profile
		key, value string
	}{
		"the whole row":              {native, `{"delivery_id":"D-1"}`, postgres("d", row, "null")},
		"the key columns":            {native, `{"delivery_id":"D-1"}`, postgres("d", `{"delivery_id":"D-1","status":null,"occurred_at":null}`, "null")},
		"empty beside the key":       {native, `{"delivery_id":"D-1"}`, postgres("d", `{"delivery_id":"D-1","status":"","occurred_at":0,"region":"","order_id":0}`, "null")},
		"only the key of the record": {native, `{"delivery_id":"D-1"}`, postgres("d", "null", "null")},
		"its key with a schema":      {native, `{"schema":{},"payload":{"delivery_id":"D-1"}}`, withSchema(postgres("d", "null", "null"))},
		"in a CloudEvent":            {native, `{"delivery_id":"D-1"}`, strings.Replace(cloudOfDebezium("d", `{"before":`+row+`,"after":null}`), "2026-11-30T21:24:51.000Z", "2026-11-30T21:24:44.000123Z", 1)},
		"in capitals":                {native, `{"DELIVERY_ID":"D-1"}`, postgres("d", strings.ToUpper(`{"delivery_id":"D-1","status":"picked_up"}`), "null")},
		"a profile of columns":       {columns, `{"no":"D-1"}`, postgres("d", other, "null")},
		"a profile of the change":    {mapped, `{"no":"D-1"}`, postgres("d", other, "null")},
	} {
		d, err := c.profile.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		for _, d := range []*input.Decoder{d, d.AnyKey()} {
			var out input.Decoded
			d.Decode(record(c.key, []byte(c.value)), &out)
			require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", name, out.Detail)
			require.Equal(t, "D-1", out.Event.DeliveryID, name)
			require.Equal(t, "CANCELLED", c.profile.Lifecycle().Name(out.Event.Status), name)
			require.Equal(t, time.Unix(0, committed).UTC(), time.Unix(0, out.Event.OccurredAt).UTC(), name)
			require.Equal(t, int64(99275), out.Event.Sequence, name)
			require.Empty(t, out.Event.EventID, name)
			require.NotEqual(t, "0", out.Event.Dimensions[model.OrderID], name)
		}
	}

	// The row by itself, as ExtractNewRecordState writes it.
	alone := func(members string) input.Decoded {
		d, err := native.NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		var out input.Decoded
		d.Decode(record("D-1", []byte(row[:len(row)-1]+members+"}")), &out)
		return out
	}
	for members, want := range map[string]string{
		`,"__deleted":"true","__source_ts_ms":1796073884000`: "CANCELLED 1796073884000",
		`,"__deleted":true`:    "CANCELLED 1796073884947", // that of the record
		`,"__deleted":"false"`: "PICKED_UP 1773453702123",
	} {
		out := alone(members)
		got := "ignored"
		if out.Outcome != input.IsIgnored {
			got = fmt.Sprintf("%s %d", native.Lifecycle().Name(out.Event.Status), out.Event.OccurredAt/1e6)
		}
		require.Equal(t, want, got, "%s: %s", members, out.Detail)
	}

	d, err := native.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var out input.Decoded
	for _, status := range []string{"DELIVERED", "CANCELLED", "Failed"} {
		d.Decode(record("D-1", []byte(postgres("d", strings.Replace(row, "PICKED_UP", status, 1), "null"))), &out)
		require.Equal(t, model.RequiresKnown, eventOf(t, out).Correction.Requires, "the table judges the cleanup of what had ended")
	}
	d.Decode(record(`{"id":7}`, []byte(postgres("d", `{"id":7,"delivery_id":"","status":""}`, "null"))), &out)
	require.Equal(t, model.MissingField, out.Reason)
	require.Contains(t, out.Detail, "REPLICA IDENTITY FULL")
}
