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

// These tests have the messages that tools send with their default settings.

const (
	removing   = ofColumns + ", deleted: remove}"
	cancelling = ofColumns + ", deleted: CANCELLED"
	ordering   = "event: {delivery_id: id, status: state, occurred_at: [$commit, at]"
	epoch      = `"1970-01-01T00:00:00.000000Z"`
)

func deletedRow(row string) string {
	return `{"op":"d","before":` + row + `,"after":null,"source":{"connector":"postgresql","table":"parcels","ts_ms":1773482400000,"lsn":50}}`
}

func flattened(row, added string) string { return strings.TrimSuffix(row, "}") + "," + added + "}" }

// decodedBy returns what Decode makes of a record of a source.
func decodedBy(t *testing.T, mapping, key, value string) (out input.Decoded) {
	t.Helper()
	d, err := profile(t, "name: p\nextends: built-in\n"+mapping).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	d.AnyKey().Decode(record(key, []byte(value)), &out)
	return out
}

func TestOnlyTheKeyOfADeletedRowIsTrusted(t *testing.T) {
	const byID, bySerial, committed = `{"id":"P1"}`, `{"serial":4}`, "event: {delivery_id: id, status: state, occurred_at: $commit, region: area, deleted: CANCELLED}"
	const regional, lost = cancelling + ", region: area}", "delete_without_id"
	row := func(id, state, at string) string {
		return `{"serial":4,"id":` + id + `,"state":"` + state + `","area":"north","kind":"letter","at":` + at + `}`
	}
	invented, real := row(`"P1"`, "CREATED", epoch), row(`"P1"`, "CREATED", at9)
	for name, c := range map[string]struct{ profile, key, value, want string }{
		"defaults":                         {regional, byID, deletedRow(invented), "P1 key"},
		"a default that is terminal":       {regional, byID, deletedRow(row(`"P1"`, "DELIVERED", "0")), "P1 key"},
		"no time to judge by":              {committed, byID, deletedRow(row(`"P1"`, "DELIVERED", "null")), "P1 key"},
		"a time that is in the key":        {regional, `{"id":"P1","at":` + at9 + `}`, deletedRow(real), "P1 key"},
		"a plain key":                      {regional, "P1", deletedRow(invented), "P1 key"},
		"a key with a schema":              {regional, withSchema(byID), withSchema(deletedRow(invented)), "P1 key"},
		"the ID 0":                         {regional, `{"id":0}`, deletedRow(row("0", "CREATED", epoch)), "0 key"},
		"a replica identity by the ID":     {regional, `{"serial":0}`, deletedRow(strings.Replace(invented, ":4", ":0", 1)), "P1 key"},
		"flattened":                        {regional, byID, flattened(invented, `"__deleted":"true","__source_ts_ms":1773482400000`), "P1 key"},
		"flattened, dated by the envelope": {strings.Replace(regional, ": at,", ": __source_ts_ms,", 1), byID, flattened(invented, `"__deleted":"true","__source_ts_ms":1773482400000`), "P1 key"},
		"a flattened document":             {strings.Replace(regional, ": id,", ": _id,", 1), byID, `{"__deleted":true,"__op":"d"}`, "P1 key"},

		"a complete row":            {regional, byID, deletedRow(real), "P1 complete north"},
		"with the ID beside a key":  {regional, bySerial, deletedRow(real), "P1 complete north"},
		"proved by that ID":         {committed, bySerial, deletedRow(real), "P1 complete north"},
		"MySQL logs whole rows":     {committed, byID, strings.Replace(deletedRow(real), "postgresql", "mysql", 1), "P1 complete north"},
		"Maxwell invents no column": {committed, "", `{"table":"t","type":"delete","ts":1773482400,"data":` + real + `}`, "P1 complete north"},

		"an integer ID beside the key": {regional, bySerial, deletedRow(row("0", "CREATED", epoch)), lost},
		"an ID with a default":         {regional, bySerial, deletedRow(row(`"pending"`, "CREATED", epoch)), lost},
		"the same without a time":      {committed, bySerial, deletedRow(row(`"pending"`, "CREATED", epoch)), lost},
		"a UUID beside a plain key":    {regional, "4", deletedRow(row(`"00000000-0000-0000-0000-000000000000"`, "CREATED", "0")), lost},
		"half of a joined ID":          {strings.Replace(regional, ": id,", ": {join: [area, id]},", 1), byID, deletedRow(invented), lost},
		"joined zeros":                 {strings.Replace(regional, ": id,", ": {join: [shop, id]},", 1), bySerial, deletedRow(`{"serial":4,"shop":0,"id":0,"state":"CREATED","at":null}`), lost},
		"a time with a default":        {regional, bySerial, deletedRow(row("0", "CREATED", at9)), lost},
		"a time without a zone":        {ordering + ", deleted: CANCELLED}", bySerial, deletedRow(row(`"P1"`, "CREATED", `"2026-03-14 09:00:00"`)), "P1 complete"},
		"a minimal row image":          {regional, "", `{"table":"t","type":"delete","ts":1773482400,"data":{"serial":4}}`, lost},

		"only, on a column":         {cancelling + ", only: {kind: [parcel]}}", byID, deletedRow(invented), "P1 key"},
		"except, on a column":       {cancelling + ", except: {kind: [letter, null]}}", byID, deletedRow(invented), "P1 key"},
		"only, flattened":           {cancelling + ", only: {kind: [parcel]}}", byID, flattened(invented, `"__deleted":"true"`), "P1 key"},
		"only, from the envelope":   {"event: {delivery_id: after.id, status: after.state, occurred_at: after.at, deleted: remove, only: {$value.after.kind: [parcel]}}", byID, deletedRow(invented), "P1 key"},
		"only, on a complete row":   {cancelling + ", only: {kind: [parcel]}}", byID, deletedRow(real), "P1 key"},
		"the same with another key": {cancelling + ", only: {kind: [parcel]}}", bySerial, deletedRow(real), "ignored"},
		"only, on a column of key":  {cancelling + ", only: {kind: [parcel]}}", `{"id":"P1","kind":"letter"}`, deletedRow(invented), "ignored"},
		"only, on the table":        {cancelling + ", only: {source.table: [orders]}}", bySerial, deletedRow(invented), "ignored"},
		"only, on an added field":   {cancelling + ", only: {__table: [orders]}}", byID, flattened(invented, `"__deleted":"true","__table":"parcels"`), "ignored"},
		"without deleted":           {ofColumns + "}", byID, flattened(invented, `"__deleted":"true"`), "ignored"},
	} {
		t.Run(name, func(t *testing.T) {
			out, got := decodedBy(t, c.profile, c.key, c.value), "ignored"
			switch e := &out.Event; out.Outcome {
			case input.IsEvent:
				require.True(t, e.Correction.FromStream())
				got = strings.TrimSpace(fmt.Sprint(e.DeliveryID, " ", e.Correction.DeletedRow, " ", e.Dimensions[model.Region]))
			case input.IsRejected:
				got = string(out.Cause)
			case input.IsIgnored:
				require.Empty(t, out.Cause)
			}
			require.Equal(t, c.want, got, out.Detail)
		})
	}
}

