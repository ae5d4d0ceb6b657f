package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/codecstest"
	"deliverystat/codecs/input"
)

const nestedProfile = `
name: nested
event:
  delivery_id: shipment.id
  status: shipment.state.code
  occurred_at: shipment.state.changedAt
  sequence: meta.version
  event_id: meta.id
  order_id: order.number
  store_id: order.merchant.id
  region: shipment.route.zone
  service: shipment.product
`

const nestedEvent = `{"meta":{"id":"e-42-3","type":"shipment.changed","version":3,"producer":"dispatch","trace":"4bf92f3577b34da6a3ce929d0e0e4736"},` +
	`"order":{"number":"O-42","currency":"KRW","total":31500,"merchant":{"id":"S-7","name":"한강 분식","rating":4.7},` +
	`"items":[{"sku":"A-1001","name":"떡볶이","quantity":2,"price":9000},{"sku":"B-2002","name":"Fried \"seaweed\" rolls","quantity":1,"price":13500}]},` +
	`"shipment":{"id":"D-20261130-000042","product":"express","state":{"code":"PICKED_UP","changedAt":"2026-11-30T10:05:00.123Z","reason":null},` +
	`"route":{"zone":"seoul","from":{"lat":37.566535,"lng":126.977969,"address":"110 Sejong-daero, Jung-gu"},` +
	`"to":{"lat":37.551169,"lng":126.988227,"address":"105 Namsangongwon-gil, Yongsan-gu","note":"Leave it at the door"},"meters":2840},` +
	`"courier":{"id":"C-5521","vehicle":"scooter","verified":true},"promisedAt":"2026-11-30T10:35:00.000Z"}}`

// FuzzIndexedDecoding compares the decoder with one that looks up each path in the text.
func FuzzIndexedDecoding(f *testing.F) {
	for _, fixture := range codecstest.Fixtures() {
		for _, r := range fixture.Records[:min(3, len(fixture.Records))] {
			f.Add(string(r.Key), r.Value)
		}
	}
	for _, value := range []string{
		nestedEvent, quoteJSON(nestedEvent), cloud(`"data":` + nestedEvent), change("u", nestedEvent, nestedEvent),
		`[` + nestedEvent + `,null]`, `{"all":[{"data":{"id":1}},{"data":"{\"id\":2,\"ok\":true}"}],"kind":"x"}`,
		`{"shipment":{"id":"a","id":"b"},"shipment":{"id":"c","state":` + quoteJSON(`{"code":"CREATED","changedAt":1796000400}`) + `}}`,
		`{"type":"changed","data":{"i\u0064":7,"state":10,"at":"2026-11-30 10:00:00","orders":[5,"x",99]}}`,
		change("c", "null", `{"aggregateid":"D-1","_Pay-Load":{"status":"CREATED","occurred_at":1796000400}}`),
		`{"table":"t","type":"delete","ts":1773482400,"data":{"id":1,"ok":true,"r":"a\ud83d"}}`,
	} {
		f.Add(`{"a":"x"}`, []byte(value))
	}
	var decoders []*input.Decoder
	for _, text := range []string{
		"name: native\nevent: {zone: UTC}", nestedProfile, acme,
		"name: p\nevent: {delivery_id: {join: [$key.a, data.id]}, status: [data.ok, $value.kind], occurred_at: [$cloudevent.time, $record]," +
			" region: data.r, events: all, deleted: FAILED, only: {kind: [x]}, except: {$value.data.no: [1]}}",
	} {
		d, err := profile(f, text).NewDecoder(input.FormatAuto)
		require.NoError(f, err)
		decoders = append(decoders, d.AnyKey(), d)
	}
	f.Fuzz(func(t *testing.T, key string, value []byte) {
		decode := func(d *input.Decoder) (all []input.Decoded) {
			var out input.Decoded
			d.DecodeAll(record(key, value), &out, func(input.Element) { all = append(all, out) })
			return all
		}
		for _, d := range decoders {
			require.Equal(t, decode(d.Unindexed()), decode(d))
		}
	})
}

func BenchmarkDecodeWithProfile(b *testing.B) {
	d, err := profile(b, nestedProfile).NewDecoder(input.FormatAuto)
	require.NoError(b, err)
	for name, value := range map[string]string{"nested": nestedEvent, "change": change("u", "null", nestedEvent), "escaped": quoteJSON(nestedEvent)} {
		for how, d := range map[string]*input.Decoder{"indexed": d, "unindexed": d.Unindexed()} {
			b.Run(name+"/"+how, func(b *testing.B) {
				r := record("D-20261130-000042", []byte(value))
				var out input.Decoded
				b.ReportAllocs()
				b.SetBytes(int64(len(value)))
				for b.Loop() {
					d.Decode(r, &out)
				}
				require.Equal(b, input.IsEvent, out.Outcome, out.Detail)
			})
		}
	}
}
