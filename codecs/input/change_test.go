package input_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// change returns a change event as MySQL's connector writes it.
func change(op, before, after string) string {
	return `{"before":` + before + `,"after":` + after + `,"source":{"version":"3.6.1.Final","connector":"mysql","ts_ms":1796073884000,"sequence":null},` +
		`"transaction":null,"op":"` + op + `","ts_ms":1796073884791}`
}

const (
	outboxColumns = `"id":"e-1","aggregatetype":"delivery","aggregateid":"D-1","type":"DeliveryAssigned"`
	deliveryRow   = `{"id":42,"delivery_id":"D-1","status":"ASSIGNED","order_id":"O-7","occurred_at":1773453702123456,"updated_at":1796073884000000,"payload":"{}"}`
)

func outboxRow(payload string) string { return `{` + outboxColumns + `,"payload":` + payload + `}` }

// cloudOfDebezium is what Debezium's CloudEvents converter makes of data.
func cloudOfDebezium(op, data string) string {
	return `{"id":"name:my-h;lsn:99275","source":"/debezium/postgresql/pg-h","specversion":"1.0","type":"io.debezium.connector.postgresql.DataChangeEvent",` +
		`"time":"2026-11-30T21:24:51.000Z","datacontenttype":"application/json","iodebeziumop":"` + op + `","iodebeziumsequence":null,"data":` + data + `}`
}

// Each shape of a change event that holds the event payload.
func TestChangeEventsOfAnOutbox(t *testing.T) {
	noID := `{"deliveryId":"D-1","orderId":"O-7","status":"ASSIGNED","occurredAt":"2026-03-14T02:01:42.123456Z"}`
	columns := `{` + outboxColumns + `,"occurred_at":1773453702123456,"orderId":"O-7","payload":`
	for name, value := range map[string]string{
		"escaped":                       change("c", "null", outboxRow(quoteJSON(payload))),
		"expanded":                      change("c", "null", outboxRow(payload)),
		"snapshot":                      change("r", "null", outboxRow(quoteJSON(payload))),
		"with schema":                   withSchema(change("c", "null", outboxRow(quoteJSON(payload)))),
		"escaped twice":                 change("c", "null", outboxRow(quoteJSON(quoteJSON(payload)))),
		"as a string":                   quoteJSON(change("c", "null", outboxRow(quoteJSON(payload)))),
		"event ID in the row":           change("c", "null", outboxRow(quoteJSON(noID))),
		"all but the status in the row": change("c", "null", columns+quoteJSON(bare)+`}`),
		"time in the column timestamp":  change("c", "null", `{`+outboxColumns+`,"orderId":"O-7","timestamp":1773453702123456,"payload":`+quoteJSON(bare)+`}`),
		"timestamp with zone":           change("c", "null", `{`+outboxColumns+`,"orderId":"O-7","timestamp":"2026-03-14T02:01:42.123456Z","payload":`+quoteJSON(bare)+`}`),
		"occurred_at before timestamp":  change("c", "null", `{`+outboxColumns+`,"orderId":"O-7","occurred_at":1773453702123456,"timestamp":1,"payload":`+quoteJSON(bare)+`}`),
		"a status of the row":           change("c", "null", `{"delivery_id":"D-1","status":"SENT","occurred_at":1,`+outboxColumns+`,"payload":`+quoteJSON(payload)+`}`),
		"other spelling":                change("c", "null", `{"id":"e-1","aggregate_id":"D-1","payload":`+quoteJSON(payload)+`}`),
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(value))
		require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out, name)
	}
}

func TestAnOutboxRowInACloudEventHasItsLogPositionAsSequence(t *testing.T) {
	data := `{"before":null,"after":` + outboxRow(quoteJSON(payload)) + `}`
	want := outboxEvent(func(e *model.Event) { e.Sequence, e.Sequenced = 99275, true })
	for _, data := range []string{data, withSchema(data)} {
		require.Equal(t, input.Decoded{Event: want}, decode(t, input.FormatAuto, "D-1", []byte(cloudOfDebezium("c", data))), data)
	}

	snapshot := decode(t, input.FormatAuto, "D-1", []byte(cloudOfDebezium("r", withSchema(data)))).Event
	require.Less(t, snapshot.Sequence, want.Sequence, "a snapshot reads what was inserted earlier")
	require.Equal(t, outboxEvent(func(e *model.Event) { e.Sequence, e.Sequenced = snapshot.Sequence, true }), snapshot)
}

// datedByUpdatedAt changes an event to that of a row which has only updated_at, and was committed much later. The
// event time moves a minute towards the commit time. The record has no log position, so the row's time is the sequence.
func datedByUpdatedAt(e *model.Event) {
	e.OccurredAt, e.Sequence, e.Sequenced = payloadTime+int64(time.Minute), payloadTime, true
}

