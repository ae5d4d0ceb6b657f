package schemas

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const usualSchema = `{"type":"record","name":"Event","namespace":"shop","fields":[
	{"name":"id","type":{"type":"string","logicalType":"uuid"}},
	{"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","GONE"]}},
	{"name":"former","type":["null","State"]},
	{"name":"at","type":{"type":"long","logicalType":"timestamp-micros"}},
	{"name":"day","type":{"type":"int","logicalType":"date"}},
	{"name":"from","type":{"type":"record","name":"geo.Place","fields":[{"name":"lng","type":"double"},{"name":"lat","type":"float"},{"name":"Name","type":"string"}]}},
	{"name":"stops","type":{"type":"array","items":"geo.Place"}},
	{"name":"tags","type":{"type":"map","values":["null","int","boolean","bytes"]}},
	{"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},
	{"name":"rare","type":["null",{"type":"fixed","name":"F","size":2},"Event"]}]}`

func usualRecord(t testing.TB) (*avroReader, []byte) {
	t.Helper()
	compiled, err := newAvroReader(usualSchema, nil)
	require.NoError(t, err)
	r := compiled.(*avroReader)
	at := time.Date(2026, 12, 24, 14, 0, 0, 0, time.UTC)
	topicPartition := map[string]any{"lng": math.Inf(1), "lat": float32(37.5), "Name": `서울 "A" <1>`}
	payload, err := r.schema.Encode(map[string]any{
		"id": "0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11", "state": "GONE", "former": "NEW", "at": at, "day": at, "from": topicPartition, "stops": []any{topicPartition, topicPartition},
		"tags": map[string]any{"z": int32(-3), "a": true, "m": []byte("ab"), "n": nil}, "price": []byte{0xff, 0x38}, "rare": nil,
	})
	require.NoError(t, err)
	return r, payload
}

func TestUsualAvroIsTranscoded(t *testing.T) {
	r, payload := usualRecord(t)
	text, ok := r.root.transcoder().transcode(payload)
	require.True(t, ok)
	const topicPartition = `{"Name":"서울 \"A\" <1>","lat":37.5,"lng":null}`
	require.JSONEq(t, `{"at":1798120800000000,"day":"2026-12-24","former":"NEW","from":`+topicPartition+`,"id":"0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11",`+
		`"price":-2.00,"rare":null,"state":"GONE","stops":[`+topicPartition+`,`+topicPartition+`],"tags":{"a":true,"m":"YWI=","n":null,"z":-3}}`, string(text))
}

// FuzzTranscode requires the bytes that the library's result gives.
func FuzzTranscode(f *testing.F) {
	r, payload := usualRecord(f)
	f.Add(payload)
	f.Add(payload[:len(payload)-1])
	f.Add(make([]byte, 22))
	f.Fuzz(func(t *testing.T, payload []byte) {
		if text, ok := r.root.transcoder().transcode(payload); ok {
			want, err := r.decode(payload)
			require.NoError(t, err)
			require.Equal(t, string(want), string(text))
		}
	})
}

func BenchmarkAvro(b *testing.B) {
	r, payload := usualRecord(b)
	for name, read := range map[string]func([]byte) ([]byte, error){"transcoder": r.read, "library": r.decode} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := read(payload); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestTypesWithConfusingNames(t *testing.T) {
	for _, name := range append([]string{"T", "a.T", "a.record", "a.long"}, typeNames()...) {
		for _, namespace := range []string{"", "a"} {
			schema := fmt.Sprintf(`{"type":"record","name":"E","namespace":%q,"fields":[`+
				`{"name":"a","type":{"type":"record","name":%[2]q,"fields":[{"name":"x","type":"int"}]}},{"name":"b","type":%[2]q},`+
				`{"name":"c","type":["string",{"type":"fixed","name":"F","size":1}]}]}`, namespace, name)
			compiled, err := newAvroReader(schema, nil)
			if err != nil {
				continue // the library does not allow that name
			}
			r := compiled.(*avroReader)
			for _, payload := range []string{"\x02\x04\x00\x02z", "\x02\x04\x02\x02", "\x02\x00\x02z"} {
				want, wantErr := r.decode([]byte(payload))
				got, err := r.read([]byte(payload))
				require.Equal(t, wantErr, err, schema)
				require.Equal(t, string(want), string(got), schema)
			}
		}
	}
}
