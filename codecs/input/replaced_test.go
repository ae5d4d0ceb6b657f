package input_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// documentChanges returns the forms of a change that leaves a document without the field under test. before has that
// field in the previous document, or is "unknown".
func documentChanges(op, before string) map[string]string {
	const fields = `"_id":"D-1","delivery_id":"D-1","status":"ASSIGNED","occurred_at":"2026-11-30T10:00:00Z"`
	previous, description, debeziumOp := "null", "null", map[string]string{"replace": "u", "update": "u", "insert": "c"}[op]
	if before != "unknown" {
		previous = "{" + fields + before + "}"
	}
	if op == "update" {
		description = `{"updatedFields":{"status":"ASSIGNED"}}`
	}
	forms := map[string]string{
		"change stream": fmt.Sprintf(`{"operationType":%q,"documentKey":{"_id":"D-1"},"fullDocument":{%s},"fullDocumentBeforeChange":%s,"updateDescription":%s}`,
			op, fields, previous, description),
		"Debezium": fmt.Sprintf(`{"op":%q,"source":{"connector":"mongodb"},"after":%q,"before":%q,"updateDescription":%s}`,
			debeziumOp, "{"+fields+"}", previous, description),
	}
	if before == "unknown" && op != "update" {
		forms["flattened"] = fmt.Sprintf(`{%s,"__op":%q}`, fields, debeziumOp)
	}
	return forms
}

func TestAFieldThatAReplacementLacksIsNull(t *testing.T) {
	for _, c := range []struct {
		op, before string
		null       bool
	}{
		{"replace", "unknown", true},
		{"replace", `,"rider":{"name":"Lee"},"deleted_at":7`, true},
		{"replace", `,"rider":{"phone":"1"}`, false},
		{"replace", ``, false},
		{"update", "unknown", false},
		{"insert", "unknown", false},
	} {
		for form, value := range documentChanges(c.op, c.before) {
			for _, event := range []string{"", "event: {delivery_id: _id, status: status, occurred_at: occurred_at}\n"} {
				d := attributeSource(t, event+"attributes: {courier: {path: rider.name, null_clears: true}, van: van}")
				require.Equal(t, map[bool]string{true: "courier cleared"}[c.null], describeAttributes(t, d, value), "%s of %s after %q, %s", c.op, form, c.before, event)
			}
			got := decodedBy(t, "event: {removed: {deleted_at: [$set]}}", "D-1", value)
			require.Equal(t, input.IsEvent, got.Outcome)
			require.Equal(t, c.null, got.Event.Unmarked, "%s of %s after %q", c.op, form, c.before)
		}
	}
}

// The document was deleted before the connector looked it up.
func TestAPartialUpdateClearsOnlyWhatItRemoves(t *testing.T) {
	const changed = `{"status":"DELIVERING","occurred_at":"2026-11-30T10:00:00Z"}`
	for removed, want := range map[string]string{`[]`: "", `["note"]`: "", `["rider"]`: "courier cleared"} {
		for row, value := range map[string]string{
			"fullDocument": fmt.Sprintf(`{"operationType":"update","documentKey":{"_id":"D-1"},"fullDocument":null,`+
				`"updateDescription":{"updatedFields":%s,"removedFields":%s}}`, changed, removed),
			"after": fmt.Sprintf(`{"op":"u","source":{"connector":"mongodb"},"before":null,"after":null,`+
				`"updateDescription":{"updatedFields":%q,"removedFields":%s}}`, changed, removed),
		} {
			for _, in := range []string{"", row + "."} {
				d := attributeSource(t, fmt.Sprintf("event: {delivery_id: $key, status: %[1]sstatus, occurred_at: %[1]soccurred_at}\n"+
					"attributes: {courier: {path: %[1]srider.name, null_clears: true}}", in))

				require.Equal(t, want, describeAttributes(t, d, value), "%s without %s, read at %q", row, removed, in)
			}
		}
	}
}

func TestAReplacementRestoresNothingInATableThatLacksTheRule(t *testing.T) {
	d, err := profile(t, "name: p\nevent: {removed: {deleted_at: [$set]}}").NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var got input.Decoded

	former := d.ForTable(d.Lifecycle(), false, input.Rules{ReplacedDocuments: true})
	former.Decode(record("D-1", []byte(documentChanges("replace", "unknown")["Debezium"])), &got)

	require.Equal(t, input.IsEvent, got.Outcome)
	require.False(t, got.Event.Unmarked)
}

func TestATruncationWarnsWithoutAProfile(t *testing.T) {
	for _, value := range []string{
		`{"op":"t","before":null,"after":null,"source":{"table":"parcels","ts_ms":1773482400000}}`,
		`{"op":"t","source":{"connector":"postgresql","table":"parcels"}}`,
		`{"id":7,"table":"parcels","type":"TRUNCATE","isDdl":true,"data":null,"sql":"TRUNCATE parcels"}`,
		`{"table":"parcels","op_type":"T","op_ts":"2026-03-14 10:00:00.000000"}`,
		`{"control":{},"metadata":{"record-type":"control","operation":"truncate-table","table-name":"parcels"}}`,
		`{"_id":{"_data":"82"},"operationType":"drop","clusterTime":{"$timestamp":{"t":1773482400,"i":1}},"ns":{"coll":"parcels"}}`,
	} {
		ignored := input.Decoded{Outcome: input.IsIgnored}
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored, Cause: model.CauseTruncated}, decodedBy(t, "", "", value), value)
		require.Equal(t, ignored, decodedBy(t, "", "", strings.ReplaceAll(value, "parcels", "outbox")), value)
		require.Equal(t, ignored, decodedBy(t, "event: {deleted: ignore}", "", value), value)
	}
}