func TestOnlyATruncationOfTheFollowedTableIsReported(t *testing.T) {
	for table, value := range map[string]string{
		"source.table":        `{"op":"t","before":null,"after":null,"source":{"table":"parcels","ts_ms":1773482400000}}`,
		"table":               `{"id":7,"table":"parcels","type":"TRUNCATE","isDdl":true,"data":null,"sql":"TRUNCATE parcels"}`,
		"$value.table":        `{"table":"parcels","op_type":"T","op_ts":"2026-03-14 10:00:00.000000"}`,
		"metadata.table-name": `{"control":{},"metadata":{"record-type":"control","operation":"truncate-table","table-name":"parcels"}}`,
		"ns.coll":             `{"_id":{"_data":"82"},"operationType":"drop","clusterTime":{"$timestamp":{"t":1773482400,"i":1}},"ns":{"coll":"parcels"}}`,
	} {
		for mapping, want := range map[string]model.Cause{
			removing: model.CauseTruncated,
			cancelling + ", only: {kind: [parcel], " + table + ": [parcels]}}": model.CauseTruncated,
			cancelling + ", only: {" + table + ": [orders]}}":                  "",
			cancelling + ", except: {" + table + ": [parcels]}}":               "",
			ofColumns + "}": "", // as for an outbox
		} {
			require.Equal(t, input.Decoded{Outcome: input.IsIgnored, Cause: want}, decodedBy(t, mapping, "", value), "%s with %s", value, mapping)
		}
	}
}

