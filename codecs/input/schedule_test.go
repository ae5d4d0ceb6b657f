package input_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

const scheduledEvent = `"delivery_id":"D-1","status":"CREATED","occurred_at":"2026-12-24T01:00:00Z"`

func scheduleDecoder(t testing.TB, event string) *input.Decoder {
	t.Helper()
	text := "name: mine\nextends: built-in\n"
	if event != "" {
		text += "event: {" + event + "}\n"
	}
	d, err := profile(t, text).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	return d.AnyKey()
}

// scheduleOf returns the times of an event as "promise start", in UTC, with "-" for none.
func scheduleOf(t testing.TB, d *input.Decoder, value string) (string, input.Decoded) {
	t.Helper()
	var out input.Decoded
	d.Decode(&input.Record{Key: "D-1", Value: []byte(value)}, &out)
	require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", value, out.Detail)
	text := func(nanos int64) string {
		if nanos == 0 {
			return "-"
		}
		return time.Unix(0, nanos).UTC().Format("01-02T15:04:05.999")
	}
	return text(out.Event.PromisedBy) + " " + text(out.Event.StartsAt), out
}

func withSchedule(raw string) string {
	return `{` + scheduledEvent + `,"promised_by":` + raw + `,"starts_at":` + raw + `}`
}

func TestScheduleInEveryTimeForm(t *testing.T) {
	t.Parallel()
	d := scheduleDecoder(t, "zone: Asia/Seoul")
	for want, forms := range map[string][]string{
		"12-25T03:00:00 12-25T03:00:00": {
			`"2026-12-25T12:00:00+09:00"`, `"2026-12-25 12:00"`, `1798167600`, `"1798167600000"`, `[2026,12,25,12,0]`,
			`{"seconds":"1798167600"}`, `{"$date":1798167600000}`, `"Fri, 25 Dec 2026 03:00:00 GMT"`,
		},
		"12-25T14:59:59.999 12-24T15:00:00": {
			`"2026-12-25"`, `"20261225"`, `20261225`, `[2026,12,25]`, `{"year":2026,"month":12,"day":25}`, `20812`, `"2026-12-25Z"`,
			`"25 Dec 2026"`, `"December 25, 2026"`, `"2026년 12월 25일"`, `"12/25/2026"`, `"25.12.2026"`,
		},
		"12-26T04:59:59.999 12-25T05:00:00": {`"2026-12-25-05:00"`},
		"- -": {
			`null`, `""`, `" "`, `0`, `"0"`, `0.0`, `"0001-01-01T00:00:00Z"`, `"0001-01-01T00:00:00"`, `"0000-00-00 00:00:00"`, `"1970-01-01T00:00:00Z"`,
			`"1970-01-01"`, `-62135596800000`, `"/Date(-62135596800000)/"`, `{}`, `{"seconds":0,"nanos":0}`, `{"year":0,"month":0,"day":0}`, `[1970,1,1,0,0]`,
			`"__debezium_unavailable_value"`,
		},
	} {
		for _, raw := range forms {
			got, out := scheduleOf(t, d, withSchedule(raw))
			require.Equal(t, want, got, raw)
			require.Zero(t, out.Repairs, raw)
		}
	}
}

func TestADateEndsWithItsLocalDay(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ zone, date, want string }{
		{"Europe/Berlin", "2026-10-25", "10-25T22:59:59.999 10-24T22:00:00"},    // 25 hours
		{"America/Santiago", "2026-09-06", "09-07T02:59:59.999 09-06T04:00:00"}, // no midnight
	} {
		got, _ := scheduleOf(t, scheduleDecoder(t, "zone: "+c.zone), withSchedule(`"`+c.date+`"`))
		require.Equal(t, c.want, got, c.zone)
	}
}

