package input_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

const (
	at9   = `"2026-03-14T09:00:00Z"`
	rest9 = `"status":"CREATED","occurred_at":` + at9
	whole = `{"delivery_id":"D-1",` + rest9 + `}`
)

// reading is a record of the source orders, and what it should be read as.
type reading struct {
	profile, key, value string
	headers             []string
	want                string // ID, status, time of day and attributes; "ignored"; or a reason and the beginning of the detail
}

func (c reading) read(t *testing.T) string {
	t.Helper()
	p := profile(t, "name: p\nextends: built-in\n"+c.profile)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	r := record(c.key, []byte(c.value), c.headers...)
	r.Topic, r.Timestamp = "orders", time.Date(2026, 3, 14, 23, 0, 0, 0, time.UTC).UnixNano()
	var out input.Decoded
	var all []string
	d.AnyKey().DecodeAll(r, &out, func(input.Element) {
		switch e := &out.Event; out.Outcome {
		case input.IsIgnored:
			all = append(all, "ignored")
		case input.IsRejected:
			all = append(all, string(out.Reason)+": "+out.Detail)
		case input.IsEvent:
			text := fmt.Sprint(e.DeliveryID, " ", p.Lifecycle().Name(e.Status), " ", time.Unix(0, e.OccurredAt).UTC().Format("15:04:05.9"), " ", strings.Join(e.Dimensions[:], " "))
			if e.Correction != nil && e.Correction.Requires != "" {
				text = e.DeliveryID + " cleanup"
			}
			all = append(all, strings.Join(strings.Fields(text), " "))
		}
	})
	return strings.Join(all, ", ")
}