func TestWhatIsNoChangeOfADeliveryIsIgnored(t *testing.T) {
	for name, value := range map[string]string{
		"a heartbeat":              `{"ts_ms":1773482400000}`,
		"a transaction marker":     `{"status":"END","id":"7:50","event_count":1,"data_collections":[{"data_collection":"t"}],"ts_ms":1773482400000}`,
		"its beginning":            `{"status":"BEGIN","id":"7:50","event_count":null,"data_collections":null}`,
		"a schema change":          `{"source":{"connector":"mysql"},"databaseName":"shop","ddl":"DROP TABLE t","tableChanges":[]}`,
		"a statement of Canal":     `{"id":7,"table":"","type":"QUERY","isDdl":false,"data":null,"sql":"BEGIN"}`,
		"one that is an update":    `{"id":7,"table":"t","type":"UPDATE","isDdl":false,"data":null,"sql":"UPDATE t SET a = 1"}`,
		"a statement of Maxwell":   `{"type":"database-create","database":"shop","sql":"CREATE DATABASE shop"}`,
		"an index of MongoDB":      `{"_id":{"_data":"82"},"operationType":"createIndexes","clusterTime":{"$timestamp":{"t":1773482400,"i":1}}}`,
		"a minimal row image":      `{"table":"t","type":"update","ts":1773482400,"data":{"id":"P1","note":"x"}}`,
		"changed columns of DMS":   `{"data":{"id":"P1","note":"x"},"metadata":{"record-type":"data","operation":"update"}}`,
		"a document that is gone":  `{"op":"u","after":null,"updateDescription":{"updatedFields":"{\"note\":1}"},"source":{"connector":"mongodb"}}`,
		"flattened changed fields": `{"id":"P1","note":"x","__op":"u","__deleted":false}`,
	} {
		for _, mapping := range []string{removing, "event: {delivery_id: id, status: status, occurred_at: [ts_ms, $record]}"} {
			for _, value := range []string{value, withSchema(value)} {
				require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decodedBy(t, mapping, "", value), "%s with %s", name, mapping)
			}
		}
	}
	requireRead(t, map[string]reading{
		"an event with such members": {ofColumns + "}", "", flattened(rowIn("CREATED"), `"sql":"x","database":"y"`), nil, "P1 CREATED 09:00:00"},
		"an event that is its time":  {"event: {delivery_id: $key, status: $header.state, occurred_at: ts_ms}", "P1", `{"ts_ms":1773482400000}`, []string{"state", "CREATED"}, "P1 CREATED 10:00:00"},
		"an event without a status":  {ofColumns + "}", "", `{"id":"P1","ts_ms":1773482400000}`, nil, "missing_field: status is missing"},
		"an update of the promise":   {ofColumns + ", promised_by: due}", "", `{"table":"t","type":"update","data":{"id":"P1","due":` + at9 + `}}`, nil, "missing_field: status is missing in an update of promised_by"},
	})
}

func TestChangedColumnsCountWhereverTheyAre(t *testing.T) {
	const delivered, gone = "P1 DELIVERED 10:00:00", `{"op":"u","after":null,"updateDescription":{"updatedFields":"{\"state\":\"DELIVERED\"}"},"source":{"connector":"mongodb","ts_ms":1773482400000}}`
	requireRead(t, map[string]reading{
		"Debezium's description": {"event: {delivery_id: _id, status: state, occurred_at: $commit}", `{"id":"\"P1\""}`, gone, nil, delivered},
		"from the envelope":      {"event: {delivery_id: after._id, status: after.state, occurred_at: $commit}", `{"id":"\"P1\""}`, gone, nil, delivered},
		"Maxwell":                {ordering + "}", "", `{"table":"t","type":"update","ts":1773482400,"data":{"id":"P1","state":"DELIVERED"},"old":{}}`, nil, delivered},
		"Canal":                  {ordering + "}", "", `{"id":7,"table":"t","type":"UPDATE","es":1773482400000,"data":[{"state":"DELIVERED"}],"old":[{"id":"P1","state":null}]}`, nil, delivered},
		"the key as the old row": {ordering + "}", "", `{"table":"t","type":"update","ts":1773482400,"data":{"state":"DELIVERED"},"old":{"id":"P1"}}`, nil, delivered},
		"Canal without the key":  {ordering + "}", "", `{"id":7,"table":"t","type":"UPDATE","es":1773482400000,"data":[{"state":"DELIVERED"}]}`, nil, "missing_field: delivery_id is missing"},
	})
}

