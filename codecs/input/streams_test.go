package input_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

const (
	commit10  = `"source":{"ts_ms":1773482400000,"lsn":50}`
	ofColumns = "event: {delivery_id: id, status: state, occurred_at: at"
)

func rowIn(state string) string { return `{"id":"P1","state":"` + state + `","at":` + at9 + `}` }

func TestAnUpdateOfAClosedRowIsIgnoredForEveryTool(t *testing.T) {
	const closes = "P1 DELIVERED 09:00:00"
	done, live := rowIn("DELIVERED"), rowIn("PICKED_UP")
	under := func(row string) string {
		return "event: {delivery_id: " + row + ".id, status: " + row + ".state, occurred_at: " + row + ".at}"
	}
	mongo := func(updated string) string {
		return `{"operationType":"update","documentKey":{"id":"P1"},"fullDocument":` + done + `,"updateDescription":{"updatedFields":` + updated + `}}`
	}
	canal := `{"table":"t","type":"UPDATE","old":[{"stars":null},{"state":"PICKED_UP"}],"data":[` + done + `,` + done + `]}`
	cases := map[string]reading{
		"a webhook":                 {under("record"), "", `{"type":"UPDATE","table":"t","record":` + done + `,"old_record":` + done + `}`, nil, "ignored"},
		"a webhook that closes":     {under("record"), "", `{"type":"UPDATE","table":"t","record":` + done + `,"old_record":` + live + `}`, nil, closes},
		"Maxwell":                   {under("data"), "", `{"type":"update","table":"t","data":` + done + `,"old":{"stars":null}}`, nil, "ignored"},
		"Maxwell without old":       {under("data"), "", `{"type":"update","table":"t","data":` + done + `}`, nil, closes},
		"Maxwell, from no status":   {under("$value.data"), "", `{"type":"update","table":"t","data":` + done + `,"old":{"state":null}}`, nil, closes},
		"Canal":                     {ofColumns + ", events: data}", "", canal, nil, "ignored, " + closes},
		"GoldenGate":                {under("after"), "", `{"table":"T","op_type":"U","before":` + done + `,"after":` + done + `}`, nil, "ignored"},
		"GoldenGate, only a column": {ofColumns + "}", "", `{"table":"T","op_type":"U","before":{},"after":{"id":"P1","stars":5}}`, nil, "ignored"},
		"Debezium, from outside":    {under("after"), "", `{"op":"u","before":` + done + `,"after":` + done + `}`, nil, "ignored"},
		"MongoDB":                   {ofColumns + "}", "", mongo(`{"stars":5}`), nil, "ignored"},
		"MongoDB that closes":       {ofColumns + "}", "", mongo(`{"state":"DELIVERED"}`), nil, closes},
		"a nested field of MongoDB": {
			"event: {delivery_id: _id, status: state.code, occurred_at: $commit}", "",
			`{"operationType":"update","wallTime":{"$date":1773478800000},"documentKey":{"_id":"P1"},"updateDescription":{"updatedFields":{"state.code":"DELIVERED","state.by":7}}}`, nil, closes,
		},
		"a row that a filter admits only now": {
			ofColumns + ", except: {draft: [yes]}}", "", `{"type":"update","table":"t","data":` + done + `,"old":{"draft":"yes"}}`, nil, closes,
		},
	}
	requireRead(t, cases)

	d, err := profile(t, "name: p\n"+ofColumns+"}").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	require.Len(t, decodeAll(t, d, canal), 2, "each row alone keeps its previous one")
}

func TestDeletesThatHaveLittleOfTheirRow(t *testing.T) {
	const cancels, mongo = ", deleted: CANCELLED}", `{"op":"d","source":{"connector":"mongodb","ts_ms":1773482400000,"ord":1}}`
	const documents = "event: {delivery_id: _id, status: state, occurred_at: at" + cancels
	requireRead(t, map[string]reading{
		"an object ID in the key": {strings.Replace(documents, "_id,", `_id.\$oid,`, 1), `{"id":"{\"$oid\": \"65f2\"}"}`, mongo, nil, "65f2 CANCELLED 10:00:00"},
		"a string in the key":     {documents, `{"schema":{},"payload":{"id":"\"P1\""}}`, mongo, nil, "P1 CANCELLED 10:00:00"},
		"no key":                  {documents, "", mongo, nil, "missing_field: delivery_id is missing in the deleted row: enable changeStreamPreAndPostImages"},
		"a change stream":         {documents, "", `{"_id":{"_data":"82"},"operationType":"delete","wallTime":{"$date":1773482400000},"documentKey":{"_id":7}}`, nil, "7 CANCELLED 10:00:00"},
		"a webhook":               {ofColumns + cancels, "", `{"type":"DELETE","table":"t","record":null,"old_record":{"id":"P1"}}`, nil, "P1 CANCELLED 23:00:00"},
		"GoldenGate":              {ofColumns + ", zone: Asia/Seoul" + cancels, "", `{"table":"T","op_type":"D","op_ts":"2026-03-14 19:00:00.000000","before":{"id":"P1"}}`, nil, "P1 CANCELLED 10:00:00"},
		"an empty status":         {ofColumns + ", only: {state: [CREATED]}" + cancels, "", `{"op":"d","before":{"id":"P1","state":""},` + commit10 + `}`, nil, "P1 CANCELLED 10:00:00"},
		"a closed row":            {ofColumns + ", deleted: remove}", "", `{"op":"d","before":` + rowIn("DELIVERED") + `,` + commit10 + `}`, nil, "P1 cleanup"},
		"a schema change":         {ofColumns + cancels, "", `{"id":4,"table":"t","type":"ALTER","isDdl":true,"data":null}`, nil, "ignored"},
	})
}

