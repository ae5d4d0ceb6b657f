package input_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// inZone returns a decoder of native events whose times without zone are of zone.
func inZone(t testing.TB, zone string, more ...string) *input.Decoder {
	t.Helper()
	d, err := profile(t, "name: z\nevent: {zone: "+strconv.Quote(zone)+strings.Join(append([]string{""}, more...), ", ")+"}\n").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	return d
}

// timeBy decodes an event whose occurred_at is raw.
func timeBy(d *input.Decoder, raw string) (at int64, detail string) {
	var out input.Decoded
	d.Decode(record("D-1", minimal("occurred_at", raw)), &out)
	return out.Event.OccurredAt, out.Detail
}

// How languages, libraries and databases print 2026-12-24 10:15:04.123456789 UTC, each at its own
// precision.
func TestTimesAsProgramsPrintThem(t *testing.T) {
	second := time.Date(2026, 12, 24, 10, 15, 4, 0, time.UTC).UnixNano()
	native, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	seoul := inZone(t, "Asia/Seoul")
	for raw, part := range map[string]int64{
		// with a zone
		`"2026-12-24T10:15:04.123+0000"`:                             123_000_000, // Jackson, java.util.Date
		`"2026-12-24T19:15:04.123456789+09:00[Asia/Seoul]"`:          123_456_789, // java.time.ZonedDateTime
		`"2026-12-24T10:15:04Z[UTC]"`:                                0,
		`"Thu Dec 24 19:15:04 KST 2026"`:                             0,           // java.util.Date.toString
		`"2026-12-24T19:15:04.1234567+09:00"`:                        123_456_700, // .NET "o"
		`"2026-12-24 10:15:04Z"`:                                     0,           // .NET "u"
		`"Thu, 24 Dec 2026 10:15:04 GMT"`:                            0,           // .NET "r", HTTP, JavaScript toUTCString
		`"\/Date(1798107304123)\/"`:                                  123_000_000, // .NET JavaScriptSerializer
		`"\/Date(1798107304123+0900)\/"`:                             123_000_000, // .NET DataContractJsonSerializer
		`"2026-12-24 10:15:04.123456+00"`:                            123_456_000, // PostgreSQL timestamptz
		`"2026-12-24 15:45:04.5+05:30"`:                              500_000_000,
		`"Thu Dec 24 19:15:04.123456 2026 KST"`:                      123_456_000, // PostgreSQL, DateStyle Postgres
		`"24.12.2026 10:15:04 UTC"`:                                  0,           // PostgreSQL, DateStyle German
		`"2026-12-24 19:15:04.1234567 +09:00"`:                       123_456_700, // SQL Server datetimeoffset
		`"24-DEC-26 07.15.04.123456 PM +09:00"`:                      123_456_000, // Oracle
		`"Thu, 24 Dec 2026 19:15:04 +0900"`:                          0,           // RFC 2822, Ruby rfc2822, Python email.utils
		`"Thursday, 24-Dec-26 10:15:04 GMT"`:                         0,           // RFC 850
		`"2026-12-24 19:15:04 +0900"`:                                0,           // Ruby Time#to_s
		`"2026-12-24 10:15:04.123456789 UTC"`:                        123_456_789, // Ruby Time#inspect
		`"2026-12-24 10:15:04.123456+00:00"`:                         123_456_000, // Python str(datetime)
		`"Thu Dec 24 2026 19:15:04 GMT+0900 (Korean Standard Time)"`: 0,           // JavaScript toString
		`"2026-12-24 19:15:04.123456789 +0900 KST m=+0.012345678"`:   123_456_789, // Go
		`"24/Dec/2026:19:15:04 +0900"`:                               0,           // the log of a web server
		`"20261224T101504Z"`:                                         0,           // ISO 8601 basic
		`"20261224T191504.123+0900"`:                                 123_000_000,
		`"2026-358T10:15:04Z"`:                                       0, // ordinal date
		`"2026-W52-4T10:15:04Z"`:                                     0, // week date
		`"2026-12-24T10:15:04,123Z"`:                                 123_000_000,
		`"2026-12-24T07:15:04\u221203:00"`:                           0, // the minus of typography
		`" 2026-12-24T10:15:04Z "`:                                   0,
		`1798107304`:                                                 0,
		`1798107304.123456789`:                                       123_456_789, // Jackson, java.time.Instant
		`1798107304123.456`:                                          123_456_000, // Python time.time()*1000
		`1.798107304123E12`:                                          123_000_000, // Java, a double
		`"1798107304123"`:                                            123_000_000, // protobuf, an int64
		`"1798107304.123456"`:                                        123_456_000, // Python json of a Decimal
		`{"$date":"2026-12-24T10:15:04.123Z"}`:                       123_000_000, // MongoDB, relaxed
		`{"$date":{"$numberLong":"1798107304123"}}`:                  123_000_000, // MongoDB, canonical
		`{"$date":1798107304123}`:                                    123_000_000,
		`{"$timestamp":{"t":1798107304,"i":3}}`:                      0,
		`{"seconds":"1798107304","nanos":123000000}`:                 123_000_000, // protobuf
		`{"_seconds":1798107304,"_nanoseconds":123000000}`:           123_000_000, // Firestore
		`{"epochSecond":1798107304,"nano":123456789}`:                123_456_789, // Jackson without its module
		`{"dateTime":{"date":{"year":2026,"month":12,"day":24},"time":{"hour":19,"minute":15,"second":4,"nano":5}},"offset":{"totalSeconds":32400}}`: 5, // Gson

		// without one: the profile's
		`"2026-12-24T19:15:04.123456789"`: -123_456_789, // java.time.LocalDateTime
		`"2026-12-24 19:15:04.123456"`:    -123_456_000, // MySQL, PostgreSQL timestamp
		`"2026/12/24 19:15:04"`:           -1_000_000_000,
		`"24 Dec 2026 19:15:04:123"`:      -123_000_000,   // SQL Server, style 113
		`"Dec 24 2026  7:15:04:123PM"`:    -123_000_000,   // SQL Server, style 109
		`"Thu Dec 24 19:15:04 2026"`:      -1_000_000_000, // C, Python ctime
		`"12/24/2026 7:15:04 PM"`:         -1_000_000_000, // .NET, en-US
		`"12/24/2026, 7:15:04\u202fPM"`:   -1_000_000_000, // JavaScript toLocaleString, en-US
		`"2026. 12. 24. 오후 7:15:04"`:      -1_000_000_000, // ko-KR
		`"2026-12-24 오후 7:15:04"`:         -1_000_000_000, // Excel and Windows, ko-KR
		`"2026-12-24 7:15:04 p.m."`:       -1_000_000_000,
		`"2026-12-24 PM 7:15:04"`:         -1_000_000_000,
		`"2026년 12월 24일 오후 7:15:04"`:      -1_000_000_000,
		`"2026年12月24日 19:15:04"`:          -1_000_000_000,
		`"2026-12-24-19.15.04.123456"`:    -123_456_000,   // Db2
		`"20261224191504"`:                -1_000_000_000, // yyyyMMddHHmmss
		`20261224191504123`:               -123_000_000,
		`20261224191504.123456`:           -123_456_000, // MySQL NOW(6)+0
		`[2026,12,24,19,15,4,123456789]`:  -123_456_789, // Jackson, LocalDateTime
		`{"year":2026,"month":"DECEMBER","monthValue":12,"dayOfMonth":24,"dayOfWeek":"THURSDAY","hour":19,"minute":15,"second":4,"nano":123456789}`: -123_456_789,
	} {
		wall := part < 0
		want := second + part
		if wall {
			want = second - part%1_000_000_000
		}
		at, detail := timeBy(seoul, raw)
		require.Equal(t, want, at, "%s: %s", raw, detail)
		at, detail = timeBy(native, raw)
		if wall {
			require.Contains(t, detail, "zone: Asia/Seoul", raw)
		} else {
			require.Equal(t, want, at, "%s: %s", raw, detail)
		}
	}
}

