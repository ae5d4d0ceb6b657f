package schemas_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/schemas"
	"deliverystat/kafka"
)

// serving starts a registry with responses by path, or by path and subject as in "/path subject".
func serving(t *testing.T, responses map[string]any) *schemas.Registry {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := responses[strings.TrimSpace(r.URL.Path+" "+r.URL.Query().Get("subject"))]
		if response == nil {
			w.WriteHeader(http.StatusNotFound)
			response = map[string]int{"error_code": 40403}
			if strings.Contains(r.URL.Path, "guids") {
				response = map[string]int{"error_code": 0} // as Apicurio 2 does
			}
		}
		_ = json.NewEncoder(w).Encode(response) // the client would notice
	}))
	t.Cleanup(server.Close)
	return start(t, server.URL)
}

func protobuf(schema string) map[string]any {
	return map[string]any{"schema": schema, "schemaType": "PROTOBUF"}
}

// event reads a record as a source with this profile does, and describes the result.
func event(t *testing.T, r *schemas.Registry, profile string, record *kafka.Record) string {
	t.Helper()
	for wait := r.Missing(record); wait != nil; wait = r.Missing(record) {
		wait(t.Context())
		require.NoError(t, t.Context().Err())
	}
	var opened input.Record
	if reason, detail := r.OpenRecord(record, &opened); reason != "" {
		return string(reason) + ": " + detail
	}
	p, err := input.ParseProfile([]byte("name: p\nextends: built-in\n" + profile))
	require.NoError(t, err)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	var out input.Decoded
	d.AnyKey().Decode(&opened, &out)
	require.Equal(t, input.IsEvent, out.Outcome, "%s: %s", opened.Value, out.Detail)
	require.Zero(t, out.Repairs, string(opened.Value))
	return fmt.Sprintf("%s %s %d %v", out.Event.DeliveryID, p.Lifecycle().Name(out.Event.Status), out.Event.OccurredAt/1e9, out.Event.Dimensions[:3])
}

// The file has the bytes that real serializers wrote for two events: one with attributes, and one
// without. Confluent's wrote the message of testdata/parcel.proto.
func TestRecordsOfRealSerializers(t *testing.T) {
	file, err := os.ReadFile("testdata/serializers.jsonl")
	require.NoError(t, err)
	for line := range bytes.Lines(file) {
		var c struct {
			Serializer, GUID, Type, Schema string
			Records                        []struct {
				Headers map[string][]byte
				Value   []byte
			}
		}
		require.NoError(t, json.Unmarshal(line, &c))
		t.Run(c.Serializer, func(t *testing.T) {
			schema := map[string]any{"schema": c.Schema, "schemaType": c.Type}
			r := serving(t, map[string]any{"/schemas/ids/1": schema, "/schemas/guids/" + c.GUID: schema})
			want := []string{"D-1 CREATED 1773478800 [777 42 SEOUL]", "D-1 PICKED_UP 1773479400 [  ]"}
			for i, captured := range c.Records {
				record := &kafka.Record{Topic: "orders", Value: captured.Value}
				for name, value := range captured.Headers {
					record.Headers = append(record.Headers, &kafka.Header{Key: []byte(name), Value: value})
				}
				if strings.HasSuffix(c.Serializer, "defaults") {
					want[i] = "unknown_schema: the header apicurio.value.globalId has an ID that the Confluent API cannot resolve: set apicurio.registry.use-id=contentId on the producer"
				}
				require.Equal(t, want[i], event(t, r, "", record))
			}
		})
	}
}

func TestAMessageBehindAMapField(t *testing.T) {
	schema, err := os.ReadFile("testdata/parcel.proto")
	require.NoError(t, err)
	r := serving(t, map[string]any{"/schemas/ids/1": protobuf(string(schema))})
	const sent = "\x0a\x03D-1\x10\x01\x1a\x06\x08\xe8\xcb\xd4\xcd\x06"
	for client, indexes := range map[string]string{"Java": "\x04\x02\x00", "Python": "\x04\x02\x02"} {
		require.Equal(t, "D-1 PICKED_UP 1773479400 [  ]", event(t, r, "", &kafka.Record{Value: frame(1, []byte(indexes+sent))}), client)
	}
}

// A zero that was not sent is no attribute, but it is a status. One that was sent is both.
func TestZeros(t *testing.T) {
	r := serving(t, map[string]any{"/schemas/ids/1": protobuf(`syntax = "proto3"; import "confluent/meta.proto"; import "confluent/type/decimal.proto";
import "confluent/type/variant.proto"; import "google/type/postal_address.proto"; import "google/type/datetime.proto";
message E { int64 id = 1 [(confluent.field_meta) = {rules: [{name: "set", expr: "this > 0"}]}]; int32 code = 2; int64 at = 3; int64 order = 4;
  optional int32 store = 5; string region = 6; confluent.type.Decimal legacy_order = 7; }`)})
	const profile = "aliases: {0: CREATED}\nevent: {delivery_id: id, status: code, occurred_at: at, order_id: [order, legacy_order], store_id: store, region: region}"
	for sent, want := range map[string]string{
		"":                                 "7 CREATED 1773479400 [  ]",
		"\x28\x00\x32\x010":                "7 CREATED 1773479400 [ 0 0]",
		"\x3a\x06\x0a\x02\x30\x39\x10\x05": "7 CREATED 1773479400 [12345  ]",
		"\x3a\x08\x0a\x02\x30\x39\x10\x05\x18\x02": "7 CREATED 1773479400 [123.45  ]",
	} {
		require.Equal(t, want, event(t, r, profile, &kafka.Record{Value: frame(1, []byte("\x00\x08\x07\x18\xe8\xcb\xd4\xcd\x06"+sent))}))
	}
}

