package schemas_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"deliverystat/codecs/input"
	"deliverystat/codecs/schemas"
	"deliverystat/kafka"
)

// BenchmarkSource is all that a source does to decode an event of about 1 KB as JSON, of which it reads nine fields.
func BenchmarkSource(b *testing.B) {
	type part struct {
		ID       string
		Name     string
		Quantity int64
		Rating   float64
	}
	type meta struct {
		Trace, ID, Type string
		Version         int64
	}
	type order struct {
		Number, Currency   string
		Merchant, Customer part
		Items              []part
	}
	type state struct{ Code, At string }
	type shipment struct {
		ID, Product       string
		State             state
		From, To, Courier part
	}
	type event struct {
		Meta     meta
		Order    order
		Shipment shipment
	}
	var e event
	some := part{"P-000123", "12 Market Street, floor 3", 12500, 4.7}
	e.Meta.Trace, e.Meta.ID, e.Meta.Type, e.Meta.Version = strings.Repeat("4b", 16), "0b6e5f0a-53a1-4c1e-8f0a-2f6f0f1b7c11", "shipment.changed", 3
	e.Order.Number, e.Order.Currency, e.Order.Merchant, e.Order.Customer = "O-42", "KRW", some, some
	e.Order.Items = []part{some, {Name: "김치찌개"}, some}
	e.Shipment.ID, e.Shipment.Product, e.Shipment.From, e.Shipment.To, e.Shipment.Courier = "D-20261224-000042", "express", some, some, some
	e.Shipment.State.Code, e.Shipment.State.At = "PICKED_UP", "2026-12-24T14:00:00.123Z"
	schema, err := avro.SchemaFor[event]()
	require.NoError(b, err)
	payload, err := schema.Encode(&e)
	require.NoError(b, err)

	server := srfake.New()
	b.Cleanup(server.Close)
	server.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: schema.String()})
	client, err := sr.NewClient(sr.URLs(server.URL()))
	require.NoError(b, err)
	r := schemas.New(schemas.Options{Client: client, Logger: slog.New(slog.DiscardHandler)})
	record := &kafka.Record{Topic: "orders", Key: []byte("O-42"), Value: frame(1, payload)}
	r.Missing(record)(b.Context())
	profile, err := input.ParseProfile([]byte("name: nested\nevent: {delivery_id: Shipment.ID, status: Shipment.State.Code, occurred_at: Shipment.State.At, " +
		"sequence: Meta.Version, event_id: Meta.ID, order_id: Order.Number, store_id: Order.Merchant.ID, region: Shipment.To.ID, service: Shipment.Product}"))
	require.NoError(b, err)
	d, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(b, err)
	d = d.AnyKey()

	var in input.Record
	r.OpenRecord(record, &in)
	var out input.Decoded
	projector := d.Projector()
	text, selector, project := in.Value, r.Selector(d.Selection()), r.Projector(projector.Projection())
	other := bytes.Replace(text, []byte(`"To":`), []byte(`"To": `), 1) // it differs near the end, which is the worst case
	for name, decode := range map[string]func(){
		"JSON":                                  func() { in.Value = text; d.Decode(&in, &out) },
		"projected JSON":                        func() { in.Value = text; projector.DecodeJSON(&in, &out) },
		"projected JSON in alternating layouts": func() { in.Value, text, other = text, other, text; projector.DecodeJSON(&in, &out) },
		"Avro":                                  func() { r.Missing(record); r.OpenRecord(record, &in); d.Decode(&in, &out) },
		"selected Avro":                         func() { r.Missing(record); selector(record, &in); d.Decode(&in, &out) },
		"projected Avro":                        func() { r.Missing(record); projector.Decode(&in, &out, func() bool { return project(record, &in) }) },
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			in.Value, out = nil, input.Decoded{}
			for b.Loop() {
				decode()
			}
			require.Equal(b, e.Shipment.ID, out.Event.DeliveryID, out.Detail)
		})
	}
}

func TestProjectorReadsEachRecordWithItsOwnSchema(t *testing.T) {
	const id, state = `{"name":"id","type":"string"}`, `{"name":"state","type":"string"}`
	server := srfake.New()
	t.Cleanup(server.Close)
	server.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: `{"type":"record","name":"E","fields":[` + id + `,` + state + `]}`})
	server.SeedSchema("orders-value", 2, 2, sr.Schema{Schema: `{"type":"record","name":"E","fields":[` + state + `,` + id + `]}`})
	client, err := sr.NewClient(sr.URLs(server.URL()))
	require.NoError(t, err)
	r := schemas.New(schemas.Options{Client: client, Logger: slog.New(slog.DiscardHandler)})
	var root input.Projection
	leaf := root.Add("id")
	project, payload, got := r.Projector(&root), []byte("\x02a\x02b"), ""
	for _, value := range [][]byte{frame(1, payload), frame(1, payload), frame(2, payload), frame(1, payload)} {
		record := &kafka.Record{Topic: "orders", Value: value}
		if wait := r.Missing(record); wait != nil {
			wait(t.Context())
		}
		require.True(t, project(record, new(input.Record)))
		got += leaf.Value.Text
	}
	require.Equal(t, "aaba", got)
}