func TestTimesOfAWholeMinute(t *testing.T) {
	want := time.Date(2026, 12, 24, 10, 15, 0, 0, time.UTC).UnixNano()
	seoul := inZone(t, "+09:00")
	for _, raw := range []string{
		`"2026-12-24T19:15+09:00"`, `"2026-12-24T10:15Z"`, `"2026-12-24T19:15+09:00[Asia/Seoul]"`, `"20261224T1015Z"`, `"2026-12-24 19:15"`,
		`"Dec 24 2026  7:15PM"`, `[2026,12,24,19,15]`, `202612241915`,
	} {
		at, detail := timeBy(seoul, raw)
		require.Equal(t, want, at, "%s: %s", raw, detail)
	}
}

func TestInvalidEventTimes(t *testing.T) {
	seoul := inZone(t, "Asia/Seoul")
	for raw, want := range map[string]string{
		`"2026-12-24"`:                          "no time of day",
		`"2026-12-24-05:00"`:                    "no time of day", // a date with zone, of XML
		`[2026,12,24]`:                          "no time of day",
		`{"year":2026,"month":12,"day":24}`:     "no time of day",
		`"Dec 24 10:15:04"`:                     "no year",
		`"2026-12-24 10:15:04 (KST)"`:           "is not a timestamp",
		`"2026-12-24T10:15:04+-09:00"`:          "is not a timestamp",
		`"2026-12-24T10:15:04Z+09:00"`:          "is not a timestamp",
		`{"$date":{"$date":1798107304}}`:        "is not a timestamp",
		`20261224`:                              "no time of day",
		`"20261224"`:                            "no time of day",
		`"yesterday"`:                           "is not a timestamp",
		`""`:                                    "is not a timestamp",
		`{}`:                                    "is not a timestamp",
		`[]`:                                    "is not a timestamp",
		`[2026,12,24,10.5,0]`:                   "is not a timestamp",
		`"2026-12-24T10"`:                       "is not a timestamp",
		`"2026-12-24T10:15:04Z nonsense yes"`:   "is not a timestamp",
		`"2026-12-24T10:15:04+09:00+09:00"`:     "is not a timestamp",
		`"2026-02-30 10:15:04"`:                 "does not exist",
		`"2026-12-24 13:15:04 PM"`:              "does not exist",
		`"2026-12-24 25:15:04"`:                 "does not exist",
		`[2026,13,24,10,15]`:                    "does not exist",
		`"2026-12-24T10:15:04[Asia/Soul]"`:      "Asia/Soul",
		`"Thu Dec 24 19:15:04 CST 2026"`:        "ambiguous time zone",
		`"01/02/2026 10:15:04"`:                 "1 February 2026 or 2 January 2026",
		`"1-2-2026 10:15"`:                      "1 February 2026 or 2 January 2026",
		`"26/12/24 10:15"`:                      "two-digit year",
		`"01/02/26 10:15:04"`:                   "two-digit year",
		`"2014-12-24T10:15:04Z"`:                "before 2015",
		`true`:                                  "a boolean",
		`9e99`:                                  "is not a timestamp",
		`"` + strings.Repeat("1", 10_000) + `"`: "is not a timestamp",
	} {
		at, detail := timeBy(seoul, raw)
		require.Zero(t, at, raw)
		require.Contains(t, detail, want, raw)
		require.Less(t, len(detail), 500)
	}
	for order, month := range map[string]time.Month{"day-first": 2, "month-first": 1} {
		at, detail := timeBy(inZone(t, "Z", "dates: "+order), `"01/02/2026 10:15:04"`)
		day := 3 - int(month)
		require.Equal(t, time.Date(2026, month, day, 10, 15, 4, 0, time.UTC).UnixNano(), at, detail)
		otherwise := map[string]string{"day-first": `"12/24/2026 10:15"`, "month-first": `"24/12/2026 10:15"`}[order]
		_, detail = timeBy(inZone(t, "Z", "dates: "+order), otherwise)
		require.Contains(t, detail, "does not exist", "the profile is wrong, which 01/02/2026 would not show")
	}
}

