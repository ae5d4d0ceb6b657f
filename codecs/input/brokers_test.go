package input_test

import (
	"encoding/json"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// The default output of databases, connectors and producers must decode correctly.

// postgres is a change event as PostgreSQL's connector writes it without schemas.
func postgres(op, before, after string) string {
	return `{"before":` + before + `,"after":` + after + `,"source":{"version":"3.6.1.Final","connector":"postgresql","ts_ms":1796073884000,` +
		`"ts_us":1796073884000123,"lsn":99275,"xmin":null},"transaction":null,"op":"` + op + `","ts_ms":1796073884791}`
}

func TestUberReturnsAreCounted(t *testing.T) {
	text, err := os.ReadFile("testdata/profiles/uber-direct.json")
	require.NoError(t, err)
	way := strings.NewReplacer(`"event.delivery_status"`, `"event.delivery_return"`, `"del_3vXrkzbQThKk1bbEMQ5wLg"`, `"ret_3vXrkzbQThKk1bbEMQ5wLg"`).Replace(string(text))
	require.Contains(t, way, "event.delivery_return")
	uber, err := builtin(t, "uber-direct").NewDecoder(input.FormatAuto)
	require.NoError(t, err)

	var out input.Decoded
	uber.Decode(record("ret_3vXrkzbQThKk1bbEMQ5wLg", []byte(way)), &out)
	require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
	require.Equal(t, "ret_3vXrkzbQThKk1bbEMQ5wLg", out.Event.DeliveryID)
}

func TestUnavailableDebeziumValuesAreAbsent(t *testing.T) {
	const gone = `"__debezium_unavailable_value"`
	row := `{"delivery_id":"D-1","status":"ASSIGNED","occurred_at":1773453702123456,"order_id":"O-7","region":` + gone + `,"service":` + gone +
		`,"event_id":` + gone + `,"store_id":"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="}`
	for name, value := range map[string]string{
		"a change event":         postgres("u", "null", row),
		"with its schema":        withSchema(postgres("u", "null", row)),
		"the row alone":          row,
		"in a CloudEvent":        cloudOfDebezium("u", `{"before":null,"after":`+row+`}`),
		"a row beside something": `{"x":[],` + row[1:],
	} {
		e := accepted(t, "D-1", value)
		require.Equal(t, [model.NumDimensions]string{model.OrderID: "O-7"}, e.Dimensions, name)
		require.Empty(t, e.EventID, name)
	}
	for column, beside := range map[string]string{"status": `"delivery_id":"D-1"`, "sequence": `"delivery_id":"D-1","status":"ASSIGNED"`} {
		row := `{` + beside + `,"occurred_at":1773453702123456,"` + column + `":` + gone + `}`
		is, want := latest(t, "D-1", row), latest(t, "D-1", `{`+beside+`,"occurred_at":1773453702123456}`)
		require.Equal(t, want, is, column)
	}
	p := profile(t, `
name: second
event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, region: [region, area]}
`)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var out input.Decoded
	d.Decode(record("D-1", []byte(postgres("u", "null", row[:len(row)-1]+`,"area":"seoul"}`))), &out)
	require.Equal(t, "seoul", out.Event.Dimensions[model.Region], "the first that is there")
}

// decimals is the schema that the JSON converter writes for a table of numeric columns.
const decimals = `{"type":"struct","fields":[{"type":"struct","fields":[` +
	`{"type":"bytes","optional":false,"name":"org.apache.kafka.connect.data.Decimal","version":1,"parameters":{"scale":"0","connect.decimal.precision":"12"},"field":"delivery_id"},` +
	`{"type":"string","optional":false,"field":"status"},` +
	`{"type":"bytes","optional":true,"name":"org.apache.kafka.connect.data.Decimal","version":1,"parameters":{"scale":"2"},"field":"store_id"},` +
	`{"type":"struct","fields":[{"type":"int32","optional":false,"field":"scale"},{"type":"bytes","optional":false,"field":"value"}],"optional":true,` +
	`"name":"io.debezium.data.VariableScaleDecimal","version":1,"field":"order_id"},` +
	`{"type":"int64","optional":false,"field":"occurred_at"}],"optional":true,"name":"s.t.Value","field":"after"},` +
	`{"type":"string","optional":false,"field":"op"}],"optional":false,"name":"s.t.Envelope"}`

// By default (decimal.handling.mode=precise) numeric columns are bytes.
func TestNumericColumnsAreTheirDigits(t *testing.T) {
	rest := `"status":"ASSIGNED","occurred_at":1773453702123456`
	// 12345 is 0x3039; 4242.42 is 424242, 0x067932; 20261224000123 needs six bytes.
	value := `{"schema":` + decimals + `,"payload":` +
		postgres("c", "null", `{"delivery_id":"Em1vDyp7","store_id":"Bnky","order_id":{"scale":0,"value":"MDk="},`+rest+`}`) + `}`
	key := `{"schema":{"type":"struct","fields":[{"type":"bytes","optional":false,"name":"org.apache.kafka.connect.data.Decimal","version":1,` +
		`"parameters":{"scale":"0"},"field":"delivery_id"}],"optional":false},"payload":{"delivery_id":"Em1vDyp7"}}`
	e := accepted(t, key, value)
	require.Equal(t, "20261224000123", e.DeliveryID)
	require.Equal(t, "4242.42", e.Dimensions[model.StoreID])
	require.Equal(t, "12345", e.Dimensions[model.OrderID])

	t.Run("numbers without a fixed scale tell it without a schema", func(t *testing.T) {
		for sent, want := range map[string]string{
			`{"scale":0,"value":"MDk="}`: "12345", `{"scale":0,"value":"AA=="}`: "0", `{"scale":0,"value":"/w=="}`: "-1",
			`{"scale":-2,"value":"Aw=="}`: "300", `{"scale":3,"value":"Aw=="}`: "0.003", `{"scale":0,"value":"AP8="}`: "255",
		} {
			row := `{"delivery_id":"D-1","order_id":` + sent + `,` + rest + `}`
			require.Equal(t, want, accepted(t, "D-1", postgres("c", "null", row)).Dimensions[model.OrderID])
		}
	})
	t.Run("others are dropped without one, or rejected if they are the ID", func(t *testing.T) {
		for column, sent := range map[string]string{"order_id": "MDk=", "region": "Bw==", "event_id": "Em2FSGt7AQ=="} {
			out := latest(t, "D-1", postgres("c", "null", `{"delivery_id":"D-1",`+rest+`,"`+column+`":"`+sent+`"}`))
			require.Equal(t, map[string]string{column: "dropped"}, maps.Collect(out.Repairs.All()))
		}
		row := `{"delivery_id":"AeJA",` + rest + `}`
		require.Contains(t, rejected(t, model.WrongType, "D-1", postgres("c", "null", row)), "decimal.handling.mode=string")
	})
	t.Run("other columns tell what one cannot", func(t *testing.T) {
		row := `{"delivery_id":"Em1vDyp7","order_id":{"scale":0,"value":"MDk="},` + rest + `}`
		require.Contains(t, rejected(t, model.WrongType, "Em1vDyp7", postgres("c", "null", row)), "decimal.handling.mode=string")
		row = `{"delivery_id":"Em1vDyp7","order_id":"12345",` + rest + `}`
		accepted(t, "Em1vDyp7", postgres("c", "null", row))
	})
	t.Run("texts stay texts", func(t *testing.T) {
		for _, text := range []string{"ORD12345", "20261224", "1234", "AB12", "a7f3", "D-1=", "Z2lkOi8vc2hvcC9PcmRlci8xMjM0NTY3ODkwMTI="} {
			row := `{"delivery_id":"D-1","order_id":"` + text + `","region":"Jeju",` + rest + `}`
			require.Equal(t, text, accepted(t, "D-1", postgres("c", "null", row)).Dimensions[model.OrderID])
		}
		row := `{"delivery_id":"DLV12345","order_id":"ORD12345","store_id":"S001","price":{"scale":2,"value":"MDk="},` + rest + `}`
		accepted(t, "DLV12345", postgres("c", "null", row))
	})
	t.Run("numbers with a fraction of zeros", func(t *testing.T) { // decimal.handling.mode=double
		row := `{"delivery_id":42.0,"order_id":1.7960328E9,` + rest + `}`
		e := accepted(t, `{"delivery_id":42.0}`, postgres("c", "null", row))
		require.Equal(t, "42", e.DeliveryID)
		require.Equal(t, "1796032800", e.Dimensions[model.OrderID])
		e = accepted(t, "D-1", postgres("c", "null", `{"delivery_id":"D-1","order_id":2.0261224000123456E16,`+rest+`}`))
		require.Empty(t, e.Dimensions[model.OrderID], "its last digits are lost")
	})
}

// The file is what Debezium 3.6.1 wrote of a table in PostgreSQL 15, without and with schemas:
//
//	CREATE TABLE deliveries (delivery_id numeric(14) PRIMARY KEY, status text, updated_at timestamp(6),
//	                         region text, order_id numeric, store_id numeric(8,0));
//
// 20261224000123 was DELIVERED by an update that left its long region as it was. Then 7 was
// PICKED_UP, and its row deleted. The times are local to Seoul.
func TestNumericColumnsOfPostgreSQL(t *testing.T) {
	file, err := os.Open("testdata/changes/postgres-numeric.jsonl")
	require.NoError(t, err)
	defer func() { require.NoError(t, file.Close()) }()
	d, err := profile(t, "name: x\nevent: {zone: Asia/Seoul, deleted: CANCELLED}\n").NewDecoder(input.FormatChange)
	require.NoError(t, err)
	var events []model.Event
	for lines := json.NewDecoder(file); lines.More(); {
		var r struct {
			Schema     bool
			Key, Value string
		}
		require.NoError(t, lines.Decode(&r))
		var out input.Decoded
		d.Decode(record(r.Key, []byte(r.Value)), &out)
		switch {
		case r.Value == "": // a tombstone
		case r.Schema:
			require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
			out.Event.Hash = 0
			events = append(events, out.Event)
		default:
			require.Equal(t, model.WrongType, out.Reason)
			require.Contains(t, out.Detail, "decimal.handling.mode=string")
		}
	}
	require.Equal(t, []model.Event{
		{
			DeliveryID: "20261224000123", Status: 7, OccurredAt: 1798138991651485000, Sequence: 33201120, Sequenced: true,
			Dimensions: [model.NumDimensions]string{model.OrderID: "12345", model.StoreID: "42"},
		},
		{
			DeliveryID: "7", Status: 4, OccurredAt: 1798138992345978000, Sequence: 33201296, Sequenced: true,
			Dimensions: [model.NumDimensions]string{model.OrderID: "123456", model.StoreID: "7", model.Region: "seoul"},
		},
		{DeliveryID: "7", Status: 8, OccurredAt: 1798138992897694000, Sequence: 33201512, Sequenced: true, Correction: &model.Correction{
			Kind: model.CorrectionDelete, By: "Debezium", Reason: "the row was deleted", AsOf: time.Unix(0, 1798138992897694000).UTC(), DeletedRow: model.DeletedKey,
		}},
	}, events)
}

func TestColumnsInCapitals(t *testing.T) {
	want := accepted(t, "D-1", postgres("c", "null", `{"delivery_id":"D-1","status":"ASSIGNED","occurred_at":1773453702123456,"order_id":"O-7","region":"seoul"}`))
	for name, row := range map[string]string{
		"Oracle": `{"DELIVERY_ID":"D-1","STATUS":"ASSIGNED","OCCURRED_AT":1773453702123456,"ORDER_ID":"O-7","REGION":"seoul"}`,
		".NET":   `{"DeliveryId":"D-1","Status":"ASSIGNED","OccurredAt":1773453702123456,"OrderId":"O-7","Region":"seoul"}`,
		"mixed":  `{"DeliveryID":"D-1","STATUS":"ASSIGNED","Updated_At":1773453702123456,"orderID":"O-7","region":"seoul"}`,
	} {
		require.Equal(t, want, accepted(t, `{"DELIVERY_ID":"D-1"}`, postgres("r", "null", row)), name)
		if name != "mixed" { // updated_at is a column only
			alone := accepted(t, "D-1", row)
			require.Equal(t, want.Dimensions, alone.Dimensions, name)
			require.Equal(t, want.OccurredAt, alone.OccurredAt, name)
		}
	}
	oracle := `{"ID":"e-1","AGGREGATETYPE":"delivery","AGGREGATEID":"D-1","TYPE":"x","PAYLOAD":` + quoteJSON(`{"status":"ASSIGNED","occurredAt":1773453702}`) + `}`
	e := accepted(t, "D-1", postgres("c", "null", oracle))
	require.Equal(t, "D-1", e.DeliveryID)
	require.Equal(t, "e-1", e.EventID)
	require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, latest(t, "D-1", postgres("u", "null", oracle)), "rows of an outbox do not change")

	both := `{"Region":"busan","delivery_id":"D-1","Delivery_ID":"D-2","status":"ASSIGNED","occurred_at":1773453702,"region":"seoul"}`
	require.Equal(t, "seoul", accepted(t, "D-1", both).Dimensions[model.Region], "the name as it is documented counts first")
}