func TestAChangedKeyRemovesOnlyAnotherID(t *testing.T) {
	const value, key = `{"op":"d","before":{"delivery_id":"P1","status":"ASSIGNED"},` + commit10 + `}`, `{"delivery_id":"P1"}`
	for _, newKey := range []string{`{"delivery_id":"P2"}`, `{"schema":{},"payload":{"delivery_id":"P2"}}`} {
		e := eventOf(t, latest(t, key, value, "__debezium.newkey", newKey))
		require.Equal(t, "P1", e.DeliveryID)
		require.Equal(t, model.CorrectionRemove, e.Correction.Kind)
	}
	for _, newKey := range []string{`{"delivery_id":"P1","depot":"west"}`, `{"id":9}`} {
		same := reading{"event: {deleted: CANCELLED}", key, value, []string{"__debezium.newkey", newKey}, "ignored"}
		require.Equal(t, same.want, same.read(t), newKey)
	}
}

func eventOf(t *testing.T, out input.Decoded) model.Event {
	t.Helper()
	require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
	return out.Event
}

func TestTheEventTimeOfAChange(t *testing.T) {
	const ordered = "event: {delivery_id: id, status: state, occurred_at: [$commit, at]}"
	change := func(op, before, after string) string {
		return `{"op":"` + op + `","before":` + before + `,"after":` + after + `,` + commit10 + `}`
	}
	done := rowIn("DELIVERED")
	old := strings.Replace(done, "03-14", "02-01", 1)
	native := func(members string) string {
		return change("u", "null", `{"delivery_id":"P1","status":"CREATED"`+members+`}`)
	}
	requireRead(t, map[string]reading{
		"the commit":                {ordered, "", change("u", "null", done), nil, "P1 DELIVERED 10:00:00"},
		"a snapshot":                {ordered, "", change("r", "null", done), nil, "P1 DELIVERED 09:00:00"},
		"a migration":               {ordered, "", change("c", "null", old), nil, "P1 DELIVERED 09:00:00"},
		"maintenance":               {ordered, "", change("u", "null", old), nil, "P1 DELIVERED 09:00:00"},
		"a closing with an old row": {ordered, "", change("u", rowIn("CREATED"), old), nil, "P1 DELIVERED 10:00:00"},
		"the profile's column":      {ofColumns + "}", "", change("u", "null", done), nil, "P1 DELIVERED 09:00:00"},
		"the commit as a fallback":  {strings.Replace(ordered, "$commit, at", "at, $commit", 1), "", change("u", "null", done), nil, "P1 DELIVERED 09:00:00"},
		"a snapshot without a time": {"event: {occurred_at: $commit}", "", strings.Replace(native(""), `"u"`, `"r"`, 1), nil, "missing_field: occurred_at is missing: the record has no commit time"},
		"a recent updated_at":       {"", "", native(`,"updated_at":"2026-03-14T09:59:30Z"`), nil, "P1 CREATED 10:00:00"},
		"an old updated_at":         {"", "", native(`,"updated_at":` + at9), nil, "P1 CREATED 09:01:00"},
		"occurred_at":               {"", "", native(`,"occurred_at":"2026-03-14T09:59:30Z"`), nil, "P1 CREATED 09:59:30"},
		"no column":                 {"", "", native(""), nil, "P1 CREATED 10:00:00"},
	})
}

func TestAPossibleSnapshotRowKeepsItsOwnTime(t *testing.T) {
	const cancels, own, commit = ofColumns + ", deleted: CANCELLED}", "P1 CREATED 09:00:00", "P1 CREATED 10:00:00"
	flat := func(members string) string {
		return strings.TrimSuffix(rowIn("CREATED"), "}") + `,"__deleted":"false","__source_ts_ms":1773482400000` + members + `}`
	}
	insert := func(snapshot string) string {
		return `{"op":"c","after":` + rowIn("CREATED") + `,"source":{"ts_ms":1773482400000,"snapshot":` + snapshot + `}}`
	}
	requireRead(t, map[string]reading{
		"flattened, without the operation": {cancels, "", flat(""), nil, own},
		"flattened, with it":               {cancels, "", flat(`,"__op":"u"`), nil, commit},
		"flattened, with $commit":          {"event: {delivery_id: id, status: state, occurred_at: [$commit, at]}", "", flat(""), nil, commit},
		"sent as an insert":                {cancels, "", insert(`"true"`), nil, own},
		"the last one":                     {cancels, "", insert(`"last"`), nil, own},
		"an insert":                        {cancels, "", insert(`"false"`), nil, commit},
	})
}