// At a daylight saving transition, the earlier offset applies.
func TestDaylightSavingTransitions(t *testing.T) {
	newYork := inZone(t, "America/New_York")
	for raw, want := range map[string]string{
		`"2026-03-08 01:59:59"`:               "2026-03-08T06:59:59Z",
		`"2026-03-08 02:30:00"`:               "2026-03-08T07:30:00Z", // never: it was 03:30
		`"2026-03-08 03:00:00"`:               "2026-03-08T07:00:00Z",
		`"2026-07-01 12:00:00"`:               "2026-07-01T16:00:00Z",
		`"2026-11-01 00:59:59"`:               "2026-11-01T04:59:59Z",
		`"2026-11-01 01:30:00"`:               "2026-11-01T05:30:00Z", // twice: the first
		`"Sun Nov 01 01:30:00 EST 2026"`:      "2026-11-01T06:30:00Z", // it says which
		`"2026-11-01 01:30:00 -05:00"`:        "2026-11-01T06:30:00Z",
		`"2026-11-01 02:00:00"`:               "2026-11-01T07:00:00Z",
		`[2026,11,1,1,30]`:                    "2026-11-01T05:30:00Z",
		`"2026-11-01T01:30[Asia/Seoul]"`:      "2026-10-31T16:30:00Z",
		`"2026-10-25T01:30[Europe/London]"`:   "2026-10-25T00:30:00Z",
		`"2026-10-25T01:30Z[Europe/London]"`:  "2026-10-25T01:30:00Z", // as java.time prints the second
		`"2026-11-01 01:30 EST US/Eastern"`:   "2026-11-01T06:30:00Z",
		`"2026-11-01T01:30:00 Europe/Berlin"`: "2026-11-01T00:30:00Z",
	} {
		at, detail := timeBy(newYork, raw)
		require.Equal(t, want, time.Unix(0, at).UTC().Format(time.RFC3339), "%s: %s", raw, detail)
	}
	lordHowe := inZone(t, "Australia/Lord_Howe") // half an hour
	at, _ := timeBy(lordHowe, `"2026-04-05 01:45:00"`)
	require.Equal(t, "2026-04-04T14:45:00Z", time.Unix(0, at).UTC().Format(time.RFC3339))
}

