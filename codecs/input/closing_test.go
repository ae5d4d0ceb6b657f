package input_test

import (
	"cmp"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

func clockOf(e *model.Event) string { return time.Unix(0, e.OccurredAt).UTC().Format("02 15:04") }

func TestAClosingHasTheTimeAtWhichItHappened(t *testing.T) {
	t.Parallel()
	const report, actual = "24 10:00", `"2026-12-24T09:15:00Z"`
	const paths = "delivery_id: delivery_id, status: status, occurred_at: occurred_at, "
	for _, c := range []struct {
		closedAt, status, value, want string
		dropped                       bool
	}{
		{status: "DELIVERED", value: actual, want: "24 09:15"},
		{status: "delivered", value: `1798103700`, want: "24 09:15"},
		{status: "DELIVERED", value: `"2026-12-24 18:15"`, want: "24 09:15"},
		{status: "DELIVERED", value: `"2026-12-23"`, want: "23 14:59"},
		{status: "DELIVERED", value: `"2026-12-24"`, want: report},
		{status: "DELIVERED", value: `"2026-12-24T11:00:00Z"`, want: report},
		{status: "DELIVERED", value: `"2026-12-24T00:00:00Z"`, want: report},
		{status: "DELIVERED", value: `"2026-01-24T09:15:00Z"`, want: report, dropped: true},
		{status: "DELIVERED", value: `null`, want: report},
		{status: "DELIVERED", value: `""`, want: report},
		{status: "DELIVERED", value: `"0001-01-01T00:00:00Z"`, want: report},
		{status: "DELIVERED", value: `"soon"`, want: report, dropped: true},
		{status: "RETURNING", value: actual, want: report},
		{status: "RETURNED", value: actual, want: report},
		{closedAt: "pod.at", status: "RETURNED", value: actual, want: "24 09:15"},
		{closedAt: "pod.at", status: "PICKED_UP", value: actual, want: report},
		{closedAt: "{DELIVERED: [none, pod.at]}", status: "DELIVERED", value: actual, want: "24 09:15"},
		{closedAt: "{DELIVERED: {date: pod.day, time: pod.at}}", status: "DELIVERED", value: `"18:15"`, want: "24 09:15"},
	} {
		event := `{"delivery_id":"D-1","status":"` + c.status + `","occurred_at":"2026-12-24T10:00:00Z","pod":{"day":"2026-12-24","at":` + c.value + `}}`
		settings := "zone: Asia/Seoul, closed_at: " + cmp.Or(c.closedAt, "{DELIVERED: pod.at}")
		for _, settings := range []string{settings, paths + settings} {
			d := scheduleDecoder(t, settings)
			for _, value := range []string{event, `{"specversion":"1.0","type":"t","id":"1","source":"s","data":` + event + `}`, `{"op":"c","after":` + event + `,"source":{"ts_ms":1798106400000}}`} {
				if c.value[0] == '1' && value[2] == 'o' {
					continue // a number in a row is a local time
				}
				_, out := scheduleOf(t, d, value)
				require.Equal(t, c.want, clockOf(&out.Event), "%s\n%s", settings, value)
				require.Equal(t, c.dropped, out.Repairs == input.ClosingRepairs, value)
			}
		}
		var out input.Decoded
		require.True(t, scheduleDecoder(t, paths+settings).Projector().DecodeJSON(&input.Record{Key: "D-1", Value: []byte(event)}, &out))
		require.Equal(t, c.want, clockOf(&out.Event), "the fast path: %s", event)
	}
}

func TestCorrectedVendorProfilesDateTheClosing(t *testing.T) {
	t.Parallel()
	tracker, err := os.ReadFile("testdata/profiles/easypost.json")
	require.NoError(t, err)
	const tracking = `{"event":"tracking_update","ts":1794981600,"msg":{"id":"t1","tag":"Delivered","shipment_delivery_date":"2026-11-17T21:30:00-05:00"}}`
	for _, c := range []struct{ profile, value, want string }{
		{"aftership", tracking, "18 06:00"},
		{"aftership-v2", tracking, "18 02:30"},
		{"easypost", string(tracker), "26 19:22"},
		{"easypost-v2", string(tracker), "26 19:15"},
	} {
		d, err := builtin(t, c.profile).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		stored, err := input.ParseDefinition(d.Definition())
		require.NoError(t, err)
		_, out := scheduleOf(t, stored.AnyKey(), c.value)
		require.Equal(t, c.want, clockOf(&out.Event), c.profile)
		require.NotContains(t, gjson.GetBytes(d.Definition(), "lifecycle").Str, "-v2", "0.4.0 could not read a user's profile with that lifecycle")
	}
}
