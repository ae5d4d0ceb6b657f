package processors_test

import (
	"fmt"
	"log/slog"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"deliverystat/codecs/input"
	"deliverystat/codecs/schemas"
	"deliverystat/kafka"
	"deliverystat/model"
)

// countingSchemas counts the records that are converted whole, and the attempts to project one.
type countingSchemas struct {
	*schemas.Registry
	whole, attempts, projected int
}

func (s *countingSchemas) OpenRecord(r *kafka.Record, to *input.Record) (model.Reason, string) {
	s.whole++
	return s.Registry.OpenRecord(r, to)
}

func (s *countingSchemas) Projector(p *input.Projection) func(*kafka.Record, *input.Record) bool {
	project := s.Registry.Projector(p)
	return func(r *kafka.Record, to *input.Record) bool {
		s.attempts++
		ok := project(r, to)
		if ok {
			s.projected++
		}
		return ok
	}
}

// registryWith returns a registry that has cached a schema with the ID 1.
func registryWith(t *testing.T, schema string) *countingSchemas {
	t.Helper()
	server := srfake.New()
	t.Cleanup(server.Close)
	server.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: schema})
	client, err := sr.NewClient(sr.URLs(server.URL()))
	require.NoError(t, err)
	registry := &countingSchemas{Registry: schemas.New(schemas.Options{Client: client, Logger: slog.New(slog.DiscardHandler)})}
	registry.Missing(&kafka.Record{Topic: "orders", Value: []byte{0, 0, 0, 0, 1, 0}})(t.Context())
	return registry
}

func readParcels(t *testing.T, schema string, records ...fakeRecord) (*source, *countingSchemas) {
	t.Helper()
	src, registry := newSource(t, records...), registryWith(t, schema)
	profile, err := input.ParseProfile([]byte("name: parcels\nevent: {delivery_id: id, status: state, occurred_at: $record, region: tags.zone}"))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	src.cfg.Schemas, src.cfg.Decoder = registry, decoder.AnyKey()
	src.assign()
	src.drain()
	return src, registry
}

func TestAvroThatCannotBeProjectedIsStillSelected(t *testing.T) {
	const schema = `{"type":"record","name":"Parcel","fields":[{"name":"id","type":"long"},{"name":"state","type":"string"},` +
		`{"name":"tags","type":{"type":"map","values":"string"}}]}`
	value, err := avro.MustParse(schema).AppendEncode([]byte{0, 0, 0, 0, 1}, map[string]any{"id": 7, "state": "CREATED", "tags": map[string]string{"zone": "north"}})
	require.NoError(t, err)
	src, registry := readParcels(t, schema, fakeRecord{key: "O-1", value: value}.arriving(1))
	require.Equal(t, "north", gjson.GetBytes(src.events()[0].Value, "region").Str)
	require.Zero(t, registry.whole)
}

func TestASourceProjectsEventsAndBacksOffFromEnvelopes(t *testing.T) {
	const schema = `{"type":"record","name":"Parcel","fields":[{"name":"id","type":"long"},{"name":"state","type":"string"}]}`
	const envelopes, events = 100, 200
	var records []fakeRecord
	for i := range envelopes + events {
		value, err := avro.MustParse(schema).AppendEncode([]byte{0, 0, 0, 0, 1}, map[string]any{"id": i, "state": "CREATED"})
		require.NoError(t, err)
		if i < envelopes {
			value = fmt.Appendf(nil, `{"payload":{"id":%d,"state":"CREATED"}}`, i)
		}
		records = append(records, fakeRecord{key: "O-1", value: value}.arriving(1))
	}
	src, registry := readParcels(t, schema, records...)

	require.Len(t, src.events(), envelopes+events)
	for i, e := range src.events() {
		require.Equal(t, strconv.Itoa(i), e.Key)
	}
	require.Less(t, registry.attempts-registry.projected, envelopes/10)
	require.Greater(t, registry.projected, events-envelopes, "the backoff is no longer than the run of envelopes")
}

func TestAvroIsConvertedWholeOnlyIfADeadLetterMayRepeatIt(t *testing.T) {
	const schema = `{"type":"record","name":"Scan","fields":[{"name":"note","type":"string"},{"name":"status","type":"string"},` +
		`{"name":"delivery_id","type":{"type":"array","items":"string"}},{"name":"occurred_at","type":"string"}]}`
	registry := registryWith(t, schema)
	scan := func(ids ...string) fakeRecord {
		var err error
		r := wire("pallet", "CREATED", 1)
		r.value, err = avro.MustParse(schema).AppendEncode([]byte{0, 0, 0, 0, 1}, map[string]any{
			"note": "fragile", "status": "CREATED", "delivery_id": ids, "occurred_at": gjson.GetBytes(r.value, "occurred_at").Str,
		})
		require.NoError(t, err)
		return r
	}
	src := newSource(t, scan("a"), scan("b", ""))
	src.cfg.Schemas = registry
	src.assign()
	src.drain()

	var keys []string
	for _, e := range src.events() {
		keys = append(keys, e.Key)
	}
	require.Equal(t, []string{"a", "b"}, keys)
	letters := src.to("delivery-events-dead-letter")
	require.Len(t, letters, 1)
	require.Equal(t, "fragile", gjson.GetBytes(letters[0].Value, "note").Str)
	require.Equal(t, 1, registry.whole)
}