// Java prints these of the zones where it runs (java.util.Date.toString).
func TestAmbiguousZoneAbbreviations(t *testing.T) {
	for zone, text := range map[string]string{
		"Asia/Riyadh": "13:15:04 AST", "Asia/Amman": "13:15:04 EET", "Asia/Dubai": "14:15:04 GST", "America/Halifax": "06:15:04 AST",
		"Europe/Athens": "12:15:04 EET", "Africa/Lagos": "11:15:04 WAT", "Pacific/Bougainville": "21:15:04 BST",
	} {
		raw := quoteJSON("Thu Dec 24 " + text + " 2026")
		at, detail := timeBy(inZone(t, zone), raw)
		require.Equal(t, "2026-12-24T10:15:04Z", time.Unix(0, at).UTC().Format(time.RFC3339), "%s: %s", zone, detail)
		_, detail = timeBy(inZone(t, "Asia/Seoul"), raw)
		require.Contains(t, detail, "ambiguous time zone", raw)
	}
	at, detail := timeBy(inZone(t, "Europe/London"), `"Wed Jul 01 11:15:04 BST 2026"`)
	require.Equal(t, "2026-07-01T10:15:04Z", time.Unix(0, at).UTC().Format(time.RFC3339), detail)
}

func TestAnyWallTimeIsReadInItsZone(t *testing.T) {
	for _, name := range []string{"America/New_York", "Europe/Berlin", "Australia/Lord_Howe", "Asia/Seoul", "Pacific/Auckland"} {
		zone, err := time.LoadLocation(name)
		require.NoError(t, err)
		d := inZone(t, name)
		testtier.Check(t, func(t *rapid.T) {
			at := time.Unix(rapid.Int64Range(1_420_200_000, 2_000_000_000).Draw(t, "seconds"), 0).In(zone)
			const layout = `"2006-01-02 15:04:05"`
			got, detail := timeBy(d, at.Format(layout))
			read := time.Unix(0, got).In(zone)
			if detail != "" || read.Format(layout) != at.Format(layout) || read.After(at) || !read.Equal(at) && at.Sub(read) > time.Hour {
				t.Fatalf("%s is read as %s %s", at, read, detail)
			}
		})
	}
}