func TestAnInvalidScheduleIsDropped(t *testing.T) {
	t.Parallel()
	d := scheduleDecoder(t, "")
	_, plain := scheduleOf(t, d, `{`+scheduledEvent+`}`)
	for raw, why := range map[string]string{
		`"2026-12-25"`: "has no time zone", `"2026-12-25 12:00"`: "has no time zone", `"soon"`: "is not a timestamp", `true`: "is not a timestamp",
		`45`: "more than 366 days", `"2027-12-25T01:00:01Z"`: "more than 366 days", `"2025-12-23T00:59:59Z"`: "more than 366 days",
		`"2026-02-30"`: "does not exist", `"01/02/2027"`: "day-first", `46381`: "Excel",
	} {
		_, out := scheduleOf(t, d, withSchedule(raw))
		require.Equal(t, plain.Event, out.Event, raw)
		require.Equal(t, map[string]string{"promised_by": "dropped", "starts_at": "dropped"}, maps.Collect(out.Repairs.All()), raw)
		require.Contains(t, out.Detail, why, raw)
	}
}

func TestADistantStartIsTrimmed(t *testing.T) {
	t.Parallel()
	got, out := scheduleOf(t, scheduleDecoder(t, ""), withSchedule(`"2027-03-01T00:00:00Z"`))
	require.Equal(t, "03-01T00:00:00 01-23T01:00:00", got)
	require.Equal(t, map[string]string{"starts_at": "trimmed"}, maps.Collect(out.Repairs.All()))
}

func TestScheduleInEveryFormat(t *testing.T) {
	t.Parallel()
	const (
		times  = `"promised_by":"2026-12-25T03:00:00Z","starts_at":"2026-12-25T02:00:00Z"`
		native = `{` + scheduledEvent + `,` + times + `}`
		mapped = "delivery_id: id, status: state, occurred_at: at, zone: Asia/Seoul, "
		row    = `"id":"D-1","state":"CREATED","at":"2026-12-24T01:00:00Z",`
	)
	spelled := func(promise, start string) string {
		return strings.NewReplacer("promised_by", promise, "starts_at", start).Replace(native)
	}
	for _, c := range []struct{ event, value string }{
		{"", native},
		{"", spelled("promisedBy", "startsAt")},
		{"", spelled("PromisedBy", "STARTS_AT")},
		{"", strings.ToUpper(native)},
		{"", `{"nested":{},` + spelled("promised-by", "Starts At")[1:]},
		{"", quoteJSON(native)},
		{"", `{"payload":{` + scheduledEvent + `},` + times + `}`},
		{"", `{"specversion":"1.0","id":"1","type":"t","source":"s","data":` + native + `}`},
		{"", change("c", "null", native)},
		{"", `{"database":"shop","table":"deliveries","type":"insert","ts":1798074000,"data":` + native + `}`},
		{"zone: Asia/Seoul", change("c", "null", `{`+scheduledEvent+`,"promised_by":1798200000000000,"starts_at":1798196400000}`)},
		{"promised_by: due, starts_at: slot.from", `{` + scheduledEvent + `,"due":1798167600,"slot":{"from":1798164000}}`},
		{"promised_by: due, starts_at: from, zone: Asia/Seoul", change("c", "null", `{`+scheduledEvent+`,"due":1798200000000,"from":1798196400000}`)},
		{mapped + "promised_by: [new, due], starts_at: $value.from", `{` + row + `"new":"","due":"2026-12-25 12:00","from":"2026-12-25 11:00"}`},
		{mapped + "promised_by: {date: day, time: to}, starts_at: {date: day, time: from}", `{` + row + `"day":"2026-12-25","from":"11:00","to":"12:00"}`},
	} {
		d := scheduleDecoder(t, c.event)
		got, out := scheduleOf(t, d, c.value)
		require.Equal(t, "12-25T03:00:00 12-25T02:00:00", got, c.value)

		_, republished := scheduleOf(t, scheduleDecoder(t, ""), string(input.EncodeNative(&out.Event, d.Lifecycle())))
		require.Equal(t, out, republished, c.value)
	}
}

func TestAPromiseWithoutItsTimeOfDayIsADate(t *testing.T) {
	t.Parallel()
	got, _ := scheduleOf(t, scheduleDecoder(t, "zone: Asia/Seoul, promised_by: {date: day, time: to}"), `{`+scheduledEvent+`,"day":20812,"to":null}`)
	require.Equal(t, "12-25T14:59:59.999 -", got)
}

