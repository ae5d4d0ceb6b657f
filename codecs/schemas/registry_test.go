package schemas_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bufbuild/protocompile"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"deliverystat/codecs/schemas"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
)

// frame returns payload as Confluent's serializers send it.
func frame(id int, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(id)), payload...)
}

func start(t *testing.T, url string, options ...sr.ClientOpt) *schemas.Registry {
	t.Helper()
	client, err := sr.NewClient(append([]sr.ClientOpt{sr.URLs(url)}, options...)...)
	require.NoError(t, err)
	return schemas.New(schemas.Options{
		Client: client, Name: url, Sources: []string{"orders"}, Registerer: prometheus.NewRegistry(), Logger: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
}

func fake(t *testing.T) *srfake.Registry {
	t.Helper()
	f := srfake.New()
	t.Cleanup(f.Close)
	return f
}

// open opens a record as the runtime and a source do together.
func open(t *testing.T, r *schemas.Registry, key, value []byte) (openKey, openValue string, reason model.Reason, detail string) {
	t.Helper()
	record := &kafka.Record{Topic: "orders", Partition: 3, Offset: 812, Key: key, Value: value}
	for wait := r.Missing(record); wait != nil; wait = r.Missing(record) {
		wait(t.Context())
		require.NoError(t, t.Context().Err())
	}
	k, v, reason, detail := r.Open(key, value)
	return string(k), string(v), reason, detail
}

func encode(t *testing.T, schema string, v any) []byte {
	t.Helper()
	b, err := avro.MustParse(schema).Encode(v)
	require.NoError(t, err)
	return b
}

// All types of Avro, and what they are in JSON.
func TestAvroAsJSON(t *testing.T) {
	f := fake(t)
	r := start(t, f.URL())
	at := time.Date(2026, 12, 24, 14, 0, 0, 123e6, time.UTC)
	for i, c := range []struct {
		schema string
		value  any
		want   string
	}{
		{`"string"`, "D-1", `"D-1"`},
		{`"long"`, int64(1) << 62, `4611686018427387904`},
		{`["null","string"]`, nil, `null`},
		{`["null","string"]`, "한글", `"한글"`},
		{`{"type":"enum","name":"S","symbols":["NEW","GONE"]}`, "GONE", `"GONE"`},
		{`{"type":"long","logicalType":"timestamp-millis"}`, at, `1798120800123`},
		{`{"type":"long","logicalType":"timestamp-micros"}`, at, `1798120800123000`},
		{`{"type":"long","logicalType":"local-timestamp-millis"}`, at, `"2026-12-24T14:00:00.123"`},
		{`{"type":"int","logicalType":"date"}`, at, `"2026-12-24"`},
		{`{"type":"int","logicalType":"time-millis"}`, 14*time.Hour + time.Millisecond, `"14:00:00.001"`},
		{`{"type":"string","logicalType":"uuid"}`, "0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11", `"0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11"`},
		{`{"type":"fixed","size":16,"name":"U","logicalType":"uuid"}`, [16]byte{0x0b, 0x6e, 15: 0x11}, `"0b6e0000-0000-0000-0000-000000000011"`},
		{`{"type":"bytes","logicalType":"uuid"}`, []byte{1, 2}, "\x01\x02"},
		{`{"type":"array","items":"double"}`, []float64{1.5, -2}, `[1.5,-2]`},
		{`{"type":"map","values":"boolean"}`, map[string]bool{"b": true, "a": false}, `{"a":false,"b":true}`},
		{
			`{"type":"record","name":"shop.E","fields":[{"name":"id","type":"int"},{"name":"to","type":{"type":"record","name":"T","fields":[{"name":"x","type":"bytes"}]}},{"name":"back","type":["null","T"]}]}`,
			map[string]any{"id": 7, "to": map[string]any{"x": []byte("ab")}, "back": nil},
			`{"back":null,"id":7,"to":{"x":"YWI="}}`,
		},
	} {
		id := i + 100
		f.SeedSchema("s-"+strconv.Itoa(i), 1, id, sr.Schema{Schema: c.schema})
		_, value, reason, detail := open(t, r, nil, frame(id, encode(t, c.schema, c.value)))
		require.Empty(t, reason, "%s: %s", c.schema, detail)
		require.Equal(t, c.want, value, c.schema)
	}
}

// Numbers of databases arrive as their digits, whatever scale they have.
func TestDecimals(t *testing.T) {
	f := fake(t)
	r := start(t, f.URL())
	const price = `{"type":"record","name":"P","fields":[{"name":"id","type":{"type":"bytes","logicalType":"decimal","precision":38,"scale":0}},` +
		`{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},` +
		`{"name":"no","type":{"type":"record","name":"VariableScaleDecimal","namespace":"io.debezium.data","fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}}]}`
	f.SeedSchema("p", 1, 1, sr.Schema{Schema: price})
	payload := []byte{2, 0x4d, 4, 0xff, 0x38, 2, 2, 25} // 77; -200; 25 with scale 1
	_, value, reason, detail := open(t, r, nil, frame(1, payload))
	require.Empty(t, reason, detail)
	require.Equal(t, `{"id":77,"no":2.5,"price":-2.00}`, value)
}

// Schemas may refer to others, which may refer to others again, also by two ways.
func TestReferences(t *testing.T) {
	f := fake(t)
	r := start(t, f.URL())
	f.SeedSchema("region", 1, 1, sr.Schema{Schema: `{"type":"record","name":"a.Region","fields":[{"name":"name","type":"string"}]}`})
	toRegion := sr.SchemaReference{Name: "a.Region", Subject: "region", Version: 1}
	f.SeedSchema("place", 1, 2, sr.Schema{
		Schema: `{"type":"record","name":"a.Place","fields":[{"name":"region","type":"a.Region"}]}`, References: []sr.SchemaReference{toRegion},
	})
	f.SeedSchema("event", 1, 3, sr.Schema{
		Schema:     `{"type":"record","name":"a.Event","fields":[{"name":"to","type":"Place"},{"name":"region","type":"Region"}]}`,
		References: []sr.SchemaReference{{Name: "a.Place", Subject: "place", Version: 1}, toRegion},
	})
	f.SeedSchema("broken", 1, 4, sr.Schema{Schema: `"a.Region"`, References: []sr.SchemaReference{toRegion}})

	_, value, reason, detail := open(t, r, nil, frame(3, []byte{2, 'x', 2, 'y'}))
	require.Empty(t, reason, detail)
	require.JSONEq(t, `{"region":{"name":"y"},"to":{"region":{"name":"x"}}}`, value)

	f.Intercept(func(w http.ResponseWriter, request *http.Request) bool {
		if strings.HasPrefix(request.URL.Path, "/subjects/region/") {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"error_code":40401,"message":"Subject not found."}`)
			return true
		}
		return false
	})
	_, _, reason, detail = open(t, r, nil, frame(4, []byte{0}))
	require.Equal(t, model.UnknownSchema, reason)
	require.Contains(t, detail, "schema 4 references a schema that is not in the registry")
}

const proto3 = `syntax = "proto3"; package shop; import "common.proto"; import "google/protobuf/timestamp.proto"; import "confluent/meta.proto";
enum Status { NEW = 0; GONE = 1; }
message Other { string x = 1; }
message Event {
  string delivery_id = 1 [(confluent.field_meta) = {doc: "its ID"}]; Status status = 2; google.protobuf.Timestamp occurred_at = 3; int64 sequence = 4;
  message Stop { string name = 1; }
  Stop stop = 5; Region region = 6;
}`

// Names are as in the schema, and the first status is there though it is not sent.
func TestProtobufAsJSON(t *testing.T) {
	f := fake(t)
	r := start(t, f.URL())
	const common = `syntax = "proto3"; package shop; message Region { string name = 1; }`
	f.SeedSchema("common", 1, 1, sr.Schema{Schema: common, Type: sr.TypeProtobuf})
	f.SeedSchema("event", 1, 2, sr.Schema{
		Schema: proto3, Type: sr.TypeProtobuf, References: []sr.SchemaReference{{Name: "common.proto", Subject: "common", Version: 1}},
	})
	files, err := (&protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{
		Accessor: protocompile.SourceAccessorFromMap(map[string]string{
			"event.proto": strings.NewReplacer(` import "confluent/meta.proto";`, "", ` [(confluent.field_meta) = {doc: "its ID"}]`, "").Replace(proto3), "common.proto": common,
		}),
	})}).Compile(t.Context(), "event.proto")
	require.NoError(t, err)
	message := func(d protoreflect.MessageDescriptor, text string) []byte {
		m := dynamicpb.NewMessage(d)
		require.NoError(t, protojson.Unmarshal([]byte(text), m))
		b, err := proto.Marshal(m)
		require.NoError(t, err)
		return b
	}
	event := files[0].Messages().ByName("Event")
	sent := message(event, `{"delivery_id":"D-1","occurred_at":"2026-12-24T14:00:00Z","sequence":4,"region":{"name":"서울"}}`)
	for name, indexes := range map[string][]byte{"signed": {2, 2}, "unsigned, as old clients write them": {1, 1}} {
		_, value, reason, detail := open(t, r, nil, frame(2, append(indexes, sent...)))
		require.Empty(t, reason, "%s: %s", name, detail)
		require.JSONEq(t, `{"delivery_id":"D-1","status":"NEW","occurred_at":"2026-12-24T14:00:00Z","sequence":"4","region":{"name":"서울"}}`, value)
	}
	_, value, _, _ := open(t, r, nil, frame(2, append([]byte{4, 2, 0}, message(event.Messages().ByName("Stop"), `{"name":"s"}`)...)))
	require.JSONEq(t, `{"name":"s"}`, value, "a message within another")
	_, value, _, _ = open(t, r, nil, frame(2, append([]byte{0}, message(files[0].Messages().ByName("Other"), `{"x":"o"}`)...)))
	require.JSONEq(t, `{"x":"o"}`, value, "the first one")

	for _, payload := range [][]byte{{}, {2, 18}, {0, 0xff}, {2}} {
		_, _, reason, detail := open(t, r, nil, frame(2, payload))
		require.Equal(t, model.Unreadable, reason)
		require.Contains(t, detail, "value does not match schema 2: ")
	}
}

// Rejections have the right reason, and a record without a schema causes no request.
func TestUnframedValuesPassAndInvalidOnesAreRejected(t *testing.T) {
	f := fake(t)
	r := start(t, f.URL())
	f.SeedSchema("event", 1, 7, sr.Schema{Schema: `{"type":"record","name":"E","fields":[{"name":"id","type":"string"}]}`})
	f.SeedSchema("bytes", 1, 8, sr.Schema{Schema: `"bytes"`})
	f.SeedSchema("json", 1, 9, sr.Schema{Schema: `{}`, Type: sr.TypeJSON})
	f.SeedSchema("broken", 1, 10, sr.Schema{Schema: `{"type":"record"}`})
	for name, c := range map[string]struct {
		value  []byte
		want   string
		reason model.Reason
		detail string
	}{
		"plain JSON":                   {value: []byte(`{"a":1}`), want: `{"a":1}`},
		"nothing":                      {},
		"JSON with a frame":            {value: frame(4711, []byte(`{"a":1}`)), want: string(frame(4711, []byte(`{"a":1}`)))},
		"bytes, as Confluent's client": {value: frame(8, []byte(`{"a":1]`)), want: `{"a":1]`},
		"bytes with their length":      {value: frame(8, []byte("\x0e{\"a\":1}")), want: `{"a":1}`},
		"unknown":                      {frame(4711, []byte{1}), "", model.UnknownSchema, "schema 4711 was not found in the registry: it was deleted, the producer uses a different registry, or this user may not read its subject"},
		"an ID of 8 bytes":             {[]byte("\x00\x00\x00\x00\x00\x00\x00\x00\x07\x02x"), "", model.UnknownSchema, "schema 0 does not exist: Apicurio's own converters write 8-byte IDs unless configured with apicurio.registry.as-confluent=true"},
		"too few bytes":                {frame(7, []byte{8, 'x'}), "", model.Unreadable, "value does not match schema 7: "},
		"too many bytes":               {frame(7, []byte{2, 'x', 'y', 'z'}), "", model.Unreadable, "value does not match schema 7: 2 trailing bytes"},
		"not UTF-8":                    {frame(7, []byte{2, 0xff}), "", model.Unreadable, "value does not match schema 7: a string is not valid UTF-8"},
		"no JSON for a JSON schema":    {frame(9, []byte("x")), "", model.Unreadable, "value does not match schema 9: it is a JSON schema, but the value is not JSON"},
		"a schema that is none":        {frame(10, []byte{0}), "", model.UnusableSchema, "schema 10 cannot be used: "},
	} {
		t.Run(name, func(t *testing.T) {
			_, value, reason, detail := open(t, r, nil, c.value)
			require.Equal(t, c.reason, reason, detail)
			require.Equal(t, c.want, value)
			require.True(t, strings.HasPrefix(detail, c.detail), detail)
		})
	}

	key, _, reason, _ := open(t, r, frame(7, []byte{6, 'D', '-', '1'}), nil)
	require.Empty(t, reason)
	require.JSONEq(t, `{"id":"D-1"}`, key)
	number := binary.BigEndian.AppendUint64(nil, 1<<33+5) // a key of Kafka's serializer for numbers
	key, _, reason, _ = open(t, r, number, nil)
	require.Empty(t, reason)
	require.Equal(t, string(number), key)
}

// An invalid response says nothing about the record, so the record waits, and the wait is reported.
func TestARegistryThatIsDownIsWaitedFor(t *testing.T) {
	var response atomic.Pointer[http.HandlerFunc]
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) { (*response.Load())(w, request) }))
	t.Cleanup(server.Close)
	says := func(code int, body string) {
		handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(code)
			_, _ = io.WriteString(w, body)
		})
		response.Store(&handler)
	}
	var log bytes.Buffer
	client, err := sr.NewClient(sr.URLs(server.URL))
	require.NoError(t, err)
	metrics := prometheus.NewRegistry()
	r := schemas.New(schemas.Options{Client: client, Name: server.URL, Sources: []string{"orders"}, Registerer: metrics, Retry: time.Millisecond, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	record := &kafka.Record{Topic: "orders", Partition: 3, Offset: 812, Value: frame(7, []byte{2, 'x'})}

	says(503, "down")
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.Missing(record)(t.Context())
	}()
	for _, c := range []struct {
		code       int
		body, want string
	}{
		{503, "down", "returned HTTP 503"},
		{404, "<html>", server.URL + " returned HTTP 404 and is not a schema registry: Apicurio's URL ends in /apis/ccompat/v7"},
		{401, `{"error_code":401,"message":"no"}`, "authentication or authorization failed (HTTP 401)"},
		{200, "{}", "the response contains no schema"},
		{200, "<html>", "invalid character"},
		{500, `{"error_code":50001,"message":"Error in the backend data store"}`, "returned HTTP 500: Error in the backend data store"},
	} {
		says(c.code, c.body)
		require.Eventually(t, func() bool {
			waiting := r.Waiting()
			return len(waiting) == 1 && strings.HasPrefix(waiting[0], "source orders/3 has waited at offset 812 for schema 7 for ") && strings.Contains(waiting[0], c.want)
		}, time.Minute, 5*time.Millisecond, "%s: %s", c.want, r.Waiting())
	}
	problems, err := testutil.GatherAndLint(metrics)
	require.NoError(t, err)
	require.Empty(t, problems)
	require.NotZero(t, gauge(t, metrics))

	says(200, `{"schema":"\"string\""}`)
	<-done
	require.Nil(t, r.Missing(record))
	require.Empty(t, r.Waiting())
	require.Zero(t, gauge(t, metrics))
	_, value, reason, detail := r.Open(nil, record.Value)
	require.Empty(t, reason, detail)
	require.Equal(t, `"x"`, string(value))
	require.Equal(t, 1, strings.Count(log.String(), "source is waiting for a schema"), "once a minute")
	require.Equal(t, 1, strings.Count(log.String(), "source resumed"))
}

func gauge(t *testing.T, from prometheus.Gatherer) float64 {
	t.Helper()
	families, err := from.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() == "deliverystat_source_waiting_seconds" {
			return f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	t.Fatal("there is no such gauge")
	return 0
}

func TestWaitingEndsWithItsSession(t *testing.T) {
	r := start(t, "http://127.0.0.1:1")
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.Missing(&kafka.Record{Topic: "orders", Value: frame(7, nil)})(ctx)
	}()
	require.Eventually(t, func() bool { return len(r.Waiting()) == 1 }, time.Minute, time.Millisecond)
	require.Contains(t, r.Waiting()[0], "connection refused")
	cancel()
	<-done
	require.Empty(t, r.Waiting())
}

func TestCheck(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.Header.Get("Authorization") != "Bearer good" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = io.WriteString(w, `["AVRO"]`)
	}))
	t.Cleanup(server.Close)
	require.NoError(t, start(t, server.URL, sr.BearerToken("good")).Check(t.Context()))
	err := start(t, server.URL, sr.BearerToken("bad")).Check(t.Context())
	require.ErrorContains(t, err, "authentication or authorization failed (HTTP 401)")
	err = start(t, "http://127.0.0.1:1").Check(t.Context())
	require.ErrorContains(t, err, "connection refused")
}

// A small record may claim to be a large one.
func TestASmallRecordStaysSmall(t *testing.T) {
	testtier.Slow(t)
	f := fake(t)
	r := start(t, f.URL())
	long := strings.Repeat("a_long_name_", 20)
	f.SeedSchema("list", 1, 1, sr.Schema{Schema: `{"type":"array","items":{"type":"record","name":"E","fields":[{"name":"` + long + `","type":"boolean"}]}}`})
	f.SeedSchema("nulls", 1, 2, sr.Schema{Schema: `{"type":"array","items":"null"}`})
	f.SeedSchema("deep", 1, 3, sr.Schema{Schema: `{"type":"record","name":"L","fields":[{"name":"n","type":["null","L"]}]}`})
	var fields strings.Builder
	for i := range 300 {
		fields.WriteString("int32 a_long_name_" + strings.Repeat("x", i) + " = " + strconv.Itoa(i+2) + ";")
	}
	f.SeedSchema("wide", 1, 4, sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message A { repeated B b = 1; } message B {` + fields.String() + `}`})

	const n = 200_000
	list := append(binary.AppendVarint(nil, n), bytes.Repeat([]byte{1}, n)...)
	for id, payload := range map[int][]byte{
		1: append(list, 0),
		2: append(binary.AppendVarint(nil, 1<<40), 0),
		3: bytes.Repeat([]byte{2}, n),
		4: append([]byte{0}, bytes.Repeat([]byte{0x0a, 0}, n)...),
	} {
		_, _, reason, detail := open(t, r, nil, frame(id, payload))
		require.Equal(t, model.Unreadable, reason, "%d: %s", id, detail)
	}
}