// Debezium sends a DATETIME as a number, as if it was UTC.
func TestWallTimesAsNumbers(t *testing.T) {
	wall := time.Date(2026, 7, 1, 10, 15, 4, 0, time.UTC)
	for zone, offset := range map[string]int{"Asia/Seoul": 9, "+09:00": 9, "America/New_York": -4, "Z": 0} {
		want := wall.Add(-time.Duration(offset) * time.Hour)
		for _, number := range []int64{wall.UnixMilli(), wall.UnixMicro(), wall.UnixNano()} {
			for _, column := range []string{"occurred_at", "OCCURRED_AT", "updated_at"} {
				row := fmt.Sprintf(`{"delivery_id":"D-1","status":"CREATED","%s":%d}`, column, number)
				var out input.Decoded
				inZone(t, zone).Decode(record("D-1", []byte(postgres("r", "null", row))), &out)
				require.Equal(t, want.UnixNano(), out.Event.OccurredAt, "%s %s: %s", zone, row, out.Detail)
				inZone(t, zone, "unix_times: utc").Decode(record("D-1", []byte(postgres("r", "null", row))), &out)
				require.Equal(t, wall.UnixNano(), out.Event.OccurredAt, "%s %s: %s", zone, row, out.Detail)
			}
		}
		// A schema distinguishes a DATETIME from an integer that an application wrote.
		for column, want := range map[string]time.Time{
			fmt.Sprintf(`Timestamp:%d`, wall.UnixMilli()): want, fmt.Sprintf(`MicroTimestamp:%d`, wall.UnixMicro()): want,
			fmt.Sprintf(`NanoTimestamp:%d`, wall.UnixNano()): want, `IsoTimestamp:"2026-07-01T10:15:04Z"`: want,
			`ZonedTimestamp:"2026-07-01T10:15:04Z"`: wall, fmt.Sprintf(`:%d`, wall.UnixMilli()): wall,
		} {
			kind, value, _ := strings.Cut(column, ":")
			out := decodeTyped(inZone(t, zone), map[string]string{"occurred_at": kind, "created_at": "Timestamp"},
				`{"delivery_id":"D-1","status":"CREATED","created_at":7,"occurred_at":`+value+`}`)
			require.Equal(t, want.UnixNano(), out.Event.OccurredAt, "%s %s: %s", zone, column, out.Detail)
		}
		at, _ := timeBy(inZone(t, zone), strconv.FormatInt(wall.UnixMilli(), 10))
		require.Equal(t, wall.UnixNano(), at, "Unix time elsewhere")
		at, _ = timeBy(inZone(t, zone, "unix_times: local"), strconv.FormatInt(wall.UnixMilli(), 10))
		require.Equal(t, want.UnixNano(), at, "unless the profile says otherwise")
	}
}

// decodeTyped decodes the insertion of a row with the schema of its columns, whose types are
// given as Debezium calls them.
func decodeTyped(d *input.Decoder, types map[string]string, row string) (out input.Decoded) {
	var columns []string
	for column, kind := range types {
		if kind != "" {
			kind = `"name":"io.debezium.time.` + kind + `",`
		}
		columns = append(columns, `{"type":"int64",`+kind+`"field":"`+column+`"}`)
	}
	schema := `{"type":"struct","fields":[{"type":"struct","fields":[` + strings.Join(columns, ",") + `],"field":"after"}]}`
	d.Decode(record("D-1", []byte(`{"schema":`+schema+`,"payload":`+postgres("r", "null", row)+`}`)), &out)
	return out
}