func TestAnUpdateOfOnlyThePromise(t *testing.T) {
	t.Parallel()
	d := scheduleDecoder(t, "")
	was, is := withSchedule(`"2026-12-25T03:00:00Z"`), withSchedule(`"2026-12-25T04:00:00Z"`)
	got, _ := scheduleOf(t, d, change("u", was, is))
	require.Equal(t, "12-25T04:00:00 12-25T04:00:00", got)

	update := func(before, changed string) string {
		return `{"table":"SHOP.DELIVERIES","op_type":"U","op_ts":"2026-12-24T02:00:00Z","pos":"00000000010000001234","before":` + before +
			`,"after":{"delivery_id":"D-1",` + changed + `}}`
	}
	const promise = `"promised_by":"2026-12-25T04:00:00Z"`
	got, _ = scheduleOf(t, d, update(was, promise))
	require.Equal(t, "12-25T04:00:00 12-25T03:00:00", got)

	var out input.Decoded
	d.Decode(&input.Record{Value: []byte(update(`{}`, promise))}, &out)
	require.Equal(t, model.MissingField, out.Reason, "without a status it cannot count, so it must be noticed")
	require.Contains(t, out.Detail, "log all columns")
	d.Decode(&input.Record{Value: []byte(update(`{}`, `"rating":5`))}, &out)
	require.Equal(t, input.IsIgnored, out.Outcome)
}

func TestSchedulesOfVendors(t *testing.T) {
	t.Parallel()
	const (
		uber      = `{"kind":"event.delivery_status","delivery_id":"D-1","status":"pending","created":"2026-12-24T01:00:00Z","data":`
		aftership = `{"event":"tracking_update","ts":1798074000,"msg":{"id":"D-1","tag":"InTransit","order_promised_delivery_date":`
	)
	for _, c := range []struct{ vendor, value, want string }{
		{"uber-direct", uber + `{"pickup_ready":"2026-12-25T02:00:00Z","dropoff_deadline":"2026-12-25T03:00:00Z"}}`, "12-25T03:00:00 12-25T02:00:00"},
		{"aftership", aftership + `"2026-12-25"}}`, "12-25T14:59:59.999 -"},
		{"aftership", aftership + `{"promised_delivery_date":null,"promised_delivery_date_max":"2026-12-25"}}}`, "12-25T14:59:59.999 -"},
		{"aftership", aftership + `{"promised_delivery_date":null,"promised_delivery_date_max":null}}}`, "- -"},
	} {
		d, err := profile(t, "name: mine\nextends: "+c.vendor+"\nevent: {zone: Asia/Seoul}\n").NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		got, out := scheduleOf(t, d, c.value)
		require.Equal(t, c.want, got, c.value)
		require.Zero(t, out.Repairs, c.value)
	}
}

func TestEventCodecKeepsTheSchedule(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 12, 24, 1, 0, 0, 0, time.UTC)
	codec, in := &codecs.EventCodec{}, &codecs.NativeEvent{DeliveryID: "D-1", Status: "CREATED", OccurredAt: at, PromisedBy: at.Add(2 * time.Hour), StartsAt: at.Add(time.Hour)}
	data, err := codec.Encode(in)
	require.NoError(t, err)
	out, err := codec.Decode(data)
	require.NoError(t, err)
	require.Equal(t, in, out)

	in.StartsAt = at.AddDate(0, 0, 31)
	_, err = codec.Encode(in)
	require.ErrorContains(t, err, "too far from occurred_at")
}

func FuzzSchedule(f *testing.F) {
	for _, raw := range []string{`"2026-12-25"`, `20812`, `[2026,12,25]`, `{"year":2026,"month":13,"day":1}`, `"2026-12-25+23:59"`, `"2261-12-31"`} {
		f.Add(raw)
	}
	d := scheduleDecoder(f, "zone: America/Santiago")
	f.Fuzz(func(t *testing.T, raw string) {
		var out input.Decoded
		d.Decode(&input.Record{Value: []byte(withSchedule(raw))}, &out)
		if e := out.Event; e.PromisedBy != 0 {
			require.LessOrEqual(t, time.Duration(e.PromisedBy-e.OccurredAt).Abs(), input.MaxScheduleDistance)
			require.LessOrEqual(t, time.Duration(e.StartsAt-e.OccurredAt), model.MaxStartAhead)
		}
	})
}
