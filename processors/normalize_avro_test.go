package processors_test

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
	"deliverystat/schemas"
)

// countingSchemas counts the records that are converted whole.
type countingSchemas struct {
	*schemas.Registry
	whole int
}

func (s *countingSchemas) OpenRecord(r *kafka.Record, to *codecs.Record) (codecs.Reason, string) {
	s.whole++
	return s.Registry.OpenRecord(r, to)
}

func TestAvroIsConvertedWholeOnlyIfADeadLetterMayRepeatIt(t *testing.T) {
	const schema = `{"type":"record","name":"Scan","fields":[{"name":"note","type":"string"},{"name":"status","type":"string"},` +
		`{"name":"delivery_id","type":{"type":"array","items":"string"}},{"name":"occurred_at","type":"string"}]}`
	server := srfake.New()
	t.Cleanup(server.Close)
	server.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: schema})
	client, err := sr.NewClient(sr.URLs(server.URL()))
	require.NoError(t, err)
	registry := &countingSchemas{Registry: schemas.New(schemas.Options{Client: client, Logger: slog.New(slog.DiscardHandler)})}
	scan := func(ids ...string) fakeRecord {
		r := wire("pallet", "CREATED", 1)
		r.value, err = avro.MustParse(schema).AppendEncode([]byte{0, 0, 0, 0, 1}, map[string]any{
			"note": "fragile", "status": "CREATED", "delivery_id": ids, "occurred_at": gjson.GetBytes(r.value, "occurred_at").Str,
		})
		require.NoError(t, err)
		return r
	}
	src := newSource(t, scan("a"), scan("b", ""))
	registry.Missing(&kafka.Record{Topic: "orders", Value: scan("a").value})(t.Context())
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