func TestDateAndTimeInTwoFields(t *testing.T) {
	p := profile(t, `
name: two
event:
  delivery_id: id
  status: state
  occurred_at: {date: [day, date], time: clock}
  zone: Asia/Seoul
`)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	decoded := func(value string) input.Decoded {
		var out input.Decoded
		d.Decode(record("D-1", []byte(value)), &out)
		return out
	}
	want := time.Date(2026, 12, 24, 0, 15, 4, 0, time.UTC).UnixNano()
	for _, members := range []string{
		`"day":"2026-12-24","clock":"09:15:04"`, `"date":"2026-12-24 00:00:00","clock":"09:15:04"`, `"day":20261224,"clock":91504`,
		`"day":"20261224","clock":"091504"`, `"day":[2026,12,24],"clock":[9,15,4]`, `"day":"24.12.2026","clock":"9:15:04 AM"`,
		`"day":"2026-12-24","clock":"00:15:04Z"`,
	} {
		out := decoded(`{"id":"D-1","state":"CREATED",` + members + `}`)
		require.Equal(t, want, out.Event.OccurredAt, "%s: %s", members, out.Detail)
	}
	days := want / int64(24*time.Hour)
	for _, clock := range []string{"33304000", "33304000000", "33304000000000"} { // Debezium: since midnight
		out := decoded(postgres("c", "null", fmt.Sprintf(`{"id":"D-1","state":"CREATED","day":%d,"clock":%s}`, days, clock)))
		require.Equal(t, want, out.Event.OccurredAt, "%s: %s", clock, out.Detail)
	}
	out := decoded(postgres("c", "null", fmt.Sprintf(`{"id":"D-1","state":"CREATED","day":%d,"clock":130000}`, days)))
	require.Equal(t, "2026-12-23T15:02:10Z", time.Unix(0, out.Event.OccurredAt).UTC().Format(time.RFC3339), "ten past midnight, no 13:00")
	require.Equal(t, model.MissingField, decoded(`{"id":"D-1","state":"CREATED","day":"2026-12-24"}`).Reason)

	// 09:15:04 as an integer, and half a minute after midnight, can be distinguished only by the
	// schema.
	out = decodeTyped(d, map[string]string{"day": "", "clock": "", "created_at": "Timestamp"}, `{"id":"D-1","state":"CREATED","day":20261224,"clock":91504}`)
	require.Equal(t, want, out.Event.OccurredAt, out.Detail)
	want = time.Date(2026, 12, 23, 15, 0, 30, 0, time.UTC).UnixNano()
	for kind, clock := range map[string]string{"Time": "30000", "MicroTime": "30000000", "NanoTime": "30000000000", "IsoTime": `"00:00:30Z"`} {
		for date, day := range map[string]string{"Date": strconv.FormatInt(days, 10), "IsoDate": `"2026-12-24Z"`} {
			out := decodeTyped(d, map[string]string{"day": date, "clock": kind}, `{"id":"D-1","state":"CREATED","day":`+day+`,"clock":`+clock+`}`)
			require.Equal(t, want, out.Event.OccurredAt, "%s %s: %s", date, kind, out.Detail)
		}
	}
}

func TestRecordTimestampAsEventTime(t *testing.T) {
	const value = `{"event_type":"changed","id":"D-1","tracking":{"status":"DELIVERED"}}`
	decoded := func(paths, value string, timestamp int64) input.Decoded {
		d, err := profile(t, "name: r\nevent: {delivery_id: id, status: tracking.status, occurred_at: "+paths+"}\n").NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		var out input.Decoded
		d.Decode(&input.Record{Key: "D-1", Value: []byte(value), Timestamp: timestamp}, &out)
		return out
	}
	const arrived = 1_796_073_884_947_000_000
	require.Equal(t, int64(arrived), decoded("$record", value, arrived).Event.OccurredAt)
	require.Equal(t, int64(arrived), decoded("[at, $record]", value, arrived).Event.OccurredAt)
	require.Equal(t, int64(1796000400)*1e9, decoded("[at, $record]", `{"at":1796000400,`+value[1:], arrived).Event.OccurredAt)
	require.Equal(t, model.MissingField, decoded("at", value, arrived).Reason, "only if the profile says so")
	require.Equal(t, model.MissingField, decoded("$record", value, -1).Reason, "a record without a time")
	require.Equal(t, model.InvalidTime, decoded("[at, $record]", `{"at":"soon",`+value[1:], arrived).Reason)
}