// extension.attributes.enable=false leaves out what happened to the row.
func TestCloudEventsWithoutExtensionAttributes(t *testing.T) {
	plain := func(data string) string {
		return `{"id":"name:pg;lsn:29274832;txId:565","source":"/debezium/postgresql/pg","specversion":"1.0",` +
			`"type":"io.debezium.connector.postgresql.DataChangeEvent","time":"2026-11-30T21:24:51.000Z","datacontenttype":"application/json","data":` + data + `}`
	}
	row := `{"delivery_id":"D-1","status":"DELIVERED","occurred_at":1773453702123456}`
	before := `{"delivery_id":"D-1","status":"ASSIGNED","occurred_at":1773453602123456}`
	for name, data := range map[string]string{
		"created": `{"before":null,"after":` + row + `}`,
		"updated": `{"before":` + before + `,"after":` + row + `}`,
		"schema":  withSchema(`{"before":null,"after":` + row + `}`),
		"MongoDB": `{"before":null,"after":` + quoteJSON(row) + `}`,
	} {
		e := accepted(t, "D-1", plain(data))
		require.Equal(t, int64(1773453702123456000), e.OccurredAt, name)
		require.Empty(t, e.EventID, name)
	}
	touched := `{"before":` + row + `,"after":` + strings.Replace(row, "17734537", "17734538", 1) + `}`
	require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, latest(t, "D-1", plain(touched)))
	require.Equal(t, model.CorrectionRemove, accepted(t, "D-1", plain(`{"before":`+before+`,"after":null}`)).Correction.Kind)
}