func TestALookedUpDocumentDatesNoOlderChange(t *testing.T) {
	const later = `{"id":"P1","state":"DELIVERED","to":{"area":"north","door":2},"at":"2026-03-14T11:00:00Z"}`
	const nested = "event: {delivery_id: id, status: state, occurred_at: [$commit, at], region: to.area}"
	update := func(fields, document, more string) string {
		return `{"operationType":"update","wallTime":{"$date":1773482400000},"fullDocument":` + document + `,"updateDescription":{"updatedFields":` + fields + `}` + more + `}`
	}
	pickup, live := `{"state":"PICKED_UP","to.door":1,"at":"2026-03-14T10:00:00Z"}`, strings.Replace(later, "DELIVERED", "DELIVERING", 1)
	requireRead(t, map[string]reading{
		"a pickup":          {nested, "", update(pickup, later, ""), nil, "P1 PICKED_UP 10:00:00 north"},
		"from the envelope": {"event: {delivery_id: fullDocument.id, status: fullDocument.state, occurred_at: fullDocument.at}", "", update(pickup, later, ""), nil, "P1 PICKED_UP 10:00:00"},
		"by Debezium": {
			nested, "", `{"op":"u","after":` + quoteJSON(later) + `,"updateDescription":{"updatedFields":` + quoteJSON(pickup) + `},` + commit10 + `}`, nil, "P1 PICKED_UP 10:00:00 north",
		},
		"a note before a live status": {nested, "", update(`{"to.door":1}`, live, ""), nil, "ignored"},
		"a note with a pre-image":     {nested, "", update(`{"at":"2026-03-14T11:00:00Z"}`, strings.ReplaceAll(later, "north", "south"), `,"fullDocumentBeforeChange":`+live), nil, "P1 DELIVERING 10:00:00 north"},
		"another spelling of a date":  {nested, "", update(`{"seen":{"$date":"2026-03-14T10:00:00Z"}}`, flattened(live, `"seen":{"$date":1773482400000}`), ""), nil, "P1 DELIVERING 10:00:00 north"},
		"a closing before a rating":   {nested, "", update(`{"state":"DELIVERED"}`, later, ""), nil, "P1 DELIVERED 10:00:00 north"},
		"the latest change":           {nested, "", update(`{"to.area":"north"}`, strings.Replace(live, "T11", "T10", 1), ""), nil, "P1 DELIVERING 10:00:00 north"},
		"flattened":                   {nested, "", flattened(later, `"_id":1,"__op":"u","__source_ts_ms":1773482400000`), nil, "P1 DELIVERED 11:00:00 north"},
	})
}

func TestAConnectorsClockDatesOnlyWhatHasNoTime(t *testing.T) {
	const own, clock = "P1 DELIVERED 09:00:00", "P1 DELIVERED 10:00:00"
	dms := func(op, row, more string) string {
		return `{"data":` + row + `,"metadata":{"record-type":"data","operation":"` + op + `","timestamp":"2026-03-14T10:00:00Z"` + more + `}}`
	}
	done := rowIn("DELIVERED")
	requireRead(t, map[string]reading{
		"DMS":                      {ordering + "}", "", dms("update", done, ""), nil, own},
		"DMS with the commit time": {ordering + "}", "", dms("update", done, `,"commit-timestamp":"2026-03-14T09:30:00Z"`), nil, "P1 DELIVERED 09:30:00"},
		"flattened":                {removing, "", flattened(done, `"__op":"u","__ts_ms":1773482400000`), nil, own},
		"Debezium":                 {removing, "", `{"op":"u","after":` + done + `,"source":{},"ts_ms":1773482400000}`, nil, own},
		"no column":                {ordering + "}", "", dms("update", `{"id":"P1","state":"DELIVERED"}`, ""), nil, clock},
		"a column that is ahead":   {ordering + "}", "", dms("update", strings.Replace(done, "T09", "T18", 1), ""), nil, clock},
		"a delete":                 {cancelling + "}", "", dms("delete", `{"id":"P1"}`, ""), nil, "P1 CANCELLED 10:00:00"},
	})
	first := eventOf(t, decodedBy(t, removing, "", flattened(rowIn("PICKED_UP"), `"__op":"u","__ts_ms":1773482400000`)))
	second := eventOf(t, decodedBy(t, removing, "", flattened(rowIn("ASSIGNED"), `"__op":"u","__ts_ms":1773482400001`)))
	require.Less(t, first.Sequence, second.Sequence, "the clock orders")
}