// spellings print an instant; those without a zone in Seoul's local time.
var spellings = map[string]func(at time.Time) string{
	"RFC 3339":       func(at time.Time) string { return quoteJSON(at.Format(time.RFC3339Nano)) },
	"PostgreSQL":     func(at time.Time) string { return quoteJSON(at.Format("2006-01-02 15:04:05.999999999-07")) },
	"Jackson":        func(at time.Time) string { return quoteJSON(at.Format("2006-01-02T15:04:05.000000000-0700")) },
	"ISO 8601 basic": func(at time.Time) string { return quoteJSON(at.Format("20060102T150405.000000000Z0700")) },
	"Ruby":           func(at time.Time) string { return quoteJSON(at.Format("2006-01-02 15:04:05.999999999 -0700")) },
	"Go":             func(at time.Time) string { return quoteJSON(at.String()) },
	"java.time": func(at time.Time) string {
		return quoteJSON(at.Format("2006-01-02T15:04:05.999999999Z07:00") + "[Asia/Seoul]")
	},
	"Oracle": func(at time.Time) string {
		return quoteJSON(strings.ToUpper(at.Format("02-Jan-06 03.04.05.000000000 PM -07:00")))
	},
	"LocalDateTime": func(at time.Time) string { return quoteJSON(at.Format("2006-01-02T15:04:05.999999999")) },
	"MySQL":         func(at time.Time) string { return quoteJSON(at.Format("2006-01-02 15:04:05.999999999")) },
	"Korean": func(at time.Time) string {
		return quoteJSON(strings.NewReplacer("AM", "오전", "PM", "오후").Replace(at.Format("2006. 1. 2. PM 3:04:05.999999999")))
	},
	"digits":         func(at time.Time) string { return at.Format("20060102150405.000000000") },
	"seconds":        func(at time.Time) string { return fmt.Sprintf("%d.%09d", at.Unix(), at.Nanosecond()) },
	"quoted seconds": func(at time.Time) string { return fmt.Sprintf(`"%d.%09d"`, at.Unix(), at.Nanosecond()) },
	"milliseconds":   func(at time.Time) string { return fmt.Sprintf("%d.%06d", at.UnixMilli(), at.Nanosecond()%1e6) },
	"nanoseconds":    func(at time.Time) string { return strconv.FormatInt(at.UnixNano(), 10) },
	"protobuf": func(at time.Time) string {
		return fmt.Sprintf(`{"seconds":"%d","nanos":%d}`, at.Unix(), at.Nanosecond())
	},
	"exponent": func(at time.Time) string {
		digits := strconv.FormatInt(at.UnixNano(), 10)
		return digits[:1] + "." + digits[1:] + "E9"
	},
	"array": func(at time.Time) string {
		return fmt.Sprintf("[%d,%d,%d,%d,%d,%d,%d]", at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond())
	},
	"whole: HTTP":       func(at time.Time) string { return quoteJSON(at.UTC().Format("Mon, 02 Jan 2006 15:04:05 GMT")) },
	"whole: RFC 2822":   func(at time.Time) string { return quoteJSON(at.Format(time.RFC1123Z)) },
	"whole: Java Date":  func(at time.Time) string { return quoteJSON(at.Format(time.UnixDate)) },
	"whole: JavaScript": func(at time.Time) string { return quoteJSON(at.Format("Mon Jan 02 2006 15:04:05 GMT-0700 (MST)")) },
	"whole: ctime":      func(at time.Time) string { return quoteJSON(at.Format(time.ANSIC)) },
	"whole: .NET":       func(at time.Time) string { return quoteJSON(at.Format("2006-01-02 3:04:05 PM")) },
}

func TestAnyInstantIsReadFromAnySpelling(t *testing.T) {
	seoul, err := time.LoadLocation("Asia/Seoul")
	require.NoError(t, err)
	d := inZone(t, "Asia/Seoul")
	testtier.Check(t, func(t *rapid.T) {
		// Whole seconds are left out by some writers, so that they are tried more often.
		nanos := rapid.OneOf(rapid.Just(0), rapid.IntRange(1000, 999_999_999)).Draw(t, "nanos")
		at := time.Unix(rapid.Int64Range(1_420_200_000, 4_102_000_000).Draw(t, "seconds"), int64(nanos)).In(seoul)
		for name, print := range spellings {
			want := at
			if strings.HasPrefix(name, "whole") {
				want = at.Truncate(time.Second)
			}
			raw := print(at)
			if got, detail := timeBy(d, raw); got != want.UnixNano() {
				t.Fatalf("%s: %s is %s, got %s %s", name, raw, want, time.Unix(0, got).In(seoul), detail)
			}
		}
	})
}

func FuzzEventTime(f *testing.F) {
	for _, print := range spellings {
		f.Add(print(time.Date(2026, 12, 24, 10, 15, 4, 5000, time.UTC)))
	}
	for _, seed := range []string{`"2026-W53-7T24:00"`, `"/Date(-1)/"`, `{"$date":{"$date":{"$date":1}}}`, `"12/24/2026 12:15 AM Etc/GMT+9"`, `1e-40`, `-0.0`, `"Sept 3 2026 1:02pm"`} {
		f.Add(seed)
	}
	d := inZone(f, "America/New_York")
	f.Fuzz(func(t *testing.T, raw string) {
		var out input.Decoded
		d.Decode(record("D-1", minimal("occurred_at", raw)), &out)
		if out.Outcome == input.IsEvent {
			require.GreaterOrEqual(t, out.Event.OccurredAt, input.MinEventTime)
		} else {
			require.NotEmpty(t, out.Detail)
		}
	})
}
