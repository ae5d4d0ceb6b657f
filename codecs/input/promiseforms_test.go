package input_test

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

func TestMidnightStandsForItsDay(t *testing.T) {
	t.Parallel()
	const paths = "promised_by: {date: promised_by}, starts_at: {date: starts_at}"
	const seoul, utc, newYork = "12-25T14:59:59.999 12-24T15:00:00", "12-25T23:59:59.999 12-25T00:00:00", "12-26T04:59:59.999 12-25T05:00:00"
	for _, c := range []struct{ zone, value, want string }{
		{"", `"2026-12-25T00:00:00Z"`, utc},
		{"", `1798156800000`, utc},
		{"", `"2026-12-25T00:00:00-05:00"`, newYork},
		{"Asia/Seoul", `"2026-12-25T00:00:00-05:00"`, newYork},
		{"Asia/Seoul", `"2026-12-25T00:00:00.000Z"`, seoul},
		{"Asia/Seoul", `"2026-12-25T00:00:00+00:00"`, seoul},
		{"Asia/Seoul", `"2026-12-25 00:00:00"`, seoul},
		{"Asia/Seoul", `"2026-12-24T15:00:00Z"`, seoul},
		{"Asia/Seoul", `1798156800`, seoul},
		{"Asia/Seoul", `"2026-12-25"`, seoul},
		// Other times stay times, also where they are midnight in UTC.
		{"Asia/Seoul", `"2026-12-25T12:00:00+09:00"`, "12-25T03:00:00 12-25T03:00:00"},
		{"Asia/Seoul", `"2026-12-25T09:00:00+09:00"`, "12-25T00:00:00 12-25T00:00:00"},
		{"Asia/Seoul", `"2026-12-25 09:00"`, "12-25T00:00:00 12-25T00:00:00"},
		{"Asia/Seoul", `"0001-01-01T00:00:00Z"`, "- -"},
		{"Asia/Seoul", `0`, "- -"},
	} {
		settings := paths
		if c.zone != "" {
			settings += ", zone: " + c.zone
		}
		got, out := scheduleOf(t, scheduleDecoder(t, settings), withSchedule(c.value))
		require.Equal(t, c.want, got, "%s in %q", c.value, c.zone)
		require.Zero(t, out.Repairs, c.value)
	}
	got, _ := scheduleOf(t, scheduleDecoder(t, "promised_by: promised_by"), withSchedule(`"2026-12-25T00:00:00Z"`))
	require.Equal(t, "12-25T00:00:00 12-25T00:00:00", got, "a plain path keeps its meaning")
}

func TestADayEndsInTheOffsetOfItsEvent(t *testing.T) {
	t.Parallel()
	d := scheduleDecoder(t, "zone: $event")
	for occurredAt, want := range map[string]string{
		`"2026-12-24T10:00:00-08:00"`:                "12-26T07:59:59.999 -",
		`"2026-12-24 10:00:00+0530"`:                 "12-25T18:29:59.999 -",
		`"2026-12-24T10:00:00Z"`:                     "12-25T23:59:59.999 -",
		`"2026-12-24 10:00:00 KST"`:                  "12-25T14:59:59.999 -",
		`"2026-10-24T10:00-04:00[America/New_York]"`: "12-26T04:59:59.999 -", // winter time has begun by then
		`1798106400`:                                 "- -",
	} {
		got, out := scheduleOf(t, d, `{"delivery_id":"D-1","status":"CREATED","promised_by":"2026-12-25","occurred_at":`+occurredAt+`}`)
		require.Equal(t, want, got, occurredAt)
		require.Equal(t, want == "- -", out.Repairs != 0, occurredAt)
	}
}

const slotPaths = "promised_by: {slot: promised_by}, starts_at: {slot: starts_at}, zone: Asia/Seoul"

var slots = map[string][]string{
	"12-25T07:00:00 12-25T05:00:00": {
		"2026-12-25 14:00-16:00", "2026-12-25T14:00:00-16:00:00", "2026-12-25 14:00 – 16:00", "2026-12-25 14:00~16:00", "2026-12-25 14-16", "25.12.2026 14.00-16.00",
		"Dec 25, 2026 2-4pm", "12/25/2026 2:00 PM to 4:00 PM", "2026-12-25 14h-16h", "25.12.2026 14-16 Uhr", "2026년 12월 25일 14시~16시", "2026-12-25T05:00-07:00Z", "2026-12-25T00:00-02:00-05:00",
		"2026-12-25 14:00-16:00 KST", "2026-12-25T05:00:00Z/2026-12-25T07:00:00Z", "2026-12-25 14:00 - 2026-12-25 16:00", `["2026-12-25 05:00:00+00","2026-12-25 07:00:00+00")`,
	},
	"12-25T01:00:00 12-25T00:00:00":     {"2026-12-25 09:00-10:00", "2026-12-25 9am-10am", "2026-12-25 0900-1000"},
	"12-25T04:00:00 12-25T02:00:00":     {"2026-12-25 11-1pm", "2026-12-25 11:00-1:00", "2026-12-25 11am-1"},
	"12-25T15:00:00 12-25T13:00:00":     {"2026-12-25 22:00-24:00", "2026-12-25 22:00-00:00"},
	"12-25T22:00:00 12-25T14:00:00":     {"2026-12-25 23:00-07:00", "2026-12-25 23-7", "2026-12-25 11pm-7am"},
	"12-27T14:59:59.999 12-24T15:00:00": {"2026-12-25/2026-12-27", "[2026-12-25,2026-12-28)"},
	"12-25T14:59:59.999 12-24T15:00:00": {"2026-12-25"},
	"12-25T19:00:00 12-25T19:00:00":     {"2026-12-25T14:00:00-05:00", "2026-12-26 04:00-04:00"},
}