func requireRead(t *testing.T, cases map[string]reading) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := c.read(t)
			if strings.Contains(c.want, ": ") {
				got = got[:min(len(got), len(c.want))]
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestAPathNamesAnyPartOfARecord(t *testing.T) {
	const created, noStatus = "D-1 CREATED 09:00:00", `{"delivery_id":"D-1","occurred_at":` + at9 + `}`
	const sns = "event: {delivery_id: Message.delivery_id, status: Message.status, occurred_at: Message.occurred_at}"
	const cloud = "aliases: {shop.created: CREATED}\nevent: {delivery_id: $cloudevent.subject, status: $cloudevent.type, occurred_at: $cloudevent.time, region: $cloudevent.area}"
	requireRead(t, map[string]reading{
		"the key":               {"event: {delivery_id: $key}", "D-1", `{` + rest9 + `}`, nil, created},
		"a quoted key":          {"event: {delivery_id: $key}", `"D-1"`, `{"Status":"CREATED","OccurredAt":` + at9 + `}`, nil, created},
		"a field of the key":    {"event: {delivery_id: $key.parcel, order_id: $key.order}", `{"schema":{},"payload":{"order":7,"parcel":"D-1"}}`, `{` + rest9 + `}`, nil, created + " 7"},
		"the key as a fallback": {"event: {delivery_id: [id, $key], status: status, occurred_at: occurred_at}", "D-1", `{` + rest9 + `}`, nil, created},
		"a field before it":     {"event: {delivery_id: [delivery_id, $key], status: status, occurred_at: occurred_at}", "O-1", whole, nil, created},
		"no key":                {"event: {delivery_id: $key}", "", whole, nil, "missing_field: delivery_id is missing: the profile expects it at $key"},
		"a key that may be an order's": {
			"", "O-1", `{` + rest9 + `}`, nil, "missing_field: delivery_id is missing: if the field has a different name, map it in a profile (--profile); " +
				`if the record key is the delivery ID, set "delivery_id: $key" under "event" in the profile`,
		},
		"Spring's header":       {"aliases: {com.shop.Created: CREATED}\nevent: {status: $header.__TypeId__}", "", noStatus, []string{"__TypeId__", "x", "__TypeId__", "com.shop.Created"}, created},
		"a header with dots":    {"event: {status: $header.shop.event.status}", "", noStatus, []string{"shop.event.status", `"CREATED"`}, created},
		"JSON in a header":      {"event: {delivery_id: $header.meta.id, status: s, occurred_at: $header.at}", "", `{"s":"CREATED"}`, []string{"meta", `{"id":"D-1"}`, "at", "1773478800000"}, created},
		"the topic":             {"aliases: {orders: CREATED}\nevent: {status: $topic, service: $topic}", "", noStatus, nil, created + " orders"},
		"a CloudEvent":          {cloud, "", `{"specversion":"1.0","id":"e","source":"/","type":"shop.created","subject":"D-1","area":"Jeju","time":` + at9 + `,"data":{}}`, nil, created + " Jeju"},
		"one without data":      {cloud, "", `{"specversion":"1.0","id":"e","source":"/","type":"shop.created","subject":"D-1","time":` + at9 + `}`, nil, created},
		"a binary one":          {cloud, "", `{}`, []string{"ce_specversion", "1.0", "ce_type", "shop.created", "ce_subject", "D-1", "ce_time", at9}, created},
		"an envelope":           {"event: {region: $value.source.db}", "", `{"op":"c","source":{"db":"jeju"},"after":` + whole + `}`, nil, created + " jeju"},
		"JSON in a string":      {sns, "", `{"Type":"Notification","Message":` + quoteJSON(whole) + `}`, nil, created},
		"and in another string": {strings.ReplaceAll(sns, "Message", "Body.Message"), "", `{"Body":` + quoteJSON(`{"Message":`+quoteJSON(whole)+`}`) + `}`, nil, created},
		"events in a string":    {"event: {events: Message}", "", `{"Message":` + quoteJSON(`[`+whole+`,`+whole+`]`) + `}`, nil, created + ", " + created},
		"events in a column":    {"event: {events: log}", "", `{"op":"u","source":{},"after":{"log":[` + whole + `,` + whole + `]}}`, nil, created + ", " + created},
	})
}

func TestJoinedFields(t *testing.T) {
	const id = "event: {delivery_id: {join: [carrier, no]}, status: status, occurred_at: occurred_at"
	const status = "aliases: {'done:true': DELIVERED, 'done:false': FAILED, 'done:false:back': RETURNED}\nevent: {delivery_id: id, status: {join: [state, ok, why]}, occurred_at: at}"
	state := func(fields string) string { return `{"id":1,"at":` + at9 + `,` + fields + `}` }
	requireRead(t, map[string]reading{
		"carrier and number":     {id + "}", "", `{"carrier":"east","no":701,` + rest9 + `}`, nil, "east:701 CREATED 09:00:00"},
		"a separator in a part":  {id + "}", "", `{"carrier":"a:b","no":"c",` + rest9 + `}`, nil, `a\:b:c CREATED 09:00:00`},
		"in the last part":       {id + "}", "", `{"carrier":"a","no":"b:c",` + rest9 + `}`, nil, `a:b:c CREATED 09:00:00`},
		"a part around the list": {id + ", events: all}", "", `{"carrier":"east","all":[{"no":1,` + rest9 + `},{"no":2,` + rest9 + `}]}`, nil, "east:1 CREATED 09:00:00, east:2 CREATED 09:00:00"},
		"a part in the record":   {strings.Replace(id, "carrier", "$topic", 1) + "}", "", `{"no":1,` + rest9 + `}`, nil, "orders:1 CREATED 09:00:00"},
		"half an ID":             {id + "}", "", `{"carrier":"","no":701,` + rest9 + `}`, nil, "missing_field: delivery_id is missing: the profile expects it at carrier joined with no"},
		"a deleted row's key": {
			id + ", deleted: CANCELLED}", `{"carrier":"east","no":701}`, `{"op":"d","before":null,"source":{"ts_ms":1773482400000}}`, nil, "east:701 CANCELLED 10:00:00",
		},
		"success":             {status, "", state(`"state":"done","ok":true`), nil, "1 DELIVERED 09:00:00"},
		"failure":             {status, "", state(`"state":"Done","ok":false,"why":"other"`), nil, "1 FAILED 09:00:00"},
		"a third part":        {status, "", state(`"state":"done","ok":false,"why":"back"`), nil, "1 RETURNED 09:00:00"},
		"a part that is moot": {status, "", state(`"state":"CREATED","ok":false`), nil, "1 CREATED 09:00:00"},
		"no outcome":          {status, "", state(`"state":"done"`), nil, "1 UNKNOWN 09:00:00"},
		"an update of a closed row": {
			status, "", `{"op":"u","source":{},"before":` + state(`"state":"done","ok":true`) + `,"after":` + state(`"state":"done","ok":true`) + `}`, nil, "ignored",
		},
	})
}

func TestFilters(t *testing.T) {
	const created, ping = "D-1 CREATED 09:00:00", `{"delivery_id":"D-1","lat":1.5,"occurred_at":` + at9
	const byStatus, byType = "aliases: {접수: CREATED}\nevent: {only: {status: [CREATED, PICKED_UP]}}", "event: {only: {type: [changed]}}"
	with := func(status string) string { return strings.Replace(whole, `"CREATED"`, status, 1) }
	table := func(name string) string { return `{"op":"c","source":{"table":"` + name + `"},"after":` + whole + `}` }
	cases := map[string]reading{
		"no status":                    {byStatus, "", ping + `}`, nil, "ignored"},
		"a null status":                {byStatus, "", ping + `,"status":null}`, nil, "ignored"},
		"a rating without a type":      {byType, "", `{"delivery_id":"D-1","status":true,"stars":5}`, nil, "ignored"},
		"another spelling":             {byStatus, "", with(`"pickedUp"`), nil, "D-1 PICKED_UP 09:00:00"},
		"an alias":                     {byStatus, "", with(`"접수"`), nil, created},
		"another table":                {"event: {only: {source.table: [deliveries]}}", "", table("payments"), nil, "ignored"},
		"another status":               {byStatus, "", with(`"eta_updated"`), nil, "ignored"},
		"a whole event without a type": {byType, "", whole, nil, created},
		"a broken event of the type":   {byType, "", ping + `,"type":"changed"}`, nil, "missing_field: status is missing"},
		"the table":                    {"event: {only: {source.table: [deliveries]}}", "", table("deliveries"), nil, created},
		"a column like the envelope's": {"event: {only: {source: [app]}}", "", table("deliveries"), nil, created},
		"a header":                     {"event: {only: {$header.kind: [status]}}", "", whole, []string{"kind", "status"}, created},
		"another header, and no JSON":  {"event: {only: {$header.kind: [status]}}", "", "\x01\x02", []string{"kind", "gps"}, "ignored"},
		"no such header":               {"event: {only: {$header.kind: [status]}}", "", whole, nil, "ignored"},
		"a field that must be there":   {"event: {only: {$value.type: [changed]}}", "", whole, nil, "ignored"},
		"except a status":              {"event: {except: {status: [ETA_UPDATED, null]}}", "", with(`"etaUpdated"`), nil, "ignored"},
		"except none":                  {"event: {except: {status: [ETA_UPDATED, null]}}", "", ping + `}`, nil, "ignored"},
		"but not a new status":         {"event: {except: {status: [ETA_UPDATED, null]}}", "", with(`"IN_LOCKER"`), nil, "D-1 UNKNOWN 09:00:00"},
	}
	requireRead(t, cases)
}

func TestDeletesOfOtherConnectors(t *testing.T) {
	const rows, canal = "event: {delivery_id: data.id, status: data.status, occurred_at: data.occurred_at", "event: {events: data, delivery_id: id, status: status, occurred_at: occurred_at"
	const deleted, row, cancelled = ", deleted: CANCELLED}", `{"id":1,` + rest9 + `}`, "1 CANCELLED 10:00:00"
	maxwell := func(row string) string {
		return `{"database":"shop","table":"t","type":"delete","ts":1773482400,"data":` + row + `}`
	}
	dms := func(row string) string {
		return `{"data":` + row + `,"metadata":{"timestamp":"2026-03-14T10:00:00.000000Z","record-type":"data","operation":"delete"}}`
	}
	cases := map[string]reading{
		"Maxwell":                     {rows + deleted, "", maxwell(row), nil, cancelled},
		"Canal":                       {canal + deleted, "", `{"table":"t","type":"DELETE","es":1773482400000,"ts":1773489999000,"data":[` + row + `,{"id":2,"status":"DELIVERED"}]}`, nil, cancelled + ", 2 cleanup"},
		"AWS DMS":                     {rows + deleted, "", dms(row), nil, cancelled},
		"only the key columns":        {rows + ", except: {data.status: null}" + deleted, "", dms(`{"id":1}`), nil, cancelled},
		"a row of the same second":    {rows + deleted, "", maxwell(strings.Replace(row, "09:00:00", "10:00:00.5", 1)), nil, cancelled},
		"local times in the row":      {rows + ", zone: Asia/Seoul, unix_times: local" + deleted, "", maxwell(row), nil, cancelled},
		"cleanup, without deleted":    {rows + "}", "", maxwell(row), nil, "ignored"},
		"the operation as the status": {"aliases: {delete: CANCELLED}\nevent: {delivery_id: data.id, status: type, occurred_at: ts}", "", maxwell(row), nil, cancelled},
		"an update that says delete":  {rows + deleted, "", `{"table":"t","type":"update","data":{"id":1,"note":"delete",` + rest9 + `}}`, nil, "1 CREATED 09:00:00"},
	}
	requireRead(t, cases)
}

func TestAnInvalidDimensionDoesNotCostTheStatus(t *testing.T) {
	for sent, want := range map[string][2]string{
		`"Old\tTown\r\n"`:                    {"Old Town", "trimmed"},
		`"` + strings.Repeat("서울", 60) + `"`: {strings.Repeat("서울", 42) + "서", "trimmed"},
		`"\u0000"`:                           {"", "dropped"},
		`{"city":"Jeju"}`:                    {"", "dropped"},
		`true`:                               {"", "dropped"},
		`1.5`:                                {"", "dropped"},
	} {
		value := `{"delivery_id":"D-1","event_id":` + sent + `,"region":` + sent + `,"service":"a",` + rest9 + `}`
		out := latest(t, "D-1", value)
		require.Equal(t, input.IsEvent, out.Outcome, sent)
		require.Equal(t, [...]string{"", "", want[0], "a"}, out.Event.Dimensions)
		require.Equal(t, map[string]string{"region": want[1], "event_id": want[1]}, maps.Collect(out.Repairs.All()))
	}
}

func TestKoreanKnowsTheWordsOfParcelCarriers(t *testing.T) {
	for word, want := range map[string]string{"집화처리": "PICKED_UP", "간선 하차": "DELIVERING", "배송중": "DELIVERING", "배송완료": "DELIVERED", "미배송": "DELIVERING"} {
		value := []byte(strings.Replace(whole, "CREATED", word, 1))
		for _, p := range []*input.Profile{builtin(t, "korean"), profile(t, "name: p\nextends: korean\nfinal: [DELIVERED]")} {
			d, err := p.NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
			require.NoError(t, err)
			var out input.Decoded
			d.Decode(record("D-1", value), &out)
			require.Equal(t, want, model.BuiltinLifecycle().Name(out.Event.Status), word)
		}
	}
}

// Tables store these hashes.
func TestBuiltinLifecyclesKeepTheirHashes(t *testing.T) {
	got := map[string]string{}
	for _, name := range []string{"built-in", "aftership", "easypost", "korean", "uber-direct"} {
		got[name] = builtin(t, name).Lifecycle().Version()
	}
	require.Equal(t, map[string]string{
		"built-in":    "9a6fde9ad5236a61",
		"aftership":   "6e91bcffae53c840",
		"easypost":    "8583068512aa7d04",
		"korean":      "8303b38becad352e",
		"uber-direct": "85b84bf9a26d0e83",
	}, got)

	plain, final := model.BuiltinLifecycle(), profile(t, "name: p\nfinal: [DELIVERED]").Lifecycle()
	require.NotEqual(t, plain.Version(), final.Version())
	require.Equal(t, "status DELIVERED is now final", final.ChangesFrom(plain))
	require.Equal(t, "status DELIVERED is no longer final", plain.ChangesFrom(final))
}

func TestSettingsWithoutEffectAreNamed(t *testing.T) {
	const paths = "delivery_id: a, status: b, "
	for text, want := range map[string]string{
		"event: {unix_times: local}":                                "unix_times: local has no effect without zone",
		"event: {" + paths + "occurred_at: [$record, c]}":           "$record has no effect on the paths after it",
		"event: {occurred_at: $record, zone: Z}":                    "have no effect on occurred_at: $record",
		"event: {deleted: FAILED, only: {type: [insert, update]}}":  "deleted has no effect, because the filter on type excludes deletes",
		"final: [DELIVERED]":                                        "final has no effect on DELIVERED in the profile of a source",
		"lifecycle: [{name: GONE}]\nevent: {deleted: GONE}":         "deleted rows count as UNKNOWN",
		"final: [CREATED]":                                          "final lists CREATED, which is not a terminal status",
		"lifecycle: [{name: A, final: true}]":                       "status A is final but not terminal",
		"event: {status: $record}":                                  "which only occurred_at accepts",
		"event: {status: $headers.x}":                               `starts with "$headers", which is not $key, $header`,
		"event: {status: $header}":                                  "needs a name after it",
		"event: {status: {join: [a]}}":                              "needs two or more paths to join",
		"event: {events: $key.all}":                                 "events must be a path in the value",
		"event: {" + paths + "occurred_at: {date: $key, time: at}}": "date and time must be paths in the event",
	} {
		p, err := input.ParseProfile([]byte("name: p\n" + text))
		if err != nil {
			require.ErrorContains(t, err, want)
			continue
		}
		require.Contains(t, strings.Join(p.SourceWarnings(model.BuiltinLifecycle()), "\n"), want)
	}
	for _, name := range input.ReleasedProfiles() {
		require.Empty(t, builtin(t, name).Warnings())
	}
}

// Whatever a record holds, an accepted event survives being republished.
func FuzzWholeRecord(f *testing.F) {
	f.Add(`{"a":"x"}`, `{"s":"done"}`, `{"table":"t","type":"delete","ts":1773482400,"data":{"id":1,"ok":true,"r":"a\tb"}}`)
	f.Add(`"k"`, `CREATED`, `{"op":"d","source":{"ts_ms":1773482400000},"before":{"data":"{\"id\":2}"}}`)
	p := profile(f, "name: p\nevent: {delivery_id: {join: [$key.a, data.id]}, status: {join: [$header.h.s, data.ok]}, occurred_at: [$cloudevent.time, $record],"+
		" region: [data.r, $header.h], order_id: $key, events: all, deleted: FAILED, only: {kind: [x]}, except: {$value.data.no: [1]}}")
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, key, header, value string) {
		r := record(key, []byte(value), "h", header)
		r.Timestamp = 1773478800e9
		var out input.Decoded
		d.AnyKey().DecodeAll(r, &out, func(input.Element) {
			if out.Outcome == input.IsEvent {
				again := latest(t, out.Event.DeliveryID, string(input.EncodeNative(&out.Event, p.Lifecycle())))
				require.Equal(t, input.Decoded{Event: out.Event}, again)
			}
		})
	})
}
