package schemas_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/model"
)

// Any bytes after a frame are either converted to JSON or rejected with a reason.
func FuzzOpen(f *testing.F) {
	const avro = `{"type":"record","name":"R","fields":[{"name":"id","type":["null","string",{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}]},` +
		`{"name":"at","type":{"type":"long","logicalType":"local-timestamp-micros"}},{"name":"more","type":{"type":"array","items":["null","R"]}},` +
		`{"name":"u","type":{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}},{"name":"m","type":{"type":"map","values":"double"}}]}`
	const protobuf = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/any.proto"; message A { string id = 1; google.protobuf.Timestamp at = 2; ` +
		`repeated A more = 3; map<string, A> m = 4; google.protobuf.Any any = 5; double d = 6; message B { A a = 1; } }`
	f.Add(true, []byte("\x02\x02x\x00\x00"+"0123456789abcdef"+"\x00"))
	f.Add(false, []byte("\x00\x0a\x01x\x12\x02\x08\x01"))
	f.Add(false, []byte("\x04\x00\x00\x0a\x00"))
	f.Fuzz(func(t *testing.T, isAvro bool, payload []byte) {
		registry := fake(t)
		registry.SeedSchema("a", 1, 1, sr.Schema{Schema: avro})
		registry.SeedSchema("p", 1, 2, sr.Schema{Schema: protobuf, Type: sr.TypeProtobuf})
		id := 2
		if isAvro {
			id = 1
		}
		value := frame(id, payload)
		_, opened, reason, detail := open(t, start(t, registry.URL()), nil, value)
		switch {
		case opened == string(value): // it was JSON
		case reason != "":
			require.Equal(t, model.Unreadable, reason, detail)
		default:
			require.True(t, gjson.Valid(opened), opened)
		}
	})
}

// The checks for handwritten source are skipped, so nothing may depend on them.
func FuzzProtobufSchema(f *testing.F) {
	f.Add(`syntax = "proto3"; message A { repeated E m = 1; message E { option map_entry = true; string key = 1; A value = 2; } }`, []byte("\x00\x0a\x03\x0a\x01x"))
	f.Add("message A {\n  reserved 2, \"x\";\n  optional S s = 1; enum S { X = 0; Y = 0; } }", []byte("\x00\x08\x00"))
	f.Add(`syntax = "proto3"; message A { repeated E m = 1; message E { option map_entry = true; } }`, []byte("\x00\x0a\x00"))
	f.Add(`syntax = "proto3"; message A { S s = 1; enum S {} }`, []byte("\x00"))
	f.Fuzz(func(t *testing.T, schema string, payload []byte) {
		value := frame(1, payload)

		_, opened, reason, _ := open(t, serving(t, map[string]any{"/schemas/ids/1": protobuf(" " + schema)}), nil, value)

		require.True(t, reason != "" || opened == string(value) || gjson.Valid(opened), opened)
	})
}
