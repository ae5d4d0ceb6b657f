package input_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

func TestARecordWithoutANewRowRemovesTheDeliveryOfItsKey(t *testing.T) {
	const rows = "event: {delivery_id: after.id, status: after.state, occurred_at: after.at, removed: {after: [null]}"
	const items = "event: {delivery_id: dynamodb.Keys.id.S, status: dynamodb.NewImage.state.S, occurred_at: dynamodb.at, removed: {eventName: [REMOVE]}}"
	for name, c := range map[string]struct{ profile, key, value, want string }{
		"an array":               {rows + "}", "[201]", `{"after":null}`, "201 removed"},
		"a column":               {rows + "}", `{"id":201}`, `{"after":null}`, "201 removed"},
		"a composite key":        {rows + "}", `{"id":201,"depot":4}`, `{"after":null}`, "201 removed"},
		"a plain key":            {rows + "}", "201", `{"before":{}}`, "201 removed"},
		"a filter on the row":    {rows + ", only: {$value.after.kind: [parcel]}}", "[201]", `{"after":null}`, "201 removed"},
		"a filter on the table":  {rows + ", only: {topic: [parcels]}}", "[201]", `{"after":null,"topic":"orders"}`, "ignored"},
		"a key without the ID":   {rows + "}", `["east",4]`, `{"after":null}`, "delete_without_id"},
		"a row":                  {rows + "}", "[201]", `{"after":` + rowIn("CREATED") + `}`, "P1 unmarked"},
		"a heartbeat":            {rows + ", except: {after: [null]}}", "", `{"resolved":"1.0"}`, "ignored"},
		"the name of the change": {items, "", `{"eventName":"REMOVE","dynamodb":{"Keys":{"id":{"S":"P1"}},"at":1773482400}}`, "P1 removed"},
		"a known envelope":       {ofColumns + ", removed: {op: [d]}}", `{"id":"P1"}`, deletedRow(rowIn("CREATED")), "P1 removed"},
	} {
		out := decodedBy(t, c.profile, c.key, c.value)
		got := string(out.Cause)
		switch e := &out.Event; {
		case out.Outcome == input.IsIgnored:
			got = "ignored"
		case e.Correction.FromStream():
			got = e.DeliveryID + " removed"
		case e.Unmarked:
			got = e.DeliveryID + " unmarked"
		}
		require.Equal(t, c.want, got, "%s: %s", name, out.Detail)
	}
}

func TestDeletedIgnoreIsNoPartOfTheMapping(t *testing.T) {
	for _, settings := range []string{"", "zone: UTC, "} {
		without := "name: p\nevent: {" + settings + "}"
		if settings == "" {
			without = "name: p\nextends: built-in"
		}
		plain, err := profile(t, without).NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		ignoring, err := profile(t, "name: p\nevent: {"+settings+"deleted: ignore}").NewDecoder(input.FormatAuto)
		require.NoError(t, err)
		require.True(t, ignoring.IgnoresDeletes())
		require.Equal(t, plain.Reading(), ignoring.Reading())
		require.JSONEq(t, string(plain.Definition()), string(ignoring.Definition()), "release 0.5.0 reads that")
	}
}

func TestAnUnknownOperationIsReadOrRejectedByItsName(t *testing.T) {
	canal := func(operation string) string {
		return `{"id":7,"table":"t","type":"` + operation + `","isDdl":false,"es":1773482400000,"data":[` + rowIn("DELIVERED") + `]}`
	}
	maxwell := `{"database":"shop","table":"t","type":"upsert","ts":1773482400,"data":` + rowIn("CREATED") + `}`
	requireRead(t, map[string]reading{
		"an initial load of Canal": {ordering + "}", "", canal("INIT"), nil, "P1 DELIVERED 09:00:00"},
		"Canal":                    {ordering + "}", "", canal("MERGE"), nil, `unreadable: the operation "MERGE" is not known in a change event of Canal`},
		"Maxwell":                  {ordering + "}", "", maxwell, nil, `unreadable: the operation "upsert" is not known`},
		"GoldenGate":               {ordering + "}", "", `{"table":"T","op_type":"K","pos":"1","after":` + rowIn("CREATED") + `}`, nil, `unreadable: the operation "K" is not known`},
		"ignored by except":        {ordering + ", except: {type: [upsert]}}", "", maxwell, nil, "ignored"},
		"ignored by only":          {ordering + ", only: {type: [insert]}}", "", maxwell, nil, "ignored"},
		"paths from the envelope":  {"event: {delivery_id: data.id, status: data.state, occurred_at: data.at}", "", maxwell, nil, "P1 CREATED 09:00:00"},
	})
}

func TestInventedColumnsOfAnUpdateCountNothing(t *testing.T) {
	const regional = ordering + ", region: area}"
	update := func(connector, before, after, city string) string {
		row := func(state string) string { return flattened(rowIn(state), `"area":"north","city":"`+city+`"`) }
		return strings.Replace(`{"op":"u","before":`+row(before)+`,"after":`+row(after)+`,`+commit10+`}`, `"lsn"`, `"connector":"`+connector+`","scn"`, 1)
	}
	requireRead(t, map[string]reading{
		"a default status":       {regional, "", update("oracle", "CREATED", "CREATED", ""), nil, "ignored"},
		"an empty one":           {regional, "", update("oracle", "", "", ""), nil, "ignored"},
		"a changed one":          {regional, "", update("oracle", "CREATED", "ASSIGNED", ""), nil, "P1 ASSIGNED 10:00:00"},
		"all columns are logged": {regional, "", update("oracle", "CREATED", "CREATED", "Lyon"), nil, "P1 CREATED 10:00:00 north"},
		"a real empty string":    {regional, "", update("postgresql", "CREATED", "CREATED", ""), nil, "P1 CREATED 10:00:00 north"},
	})
}

func TestAnUpdateThatOnlyClearsAMarkIsRejected(t *testing.T) {
	update := func(before, after string) string {
		return `{"table":"T","op_type":"U","before":` + before + `,"after":` + after + `}`
	}
	const flagged = ofColumns + ", removed: {gone: [1]}}"
	requireRead(t, map[string]reading{
		"cleared":   {flagged, "", update(`{"id":"P1","gone":1}`, `{"gone":0}`), nil, "missing_field: status is missing in an update of"},
		"unchanged": {flagged, "", update(`{"id":"P1","gone":0}`, `{"note":"x"}`), nil, "ignored"},
	})
}