func TestIntegerColumnsOfAnOutboxAreIDs(t *testing.T) {
	row := `{"id":9007199254740993,"aggregateid":9223372036854775808,"payload":` + quoteJSON(`{"status":"ASSIGNED","occurredAt":1773453702}`) + `}`
	out := decode(t, input.FormatChange, "9223372036854775808", []byte(change("c", "null", row)))
	require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
	require.Equal(t, "9007199254740993", out.Event.EventID)
	require.Equal(t, "9223372036854775808", out.Event.DeliveryID)
}

func TestIntegerColumnsOfADeliveryAreItsDimensions(t *testing.T) {
	row := `{"delivery_id":"D-1","event_id":5,"order_id":77,"store_id":9223372036854775808,"status":"ASSIGNED","updated_at":1773453702123456}`
	want := outboxEvent(func(e *model.Event) {
		datedByUpdatedAt(e)
		e.EventID = "5"
		e.Dimensions[model.OrderID], e.Dimensions[model.StoreID] = "77", "9223372036854775808"
	})
	require.Equal(t, input.Decoded{Event: want}, decode(t, input.FormatAuto, "D-1", []byte(change("u", "null", row))))
	native := decode(t, input.FormatAuto, "D-1", []byte(row[:len(row)-1]+`,"occurred_at":1773453702}`))
	require.Equal(t, want.Dimensions, native.Event.Dimensions, "a native event")
}

func TestChangeEventsOfATableOfDeliveries(t *testing.T) {
	want := outboxEvent(func(e *model.Event) { e.EventID = "" })
	for name, value := range map[string]string{
		"created":            change("c", "null", deliveryRow),
		"snapshot":           change("r", "null", deliveryRow),
		"updated":            change("u", `{"delivery_id":"D-1","status":"CREATED"}`, deliveryRow),
		"updated, no before": change("u", "null", deliveryRow),
		"with schema":        withSchema(change("u", "null", deliveryRow)),
		"from MongoDB":       change("u", "null", quoteJSON(" "+deliveryRow)),
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(value))
		require.Equal(t, name == "created" || name == "snapshot", out.Event.InsertedIn != 0, name)
		out.Event.InsertedIn = 0
		require.Equal(t, input.Decoded{Event: want}, out, name)
	}

	want = outboxEvent(func(e *model.Event) { e.EventID, e.Sequence, e.Sequenced = "", 99275, true })
	inCloudEvent := cloudOfDebezium("u", `{"before":null,"after":`+deliveryRow+`}`)
	require.Equal(t, input.Decoded{Event: want}, decode(t, input.FormatAuto, "D-1", []byte(inCloudEvent)))
}

func TestARowWithoutOccurredAtIsDatedByUpdatedAtOrItsCommit(t *testing.T) {
	want := outboxEvent(func(e *model.Event) {
		datedByUpdatedAt(e)
		e.EventID = ""
	})
	for _, times := range []string{`"updated_at":1773453702123456`, `"occurred_at":null,"updatedAt":"2026-03-14T02:01:42.123456Z"`} {
		value := change("u", "null", `{"deliveryId":"D-1","status":"ASSIGNED","orderId":"O-7",`+times+`}`)
		require.Equal(t, input.Decoded{Event: want}, decode(t, input.FormatAuto, "D-1", []byte(value)), times)
	}

	const undated = `{"delivery_id":"D-1","status":"CREATED"}`
	require.Equal(t, time.UnixMilli(1796073884000).UnixNano(), accepted(t, "D-1", change("u", "null", undated)).OccurredAt)
	inCloudEvent := cloudOfDebezium("u", `{"before":null,"after":`+undated+`}`)
	require.Equal(t, time.Date(2026, 11, 30, 21, 24, 51, 0, time.UTC).UnixNano(), accepted(t, "D-1", inCloudEvent).OccurredAt)
}

func TestADeliveryIDOfARowMayBeAnInteger(t *testing.T) {
	require.Equal(t, "1", accepted(t, "1", change("u", "null", `{"delivery_id":1,"status":"CREATED","occurred_at":1773453702}`)).DeliveryID)
}

func TestSchemaChangesAndHeartbeatsAreIgnored(t *testing.T) {
	for _, value := range []string{
		`{"source":{"connector":"mysql"},"ts_ms":1,"databaseName":"orders","ddl":"CREATE TABLE t (a INT)","tableChanges":[]}`,
		`{"ts_ms":1796073884791}`,
	} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, input.FormatAuto, "D-1", []byte(value)), value)
	}
}

