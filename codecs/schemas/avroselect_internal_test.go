package schemas

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

const (
	anyTime    = `"2026-12-24T14:00:00Z"`
	nativeRow  = `{"delivery_id":"D-1","Status":"DELIVERED","occurred_at":` + anyTime + `,"store_id":"AQID","due":` + anyTime + `,"note":{"text":"x"}}`
	newRow     = `{"id":"D-1","state":"DELIVERED","changed":` + anyTime + `,"shop":"AQid","to":{"zone":"north","floor":3},"fee":{"scale":0,"value":"AQID"},"kind":"parcel"}`
	oldRow     = `{"id":"D-0","state":"PICKED_UP","changed":"2026-12-24T13:00:00Z","shop":"AQid","scale":2,"value":"AQID","kind":"parcel"}`
	closedRow  = `{"id":"D-1","state":"DELIVERED","changed":"2026-12-24T13:00:00Z","kind":"parcel"}`
	pgSource   = `"source":{"connector":"postgresql","table":"deliveries","lsn":77,"ts_ms":1798120801000},"ts_ms":1798120802000`
	companyRow = `{"meta":{"id":"E-1","version":3,"trace":"ab"},"shipment":{"id":"D-1","state":{"code":"CREATED","at":` + anyTime +
		`,"day":"2026-12-24","clock":"09:00:00"},"stops":[{"zone":"north","lat":37.5}],"paid":true},"items":[{"name":"비빔밥"}]}`
)

func selectionValues() []string {
	return []string{
		nativeRow, newRow, companyRow,
		`{"id":["D-1","D-2"],"state":"CREATED","changed":` + anyTime + `,"note":"x"}`,
		`{"id":"D-1","state":"CREATED","changed":` + anyTime + `,"kind":"ping"}`,
		`{"DELIVERY_ID":"D-1","STATUS":"CREATED","OccurredAt":1798120800,"Promised_By":` + anyTime + `,"x":1.5}`,
		`{"before":null,"after":` + nativeRow + `,"op":"c",` + pgSource + `}`,
		`{"before":` + oldRow + `,"after":` + newRow + `,"op":"u",` + pgSource + `}`,
		`{"before":` + closedRow + `,"after":` + newRow + `,"op":"u",` + pgSource + `}`,
		`{"before":` + oldRow + `,"after":null,"op":"d",` + pgSource + `}`,
		`{"before":` + oldRow + `,"op":"d","ts_ms":1798120802000}`,
		`{"after":{"delivery_id":"D-1","status":"CREATED","UPDATED_AT":` + anyTime + `},"op":"c"}`,
		`{"after":{"id":"E-1","aggregateid":"D-1","timestamp":1798120800000,"payload":"{\"status\":\"CREATED\"}"},"op":"c",` + pgSource + `}`,
		`{"id":"D-1","state":"CREATED","changed":` + anyTime + `,"__deleted":"true","__op":"d","__source_lsn":9,"__source_ts_ms":1798120801000}`,
		`{"after":` + newRow + `,"id":"D-1","state":"CREATED","status":"FAILED","changed":` + anyTime +
			`,"__deleted":"true","__op":"d","__source_lsn":9,"__source_ts_ms":1798120801000}`,
		`{"pk":4,"__deleted":"true","__op":"d","__source_ts_ms":1798120801000}`, // without pk, it looks like a delete of MongoDB
		`{"before":{"pk":4,"id":"D-1","state":"CREATED","kind":"","changed":0},"op":"d",` + pgSource + `}`,
		`{"id":"D-1","state":"CREATED","changed":1798120800000,"__deleted":"false","__op":"u"}`,
		`{"after":null,"updateDescription":{"updatedFields":"{\"id\":\"D-1\",\"state\":\"FAILED\"}"},"op":"u",` + pgSource + `}`,
		`{"id":"D-1","state":"CREATED","changed":1798120800000,"__op":"u","updateDescription":{"updatedFields":"{\"state\":\"FAILED\"}"}}`,
		`{"ts_ms":1798120801000}`, `{"op":"t",` + pgSource + `}`,
		`{"status":"END","id":"7:9","event_count":1,"data_collections":null}`,
		`{"payload":` + newRow + `,"occurredAt":` + anyTime + `,"sequence":4}`,
		`{"schema":{"fields":[{"field":"shop","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"0"}}]},"payload":` + newRow + `}`,
		`{"specversion":"1.0","id":"E-1","type":"t","source":"s","subject":"D-1","time":` + anyTime + `,"data":` + newRow + `}`,
		`{"table":"deliveries","type":"delete","ts":1798120801,"data":` + oldRow + `}`,
		`{"metadata":{"operation":"update","record-type":"data","timestamp":` + anyTime + `},"data":` + newRow + `}`,
		`{"metadata":{"origin":"app"},"data":` + newRow + `}`,
		`{"op_type":"U","op_ts":"2026-12-24 14:00:00","pos":"12","before":` + oldRow + `,"after":` + newRow + `}`,
		`{"operationType":"insert","documentKey":{"_id":"D-1"},"fullDocument":` + newRow + `}`,
		`{"deliverystat_correction":{"kind":"close","by":"ops","reason":"lost","as_of":` + anyTime + `},"status":"FAILED","occurred_at":` + anyTime + `}`,
		`{"list":[` + newRow + `],"shop":"S-1"}`,
	}
}