func TestNumericColumnsAreLocalTimesInAnyLayout(t *testing.T) {
	const seoul, added = ", zone: Asia/Seoul}", `"__op":"u","__source_ts_ms":1773478800000`
	const row, native = `{"id":"P1","state":"CREATED","at":1773511200000000,"due":1773514800000}`, `{"delivery_id":"P1","status":"CREATED","occurred_at":1773511200000,"due":1773514800000}`
	for name, c := range map[string]struct{ profile, value, want string }{
		"flattened":          {ofColumns + ", promised_by: due" + seoul, flattened(row, added), "09:00 10:00"},
		"native names":       {"event: {zone: Asia/Seoul}", flattened(strings.Replace(native, "due", "promised_by", 1), added), "09:00 10:00"},
		"and a path":         {"event: {promised_by: due" + seoul, flattened(native, added), "09:00 10:00"},
		"an added time":      {"event: {delivery_id: id, status: state, occurred_at: __source_ts_ms, promised_by: due" + seoul, flattened(row, added), "09:00 10:00"},
		"from the envelope":  {"event: {delivery_id: after.id, status: after.state, occurred_at: after.at, promised_by: after.due" + seoul, `{"op":"u","after":` + row + `}`, "09:00 10:00"},
		"a time of envelope": {"event: {delivery_id: after.id, status: after.state, occurred_at: source.ts_ms, promised_by: after.due" + seoul, `{"op":"u","after":` + row + `,` + commit10 + `}`, "10:00 10:00"},
		"unix_times: utc":    {ofColumns + ", promised_by: due, unix_times: utc" + seoul, flattened(row, added), "18:00 19:00"},
		"a document":         {ofColumns + ", promised_by: due" + seoul, flattened(row, `"_id":1,`+added), "18:00 19:00"},
		"an ordinary event":  {ofColumns + ", promised_by: due" + seoul, row, "18:00 19:00"},
	} {
		e := eventOf(t, decodedBy(t, c.profile, "", c.value))
		require.Equal(t, c.want, time.Unix(0, e.OccurredAt).UTC().Format("15:04 ")+time.Unix(0, e.PromisedBy).UTC().Format("15:04"), name)
	}
}

func TestTheCheckOfASampleNotesATruncation(t *testing.T) {
	d, err := profile(t, "name: p\n"+removing).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	d, usage := d.Observed()
	d.Decode(record("", []byte(`{"op":"t",`+commit10+`}`)), &input.Decoded{})
	require.Contains(t, strings.Join(usage.Notes(), "\n"), "a table was truncated")
}

func TestADeleteThatCannotBeToldFromAMoveIsReported(t *testing.T) {
	const row, composite, timeless = `{"id":"P1","depot":"east","state":"CREATED","at":0}`, `{"id":"P1","depot":"east"}`, `"__deleted":"true"`
	for name, c := range map[string]struct {
		profile, key, value string
		want                model.Cause
	}{
		"no time":               {removing, composite, flattened(row, timeless), model.CauseDeleteWithoutTime},
		"the connector's clock": {removing, composite, flattened(row, timeless+`,"__ts_ms":1773482400000`), model.CauseDeleteWithoutTime},
		"a commit time":         {removing, composite, flattened(row, timeless+`,"__source_ts_ms":1773482400000`), ""},
		"a complete row":        {removing, composite, flattened(rowIn("CREATED"), timeless), ""},
		"only the ID":           {removing, `{"id":"P1"}`, flattened(row, timeless), ""},
		"only a joined ID":      {strings.Replace(removing, ": id,", ": {join: [depot, id]},", 1), composite, flattened(row, timeless), ""},
	} {
		out := decodedBy(t, c.profile, c.key, c.value)
		require.True(t, eventOf(t, out).Correction.FromStream(), name)
		require.Equal(t, c.want, out.Cause, name)
	}
}

func TestTheKeyOfAFlattenedDeleteIsNoDeliveryID(t *testing.T) {
	d, err := profile(t, "name: p\n"+removing).NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var out input.Decoded
	d.Decode(record(`{"serial":4}`, []byte(withSchema(`{"serial":4,"id":0,"state":"CREATED","at":0,"__deleted":"true"}`))), &out)
	require.Equal(t, model.CauseDeleteWithoutID, out.Cause)
}