// Unix time has no leap seconds: one is the first second of the next month.
func TestLeapSeconds(t *testing.T) {
	for text, want := range map[string]string{
		"2016-12-31T23:59:60Z":      "2017-01-01T00:00:00Z",
		"2016-12-31T23:59:60.25Z":   "2017-01-01T00:00:00.25Z",
		"2017-01-01T08:59:60+09:00": "2017-01-01T00:00:00Z",
		"2015-06-30T18:59:60-05:00": "2015-07-01T00:00:00Z",
	} {
		at, err := time.Parse(time.RFC3339Nano, want)
		require.NoError(t, err)
		require.Equal(t, at.UnixNano(), accepted(t, "D-1", string(minimal("occurred_at", quoteJSON(text)))).OccurredAt, text)
	}
	for _, text := range []string{"2026-11-30T10:00:60Z", "2016-12-31T23:59:61Z", "2016-12-30T23:59:60Z", "2016-12-31T23:59:60+09:00"} {
		rejected(t, model.InvalidTime, "D-1", string(minimal("occurred_at", quoteJSON(text))))
	}
}

// All lone surrogates decode to U+FFFD, so distinct truncated IDs would merge into one delivery. In
// other fields they are harmless.
func TestAnIDWithALoneSurrogateIsRejected(t *testing.T) {
	for _, id := range []string{`"D-\ud83d"`, `"\udeb5-1"`, `"D-\uD83D\ud83d\udeb5"`, `"D-\\\ud83d"`, `"D-\ud83d\\udeb5"`} {
		value := `{"delivery_id":` + id + `,"status":"CREATED","occurred_at":1796032800}`
		require.Contains(t, rejected(t, model.InvalidID, "D-\ufffd", value), "lone surrogate")
	}
	require.Contains(t, rejected(t, model.InvalidID, `"D-\ud83d"`, quoteJSON(`{"status":"CREATED","occurred_at":1796032800}`), "id", "e-1"), "lone surrogate")
	whole := `{"delivery_id":"D-\ud83d\udeb5\\ud83d","status":"CREATED","occurred_at":1796032800,"region":"\ud83d"}`
	e := accepted(t, "D-🚵\\ud83d", whole)
	require.Equal(t, "\ufffd", e.Dimensions[model.Region])
}