func selectionDecoders(t testing.TB) (all []*input.Decoder) {
	t.Helper()
	native, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	decoders := []*input.Decoder{native}
	const columns = "delivery_id: id, status: state, occurred_at: changed, store_id: shop, region: to.zone"
	for _, event := range []string{
		"{zone: UTC}", "{promised_by: due}", "{delivery_id: $key}", "{" + columns + "}",
		"{" + columns + ", deleted: CANCELLED, except: {kind: [ping]}}",
		"{" + columns + ", deleted: remove, only: {source.table: [deliveries]}}",
		"{" + columns + ", promised_by: {date: due}, closed_at: due, zone: $event}", "{closed_at: {DELIVERED: changed}}",
		"{" + columns + ", events: list}",
		"{" + columns + "}\nattributes: {floor: {path: to.floor, null_clears: true}, due: {path: [due, fee], null_clears: true}}",
		"{" + columns + ", except: {$key: [D-1]}}",
		"{" + columns + ", only: {kind: [parcel]}, except: {$value.to.floor: [4]}, promised_by: [due, $value.changed], service: fee, sequence: to.floor}",
		"{delivery_id: [payload.id, id], status: [$value.payload.state, state], occurred_at: [occurredAt, changed], order_id: [$cloudevent.id, $key]}",
		"{delivery_id: [payload.delivery_id, id], status: state, occurred_at: changed}",
		"{delivery_id: after.id, status: after.state, occurred_at: [$commit, after.changed], store_id: after.shop, deleted: CANCELLED}",
		"{delivery_id: [after.id, before.id], status: {join: [op, $value.after.state]}, occurred_at: $record, region: after}",
		"{delivery_id: data.id, status: data.state, occurred_at: data.changed, order_id: $value.metadata.origin}",
		"{delivery_id: shipment.id, status: shipment.state.code, occurred_at: shipment.state.at, sequence: meta.version, region: shipment.stops.0.zone}",
		"{delivery_id: {join: [meta.id, shipment.id]}, status: shipment.state.code, zone: Asia/Seoul, " +
			"occurred_at: {date: shipment.state.day, time: shipment.state.clock}, only: {shipment.paid: [true]}}",
	} {
		profile, err := input.ParseProfile([]byte("name: test\nevent: " + event))
		require.NoError(t, err, event)
		d, err := profile.NewSourceDecoder(input.FormatAuto, model.BuiltinLifecycle())
		require.NoError(t, err)
		decoders = append(decoders, d)
	}
	for _, d := range decoders {
		all = append(all, d.AnyKey())
	}
	return all
}

// avroWriter turns JSON into a schema and a payload. With random, it varies the types and the order of fields.
type avroWriter struct {
	random  *rand.Rand
	payload []byte
	records int
}

func (w *avroWriter) oneIn(n int) bool { return w.random != nil && w.random.IntN(n) == 0 }

func (w *avroWriter) long(n int) { w.payload = binary.AppendVarint(w.payload, int64(n)) }

func (w *avroWriter) text(s string) {
	w.long(len(s))
	w.payload = append(w.payload, s...)
}

func (w *avroWriter) field(v any) (schema any) {
	if v == nil || !w.oneIn(3) {
		return w.value(v)
	}
	w.long(1)
	return []any{"null", w.value(v)}
}