// A settlement updates the rows of deliveries that closed weeks ago, which must not close them
// again.
func TestAnUpdateOfAClosedRowIsIgnored(t *testing.T) {
	row := func(status string, updated int) string {
		return fmt.Sprintf(`{"delivery_id":"D-1","status":%q,"updated_at":%d}`, status, updated)
	}
	for _, c := range []struct {
		name, before, after string
		want                input.Outcome
	}{
		{"touched after its end", row("DELIVERED", 1773453702), row("DELIVERED", 1796032800), input.IsIgnored},
		{"as text", quoteJSON(row("DELIVERED", 1773453702)), quoteJSON(row("DELIVERED", 1796032800)), input.IsIgnored},
		{"it ends", row("ASSIGNED", 1773453702), row("DELIVERED", 1796032800), input.IsEvent},
		{"it ends otherwise", row("DELIVERED", 1773453702), row("CANCELLED", 1796032800), input.IsEvent},
		{"touched while it is live", row("ASSIGNED", 1773453702), row("ASSIGNED", 1796032800), input.IsEvent},
		{"re-opened", row("DELIVERED", 1773453702), row("ASSIGNED", 1796032800), input.IsEvent},
		{"the key columns only", `{"delivery_id":"D-1"}`, row("DELIVERED", 1796032800), input.IsEvent},
		{"nothing of before", "null", row("DELIVERED", 1796032800), input.IsEvent},
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(change("u", c.before, c.after)))
		require.Equal(t, c.want, out.Outcome, "%s: %s", c.name, out.Detail)
	}
	created := change("c", row("DELIVERED", 1773453702), row("DELIVERED", 1796032800))
	require.Equal(t, input.IsEvent, decode(t, input.FormatAuto, "D-1", []byte(created)).Outcome, "no update")

	mapped := profile(t, `
name: mapped
lifecycle: [{name: NEW}, {name: DONE, terminal: true}]
aliases: {7: DONE, 8: DONE}
event: {delivery_id: no, status: state, occurred_at: changed}
`)
	out := decodeAs(t, mapped, input.FormatChange, "D-1", change("u", `{"no":"D-1","state":7}`, `{"no":"D-1","state":8,"changed":1796032800}`))
	require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, out)
}

func TestAProfileReadsTheDatesOfMongoDB(t *testing.T) {
	p := profile(t, `
name: mongo
event: {delivery_id: _id.\$oid, status: status, occurred_at: updated_at.\$date, order_id: order_id.\$numberLong}
`)
	row := `{"_id":{"$oid":"D-1"},"order_id":{"$numberLong":"7"},"status":"ASSIGNED","updated_at":{"$date":1773453702123}}`
	want := outboxEvent(func(e *model.Event) {
		e.EventID, e.OccurredAt, e.Dimensions[model.OrderID] = "", 1773453702123_000_000, "7"
	})
	require.Equal(t, input.Decoded{Event: want}, decodeAs(t, p, input.FormatChange, "D-1", change("c", "null", quoteJSON(row))))
}

func TestIgnoredChangeEvents(t *testing.T) {
	row := outboxRow(quoteJSON(payload))
	// The row that PostgreSQL deleted: its key, and empty values for the rest.
	deleted := `{"id":"e-1","aggregatetype":"","aggregateid":"","type":"","payload":"","occurred_at":0}`
	for name, value := range map[string]string{
		"updated outbox row":             change("u", row, row),
		"updated outbox row, no before":  change("u", "null", row),
		"deleted outbox row":             change("d", row, "null"),
		"deleted outbox row, PostgreSQL": change("d", deleted, "null"),
		"deleted delivery":               change("d", deliveryRow, "null"),
		"deleted delivery, schema":       withSchema(change("d", deliveryRow, "null")),
		"truncated outbox":               `{"source":{"connector":"postgresql","table":"outbox"},"op":"t","ts_ms":1796073884791}`,
		"message":                        `{"op":"m","ts_ms":1796073884791,"source":{"connector":"postgresql"},"message":{"prefix":"p","content":"eA=="}}`,
		"no payload":                     change("c", "null", outboxRow("null")),
		"payload is the text null":       change("c", "null", outboxRow(`"null"`)),
		"deleted in a CloudEvent":        cloudOfDebezium("d", `{"before":`+row+`,"after":null}`),
		"updated in a CloudEvent":        cloudOfDebezium("u", `{"before":null,"after":`+row+`}`),
		"schema around nothing":          withSchema("null"),
	} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, input.FormatAuto, `{"id":"e-1"}`, []byte(value)), name)
	}
	require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, input.FormatChange, `{"id":"e-1"}`, nil), "tombstone")
}