// The serializers of schema registries put a frame before the JSON.
func TestFramesBeforeJSON(t *testing.T) {
	event := string(minimal("", ""))
	want := accepted(t, "D-1", event)
	for name, frame := range map[string]string{
		"Confluent": "\x00\x00\x00\x00\x07", "Apicurio": "\x00\x00\x00\x00\x00\x00\x00\x00\x07", "AWS Glue": "\x03\x00" + strings.Repeat("{", 16), "none": "", "BOM": "\ufeff",
	} {
		require.Equal(t, want, accepted(t, "D-1", frame+event), name)
	}
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	id, ok := d.DeliveryID([]byte("\x00\x00\x00\x00\x07" + event))
	require.True(t, ok)
	require.Equal(t, "D-1", id)

	// A framed key may hold the delivery ID. With another schema, it would be in another partition.
	outbox := quoteJSON(`{"status":"CREATED","occurred_at":1796032800}`)
	for _, key := range []string{"\x00\x00\x00\x00\x07\"D-1\"", `"D-1"`} {
		var out input.Decoded
		d.AnyKey().Decode(record(key, []byte(outbox), "id", "e-1"), &out)
		require.Equal(t, "D-1", out.Event.DeliveryID, "%q: %s", key, out.Detail)
	}
	require.Contains(t, rejected(t, model.KeyMismatch, "\x00\x00\x00\x00\x07\"D-1\"", event), "use the delivery ID as the record key")

	for value, want := range map[string]string{
		"\x00\x00\x00\x01\x00\x06D-1": "ID 256", "\x00": "not valid JSON", "\x00\x00\x00\x00\x07": "not valid JSON",
		"\x03\x05" + strings.Repeat("u", 16) + "x\x9c": "AWS Glue",
	} {
		require.Contains(t, rejected(t, model.Unreadable, "D-1", value), want, "%q", value)
	}
}