func TestAListOfDeliveryIDs(t *testing.T) {
	const three, paths = "A CREATED 09:00:00, B CREATED 09:00:00, 7 CREATED 09:00:00", "delivery_id: parcels, status: status, occurred_at: occurred_at"
	const scan = `{"parcels":[ "A","B",7 ],"carrier":"x",` + rest9 + `}`
	cases := map[string]reading{
		"a list":            {"event: {" + paths + "}", "", scan, nil, three},
		"native":            {"", "", strings.Replace(scan, "parcels", "delivery_id", 1), nil, three},
		"in two strings":    {"event: {" + strings.ReplaceAll(paths, ": ", ": Message.") + "}", "", quoteJSON(`{"Message":` + quoteJSON(scan) + `}`), nil, three},
		"in several events": {"event: {events: scans, " + paths + "}", "", `{"scans":[` + scan + `,` + scan + `]}`, nil, three + ", " + three},
		"joined":            {"event: {" + strings.Replace(paths, "parcels", "{join: [carrier, parcels]}", 1) + "}", "", scan, nil, "x:" + strings.ReplaceAll(three, ", ", ", x:")},
		"of one":            {"", "", `{"delivery_id":["A"],` + rest9 + `}`, nil, "A CREATED 09:00:00"},
		"empty":             {"", "", `{"delivery_id":[],` + rest9 + `}`, nil, "ignored"},
		"an invalid one":    {"", "", `{"delivery_id":["A",true],` + rest9 + `}`, nil, "A CREATED 09:00:00, wrong_type: delivery_id is a boolean"},
		"too long":          {"", "", `{"delivery_id":[1` + strings.Repeat(",1", 10_000) + `],` + rest9 + `}`, nil, "unreadable: value holds 10001 events"},
	}
	requireRead(t, cases)
	for _, name := range []string{"a list", "in two strings", "in several events", "joined"} {
		d, err := profile(t, "name: p\n"+cases[name].profile).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		n := strings.Count(cases[name].want, "CREATED")
		require.Len(t, decodeAll(t, d, cases[name].value), n, name)
		require.Len(t, d.Split([]byte(cases[name].value)), n, name)
	}
	require.Contains(t, latest(t, "A", cases["native"].value).Detail, "--sources")
}

func TestOtherSpellingsWithTheIDInTheKey(t *testing.T) {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	want := accepted(t, "D-1", `{"delivery_id":"D-1","region":"jeju",`+rest9+`}`)
	for _, value := range []string{
		`{"Status":"CREATED","OccurredAt":` + at9 + `,"Region":"jeju"}`,
		`{"STATUS":"CREATED","OCCURRED_AT":` + at9 + `,"REGION":"jeju"}`,
		`{"payload":{"status":"CREATED","OccurredAt":` + at9 + `,"region":"jeju"}}`,
	} {
		var out input.Decoded
		d.ForSamples().Decode(record("D-1", []byte(value)), &out)
		require.Equal(t, want, eventOf(t, out), "in a file")
		require.Equal(t, want, eventOf(t, latest(t, "D-1", value, "__debezium.context.taskId", "0")), "from an outbox")
	}
}

// Whatever a record holds, each of its events can be replayed alone.
func FuzzChangeEventsAndLists(f *testing.F) {
	row := rowIn("CREATED")
	for _, seed := range []string{
		`{"op":"u","before":{"id":"P0"},"after":` + row + `,` + commit10 + `}`,
		`{"table":"t","type":"UPDATE","es":1773482400000,"data":[` + row + `,` + row + `],"old":[{"id":2},{}]}`,
		`{"operationType":"update","documentKey":{"id":1},"updateDescription":{"updatedFields":{"a.b":1,"state":"X"}}}`,
		`{"table":"T","op_type":"U","before":{ },"after":` + row + `}`,
		`{"data":` + row + `,"metadata":{"record-type":"data","operation":"delete"}}`,
		quoteJSON(`{"id":["A","B"],"state":"CREATED","at":` + at9 + `}`),
	} {
		f.Add(seed)
	}
	d, err := profile(f, "name: p\n"+ofColumns+", deleted: remove}").NewDecoder(input.FormatAuto)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, value string) {
		var out, alone input.Decoded
		d.AnyKey().DecodeAll(record("", []byte(value)), &out, func(e input.Element) {
			if d.AnyKey().ForSamples().Decode(record("", e.Value()), &alone); out.Outcome == input.IsEvent && !strings.Contains(value, `\`) {
				require.Equal(t, out, alone)
			}
		})
	})
}