func TestRejectedChangeEvents(t *testing.T) {
	for name, c := range map[string]struct {
		value string
		want  model.Reason
	}{
		"unknown op":          {change("x", "null", deliveryRow), model.Unreadable},
		"no row":              {change("c", "null", "null"), model.Unreadable},
		"row is no object":    {change("u", "{}", `["D-1"]`), model.Unreadable},
		"row is cut off":      {change("u", "null", quoteJSON(deliveryRow[:40])), model.Unreadable},
		"payload cut off":     {change("c", "null", outboxRow(quoteJSON(payload[:40]))), model.Unreadable},
		"payload is a number": {change("c", "null", outboxRow("7")), model.Unreadable},
		"payload of base64":   {change("c", "null", outboxRow(`"eyJzdGF0dXMiOiJBIn0="`)), model.Unreadable},
		"no event time":       {change("c", "null", outboxRow(quoteJSON(`{"deliveryId":"D-1","status":"CREATED"}`))), model.MissingField},
		"no delivery ID":      {change("u", "null", `{"id":1,"status":"CREATED","occurred_at":1773453702}`), model.MissingField},
		"empty row":           {change("c", "null", `{}`), model.MissingField},
		"a status of the row": {change("c", "null", `{"status":"SENT","occurred_at":1773453702,`+outboxColumns+`,"payload":{}}`), model.MissingField},
		"no status":           {change("c", "null", outboxRow(`"{}"`)), model.MissingField},
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(c.value))
		require.Equal(t, input.IsRejected, out.Outcome, name)
		require.Equal(t, c.want, out.Reason, "%s: %s", name, out.Detail)
	}
}

// The key of a change event is that of its row, so it never supplies a delivery ID.
func TestKeyOfAChangeEvent(t *testing.T) {
	row := []byte(change("c", "null", deliveryRow))
	for _, key := range []string{
		"D-1", `"D-1"`, `{"delivery_id":"D-1"}`, `{"id":"D-1"}`, `{"schema":{},"payload":"D-1"}`,
		`{"schema":{"type":"struct"},"payload":{"aggregateid":"D-1"}}`,
	} {
		require.Equal(t, input.IsEvent, decode(t, input.FormatAuto, key, row).Outcome, key)
	}
	for _, key := range []string{
		"", `{"id":"e-1"}`, `{"id":"D-1","region":"seoul"}`, `{"region":"seoul","id":"D-1"}`, `{}`, `{"id":{"id":"D-1"}}`, `{"id":["D-1"]}`, `{"id":"D-1"`, `["D-1"]`,
		`{"schema":{},"payload":{}}`, `{"id":null}`,
	} {
		require.Equal(t, model.KeyMismatch, decode(t, input.FormatAuto, key, row).Reason, key)
	}
	noID := []byte(change("c", "null", `{"status":"CREATED","occurred_at":1773453702}`))
	out := decode(t, input.FormatAuto, `{"id":"e-1"}`, noID, "__debezium.context.taskId", "0", "id", "e-1")
	require.Equal(t, model.MissingField, out.Reason, out.Detail)
	require.Equal(t, model.KeyMismatch, decode(t, input.FormatAuto, `{"id":"D-1"}`, minimal("", "")).Reason, "only for change events")
}

// An event may have members that are named as those of a wrapper.
func TestEventsThatLookLikeChangeEvents(t *testing.T) {
	for _, extra := range []string{
		`"op":"d","before":{},"after":null,"source":{}`, `"op":"u","after":{"payload":"{}"},"source":"app"`, `"op":7`,
		`"specversion":"1.0","id":"x","source":"/s","type":"t","data":{"status":"DELIVERED"}`,
	} {
		value := payload[:len(payload)-1] + "," + extra + "}"
		require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, decode(t, input.FormatAuto, "D-1", []byte(value)), extra)
	}
}

func TestForcedChangeEvents(t *testing.T) {
	for _, value := range []string{payload, nativeEvent, `{}`, `{"payload":` + payload + `}`, quoteJSON(payload), cloudOfDebezium("c", `{"before":null,"after":`+deliveryRow+`}`)} {
		out := decode(t, input.FormatChange, "D-1", []byte(value), "id", "e-1")
		require.Equal(t, model.Unreadable, out.Reason, value)
		require.Contains(t, out.Detail, "change event")
	}
	for _, format := range []string{input.FormatNative, input.FormatOutbox} {
		out := decode(t, format, "D-1", []byte(change("c", "null", deliveryRow)))
		require.Equal(t, model.MissingField, out.Reason, format)
	}
}