// A rejection names its fix.
func TestRejectionsNameTheFix(t *testing.T) {
	for value, want := range map[string]string{
		`{"id":"D-1","status":"CREATED","occurred_at":1796032800}`:                              "--profile",
		`{"delivery_id":"D-1","state":"CREATED","occurred_at":1796032800}`:                      "--profile",
		`{"delivery_id":"D-1","status":"CREATED","at":1796032800}`:                              "--profile",
		`{"delivery_id":"D-1","status":3,"occurred_at":1796032800}`:                             "aliases",
		`{"delivery_id":"D-2","status":"CREATED","occurred_at":1796032800}`:                     "parse.key=true",
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":"2026-12-24T19:15:00"}`:          "zone: Asia/Seoul",
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":[2026,12,24,19,15]}`:             "zone: Asia/Seoul",
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":"01/02/2026 19:15:00 +09:00"}`:   "1 February 2026 or 2 January 2026",
		`[{"delivery_id":"D-1","status":"CREATED"},{"delivery_id":"D-1","status":"DELIVERED"}]`: "--sources",
		"\x00\x00\x00\x00\x07\x06D-1\x02":                                                       "--schema-registry-url",
	} {
		out := latest(t, "D-1", value)
		require.Equal(t, input.IsRejected, out.Outcome, value)
		require.Contains(t, out.Detail, want)
	}
}