func TestASlotPromisesItsEnd(t *testing.T) {
	t.Parallel()
	d := scheduleDecoder(t, slotPaths)
	for want, texts := range slots {
		for _, text := range texts {
			got, out := scheduleOf(t, d, withSchedule(fmt.Sprintf("%q", text)))
			require.Equal(t, want, got, "%s: %s", text, out.Detail)
		}
	}
	pair := scheduleDecoder(t, "promised_by: {date: day, slot: hours}, starts_at: {date: day, slot: hours}, zone: Asia/Seoul")
	for hours, want := range map[string]string{"14:00-16:00": "12-25T07:00:00 12-25T05:00:00", "9-10": "12-25T01:00:00 12-25T00:00:00", "": "12-25T14:59:59.999 12-24T15:00:00"} {
		got, _ := scheduleOf(t, pair, `{`+scheduledEvent+`,"day":"2026-12-25T00:00:00Z","hours":"`+hours+`"}`)
		require.Equal(t, want, got, hours)
	}
}

func FuzzSlot(f *testing.F) {
	for _, texts := range slots {
		for _, text := range texts {
			f.Add(text)
		}
	}
	f.Add("2026-12-24 16:00 CET")
	d := scheduleDecoder(f, slotPaths)
	local := scheduleDecoder(f, "promised_by: {date: a}, starts_at: {slot: a}, closed_at: a, zone: $event")
	f.Fuzz(func(t *testing.T, text string) {
		quoted, err := json.Marshal(text)
		require.NoError(t, err)
		scheduleOf(t, d, withSchedule(string(quoted))) // the status always counts
		scheduleOf(t, local, `{"delivery_id":"D-1","status":"DELIVERED","occurred_at":"2026-12-24T10:00:00-05:00","a":`+string(quoted)+`}`)
	})
}

func TestNoTimeHasAnOffsetThatNoZoneHas(t *testing.T) {
	t.Parallel()
	d := scheduleDecoder(t, "")
	for _, text := range []string{"2026-12-24 14:00-16:00", "2026-12-24T14:00:00-16:00", "2026-12-24 10:00-10:30", "2026-12-24T14:00:00+15:00"} {
		got, out := scheduleOf(t, d, withSchedule(`"`+text+`"`))
		require.Equal(t, "- -", got, text)
		require.Contains(t, out.Detail, "promised_by: {slot: PATH}")

		record := &input.Record{Key: "D-1", Value: minimal("occurred_at", `"`+text+`"`)}
		d.Decode(record, &out)
		require.Equal(t, model.InvalidTime, out.Reason, text)
	}
	got, _ := scheduleOf(t, d, withSchedule(`"2026-12-24 09:00-10:00"`))
	require.Equal(t, "12-24T19:00:00 12-24T19:00:00", got, "Hawaii")
}

func TestTheOffsetOfEveryZoneIsAccepted(t *testing.T) {
	t.Parallel()
	database, err := zip.OpenReader("../../internal/timeparse/zoneinfo/iana.zip")
	require.NoError(t, err)
	defer func() { require.NoError(t, database.Close()) }()
	offsets := map[string]bool{}
	for _, file := range database.File {
		for at := time.Date(2015, 1, 15, 0, 0, 0, 0, time.UTC); at.Year() < 2028 && !file.FileInfo().IsDir(); at = at.AddDate(0, 6, 0) {
			offsets[at.In(timeparse.Zone(file.Name)).Format("-07:00")] = true
		}
	}
	require.Greater(t, len(offsets), 35)
	for offset := range offsets {
		require.Equal(t, input.IsEvent, decode(t, input.FormatNative, "D-1", minimal("occurred_at", `"2026-12-24T10:00:00`+offset+`"`)).Outcome, offset)
	}
}

func TestFormsOfTimesAreChecked(t *testing.T) {
	t.Parallel()
	for event, want := range map[string]string{
		"promised_by: {time: a}":                   "promised_by needs both date and time",
		"promised_by: {date: a, time: b, slot: c}": `unexpected key "slot"`,
		"closed_at: {PICKED_UP: a}":                "closed_at names PICKED_UP, which is not a terminal status",
		"closed_at: {ARRIVED: a}":                  "closed_at names ARRIVED, which is not a terminal status",
	} {
		_, err := input.ParseProfile([]byte("name: p\nevent: {" + event + "}"))
		require.ErrorContains(t, err, want)
	}
}