const avroEvent = `{"type":"record","name":"E","fields":[{"name":"%s","type":"string"},{"name":"%s","type":"string"},{"name":"occurred_at","type":"long"}]}`

// In two contexts, one ID names two schemas.
func TestContexts(t *testing.T) {
	r := serving(t, map[string]any{
		"/schemas/ids/1":              map[string]any{"schema": fmt.Sprintf(avroEvent, "delivery_id", "status")},
		"/schemas/ids/1 linked-value": map[string]any{"schema": fmt.Sprintf(avroEvent, "status", "delivery_id")},
	})
	value := frame(1, []byte("\x0cFAILED\x0eCREATED\xd0\x97\xa9\x9b\x0d"))
	for range 2 {
		require.Equal(t, "CREATED FAILED 1773479400 [  ]", event(t, r, "", &kafka.Record{Topic: "linked", Value: value}))
		require.Equal(t, "FAILED CREATED 1773479400 [  ]", event(t, r, "", &kafka.Record{Topic: "orders", Value: value}))
	}
}

func TestSchemaIDsInHeaders(t *testing.T) {
	r := serving(t, map[string]any{"/schemas/types": []string{"AVRO"}, "/schemas/ids/1": map[string]any{"schema": fmt.Sprintf(avroEvent, "delivery_id", "status")}})
	payload, want := []byte("\x06D-1\x0eCREATED\xd0\x97\xa9\x9b\x0d"), "D-1 CREATED 1773479400 [  ]"
	with := func(header, value []byte) string {
		return event(t, r, "", &kafka.Record{Topic: "orders", Value: value, Headers: []*kafka.Header{{Key: []byte("__value_schema_id"), Value: header}}})
	}
	require.Equal(t, want, with(frame(1, nil), payload))
	require.Equal(t, want, with(frame(9, nil), frame(1, payload)), "a header that was copied from another record")
	require.Equal(t, want, with(frame(9, nil), []byte(`{"delivery_id":"D-1","status":"CREATED","occurred_at":1773479400}`)))
	const plain = `{"delivery_id":"D-1","status":"CREATED","occurred_at":1773479400}`
	require.Equal(t, want, with(frame(9, nil), []byte("["+plain+"]")))
	require.Equal(t, want, with(frame(9, nil), []byte("\n "+plain)))
	require.Nil(t, r.Missing(&kafka.Record{Topic: "orders", Value: frame(1, payload), Headers: []*kafka.Header{{Key: []byte("__value_schema_id"), Value: frame(10, nil)}}}),
		"a record with a prefix does not wait for the schema of a header")
	require.Equal(t, "unknown_schema: schema 01010101-0101-0101-0101-010101010101 is named by a GUID in a header, which this registry does not support",
		with(bytes.Repeat([]byte{1}, 17), payload), "and the partition does not wait")
}

// The file has what Karapace 6.2.4 has printed of the descriptors that Confluent's Python serializer had registered.
func TestProtobufSchemasAsARegistryPrintsThem(t *testing.T) {
	const common = `"delivery_id":"D-1","status":"PICKED_UP","occurred_at":"1773479400"`
	want := map[string]string{
		"map": `,"notes":{"door":"left"}`, "reserved": "", "aliases": "", "import": `,"to":{"name":"","labels":{"floor":"3"}}`,
	}
	file, err := os.ReadFile("testdata/karapace.jsonl")
	require.NoError(t, err)
	for line := range bytes.Lines(file) {
		var c struct {
			Name      string
			Value     []byte
			Responses map[string]any
		}
		require.NoError(t, json.Unmarshal(line, &c))

		_, value, reason, detail := open(t, serving(t, c.Responses), nil, c.Value)

		require.Empty(t, reason, "%s: %s", c.Name, detail)
		require.JSONEq(t, "{"+common+want[c.Name]+"}", value, c.Name)
		delete(want, c.Name)
	}
	require.Empty(t, want)
}

func TestAProtobufSchemaThatDoesNotCompileIsUnusable(t *testing.T) {
	for schema, want := range map[string]string{
		`syntax = "proto3"; message E { string id = 1 }`:                       "schema of the record:1:46: syntax error",
		`syntax = "proto3"; message E { Place to = 1; }`:                       "unknown type Place",
		`syntax = "proto3"; import "place.proto"; message E { Place to = 1; }`: "the schema has no reference for this import",
	} {
		got := event(t, serving(t, map[string]any{"/schemas/ids/1": protobuf(schema)}), "", &kafka.Record{Value: frame(1, []byte{0})})

		require.Contains(t, got, "unusable_schema: schema 1 cannot be used: ")
		require.Contains(t, got, want)
	}
}