func (w *avroWriter) value(v any) (schema any) {
	switch v := v.(type) {
	case string:
		w.text(v)
		return "string"
	case bool:
		w.payload = append(w.payload, map[bool]byte{true: 1}[v])
		return "boolean"
	case float64:
		if v == math.Trunc(v) {
			w.long(int(v))
			return "long"
		}
		w.payload = binary.LittleEndian.AppendUint64(w.payload, math.Float64bits(v))
		return "double"
	case []any:
		return map[string]any{"type": "array", "items": w.items(v, nil)}
	case map[string]any:
		names := slices.Sorted(maps.Keys(v))
		if w.random != nil {
			w.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		}
		if w.oneIn(8) {
			var values []any
			for _, name := range names {
				values = append(values, v[name])
			}
			return map[string]any{"type": "map", "values": w.items(values, names)}
		}
		w.records++
		name, fields := fmt.Sprint("R", w.records), []any{}
		for _, name := range names {
			fields = append(fields, map[string]any{"name": name, "type": w.field(v[name])})
		}
		return map[string]any{"type": "record", "name": name, "fields": fields}
	}
	return "null"
}

// items writes an array, or a map with these keys, and returns the union of their types.
func (w *avroWriter) items(values []any, keys []string) (schema any) {
	branches := []any{"null"}
	for i, v := range values {
		if w.long(1); keys != nil {
			w.text(keys[i])
		}
		at := len(w.payload)
		w.long(0)
		branch := w.value(v)
		name, primitive := branch.(string)
		index := slices.IndexFunc(branches, func(b any) bool { return primitive && b == any(name) })
		if index < 0 {
			index, branches = len(branches), append(branches, branch)
		}
		w.payload[at] = byte(2 * index)
	}
	w.long(0)
	return branches
}

// objectsIn returns v and the objects below it.
func objectsIn(v any) (all []map[string]any) {
	object, _ := v.(map[string]any)
	if object != nil {
		all = append(all, object)
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		all = append(all, objectsIn(object[name])...)
	}
	return all
}

// mutate removes a member of v, or adds one of another value.
func mutate(random *rand.Rand, v any) {
	var other any
	values := selectionValues()
	_ = json.Unmarshal([]byte(values[random.IntN(len(values))]), &other) // they are valid
	targets, donors := objectsIn(v), objectsIn(other)
	if len(targets) == 0 {
		return
	}
	target, donor := targets[random.IntN(len(targets))], donors[random.IntN(len(donors))]
	if names := slices.Sorted(maps.Keys(target)); len(names) > 0 && random.IntN(3) == 0 {
		delete(target, names[random.IntN(len(names))])
		return
	}
	name := slices.Sorted(maps.Keys(donor))[random.IntN(len(donor))]
	target[name] = donor[name]
}

// compareSelections writes text as Avro, changed by seed unless that is 0, and requires that each fast path of
// each decoder has the outcome of the whole value. It counts the events that each path has decoded.
func compareSelections(t *testing.T, decoders []*input.Decoder, text string, seed uint64, events map[string]int) {
	t.Helper()
	var v any
	if json.Unmarshal([]byte(text), &v) != nil {
		return
	}
	var w avroWriter
	if seed != 0 {
		w.random = rand.New(rand.NewPCG(seed, 0))
		for range w.random.IntN(4) {
			mutate(w.random, v)
		}
	}
	schema, err := json.Marshal(w.field(v))
	require.NoError(t, err)
	if len(w.payload) > 0 && w.oneIn(4) {
		w.payload[w.random.IntN(len(w.payload))] = byte(w.random.Uint32())
	}
	compiled, err := newAvroReader(string(schema), nil)
	if err != nil {
		return // a union with two arrays, for example
	}
	r := compiled.(*avroReader)
	whole, wholeErr := r.decode(w.payload)
	for i, d := range decoders {
		var got input.Decoded
		var record input.Record
		projector := d.Projector()
		selected := func() (ok bool) {
			record.Value, ok = r.root.selecting(d.Selection()).transcode(w.payload)
			return ok && d.DecodeSelected(&record, &got)
		}
		for path, decode := range map[string]func() bool{
			"selected": selected,
			"selected with a trace": func() bool { // as the processors decode
				record.Trace = &changeevent.Trace{}
				return selected()
			},
			"projected": func() bool {
				return projector != nil && projector.Decode(&record, &got, func() bool {
					return new(conversion).run(r.root.projecting(projector.Projection()), w.payload)
				})
			},
			"projected JSON": func() bool {
				record.Value = whole
				return projector != nil && wholeErr == nil && projector.DecodeJSON(&record, &got)
			},
		} {
			var gotZoneless, wantZoneless bool
			if record = (input.Record{Key: "D-1", Timestamp: 1798120803e9, Zoneless: &gotZoneless}); !decode() {
				continue
			}
			require.NoError(t, wholeErr, "%s %q", schema, w.payload)
			if got.Outcome == input.IsEvent && (path != "selected" || len(record.Value) < len(whole)) {
				events[path]++
			}
			var want []input.Decoded
			var one input.Decoded
			record.Value, record.Zoneless = whole, &wantZoneless
			d.DecodeAll(&record, &one, func(e input.Element) {
				require.Equal(t, -1, e.Index)
				want = append(want, one)
			})
			require.Equal(t, want, []input.Decoded{got}, "decoder %d, %s: %s", i, path, whole)
			require.Equal(t, wantZoneless, gotZoneless)
		}
	}
}

func TestFastPathsHaveTheOutcomeOfTheWholeValue(t *testing.T) {
	decoders, events := selectionDecoders(t), map[string]int{}
	for _, text := range selectionValues() {
		for seed := range testtier.Seeds(t, 60) {
			compareSelections(t, decoders, text, seed, events)
		}
	}
	if testtier.Thorough(t) {
		require.Greater(t, events["selected"], 1000)
		require.Greater(t, events["projected"], 200)
		require.Greater(t, events["projected JSON"], 200)
	}
}

func FuzzSelection(f *testing.F) {
	decoders := selectionDecoders(f)
	for _, text := range selectionValues() {
		f.Add(text, uint64(1))
	}
	f.Fuzz(func(t *testing.T, text string, seed uint64) {
		compareSelections(t, decoders, text, seed, map[string]int{})
	})
}

func nativeSelection(t testing.TB) *input.Selection {
	t.Helper()
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	return d.Selection()
}

// FuzzSkip covers the types that avroWriter lacks.
func FuzzSkip(f *testing.F) {
	r, payload := usualRecord(f)
	selecting := r.root.selecting(nativeSelection(f))
	text, ok := selecting.transcode(payload)
	require.True(f, ok)
	require.JSONEq(f, `{"id":"0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11"}`, string(text))
	f.Add(payload)
	f.Add(payload[:len(payload)-1])
	f.Fuzz(func(t *testing.T, payload []byte) {
		if _, ok := selecting.transcode(payload); ok {
			_, err := r.decode(payload)
			require.NoError(t, err)
		}
	})
}

func TestOmittedFieldsCountAgainstTheLimits(t *testing.T) {
	const deep = 2 * maxSelectedDepth
	many := append(binary.AppendVarint(nil, 20_000), make([]byte, 20_001)...)
	for name, c := range map[string]struct {
		field   string
		payload []byte
	}{
		"repeated names": {`{"type":"array","items":{"type":"record","name":"I","fields":[{"name":"` + strings.Repeat("n", 1000) + `","type":"long"}]}}`, many},
		"escapes":        {`"string"`, append(binary.AppendVarint(nil, 900_000), make([]byte, 900_000)...)},
		"invalid UTF-8":  {`"string"`, []byte("\x02\xff")},
		"depth":          {strings.Repeat(`{"type":"array","items":`, deep) + `"long"` + strings.Repeat("}", deep), []byte{0}},
	} {
		compiled, err := newAvroReader(`{"type":"record","name":"E","fields":[{"name":"unread","type":`+c.field+`}]}`, nil)
		require.NoError(t, err, name)
		_, ok := compiled.(*avroReader).root.selecting(nativeSelection(t)).transcode(c.payload)
		require.False(t, ok, name)
	}
}

func TestSkippedStringsAreValidatedAtEveryOffset(t *testing.T) {
	testtier.Slow(t)
	// The lengths cross that of a one-byte prefix. What follows a string decides whether it is read in words.
	for _, next := range []string{"", strings.Repeat("\x00", 8), strings.Repeat("\xff", 8)} {
		for length := range 67 {
			for offset := range length {
				for b := range 256 {
					text := []byte(strings.Repeat("a", length))
					text[offset] = byte(b)
					var got []byte
					valid := new(conversion).run(func(c *conversion) {
						got = c.skipString()
						c.take(int64(len(next)))
					}, slices.Concat(binary.AppendVarint(nil, int64(length)), text, []byte(next)))
					if valid != (b < 0x80) || valid && !slices.Equal(got, text) {
						t.Fatalf("%q before %q: read %q, valid: %t", text, next, got, valid)
					}
				}
			}
		}
	}
}
