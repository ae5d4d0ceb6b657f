//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/codecstest"
	"deliverystat/e2e/external/registry"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// Debezium's outbox and change events, written in Avro by a real converter of Kafka
// Connect, give the final statuses, though the schema registry is down in mid-stream and
// the replica is killed meanwhile. What needs a schema waits then, and all else is counted.
func TestSourcesInAvroOutliveTheirRegistry(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // retries back off for up to a minute
	r, err := registry.New(t.Context(), t.TempDir())
	require.NoError(t, err)
	require.NoError(t, r.Start(t.Context()))
	t.Cleanup(func() { _ = r.Stop(t.Context()) }) // it may be down already

	d := harness.Install(t)
	outbox, changes, plain := d.Topic("outbox"), d.Topic("changes"), d.Topic("plain")
	require.NoError(t, d.Client.CreateTopics(t.Context(),
		kafka.Topic{Name: outbox, Partitions: harness.Partitions}, kafka.Topic{Name: changes, Partitions: harness.Partitions}, kafka.Topic{Name: plain, Partitions: 1}))
	// The change events are those of one delivery, which the outbox leaves to them.
	changed, routed := fixture(t, "mariadb-f2-"), fixture(t, "mariadb-c-")
	want := maps.Clone(routed.Want)
	maps.Copy(want, changed.Want)
	want["P-1"] = "CREATED"
	routed.Records = slices.DeleteFunc(routed.Records, func(r codecstest.Record) bool { return strings.Contains(string(r.Key), "dlv-0018") })
	fromOutbox, fromTable := inAvro(t, r, routed, outbox, true), inAvro(t, r, changed, changes, false)

	one := d.Serve("one", fmt.Sprintf("--sources=%s,%s,%s", outbox, changes, plain), "--schema-registry-url="+r.URL())
	harness.AwaitReady(t, one)
	half := len(fromOutbox) / 2
	d.Produce(fromOutbox[:half]...)
	d.AwaitSources(map[string]int32{outbox: harness.Partitions})

	require.NoError(t, r.Stop(t.Context()))
	d.Produce(fromOutbox[half:]...)
	d.Produce(append(fromTable, kafka.Record{Topic: changes, Value: []byte("\x00\x00\x01\x00\x00?")},
		kafka.Record{Topic: plain, Value: fmt.Appendf(nil, `{"delivery_id":"P-1","status":"CREATED","occurred_at":%d}`, harness.BaseTime.UnixMilli())})...)
	for range 2 {
		harness.Eventually(t, "the source says that it waits", func() (string, bool) {
			response, err := one.GetAdmin(t.Context(), "/readyz")
			return fmt.Sprint(string(response.Body), err), strings.Contains(string(response.Body), "source "+changes+"/")
		})
		d.AwaitStatus(one, "P-1", "CREATED")
		require.NoError(t, one.Kill())
		require.NoError(t, one.Start())
		harness.AwaitReady(t, one)
	}

	require.NoError(t, r.Start(t.Context()))
	d.AwaitSources(map[string]int32{outbox: harness.Partitions, changes: harness.Partitions, plain: 1})
	counts := scenario.Tally(want)
	counts.Closed = nil // the captured deliveries ended more than a day before the event of P-1
	d.RequireExact(counts, one)
	for id, status := range want {
		d.AwaitStatus(one, id, status)
	}
	require.EqualValues(t, 1, d.DeadLetters()["unknown_schema"])
	d.MustRun([]string{"verify", "--from=events"})
}

func fixture(t *testing.T, prefix string) codecstest.Fixture {
	t.Helper()
	for _, f := range codecstest.Fixtures() {
		if strings.HasPrefix(f.Name, prefix) {
			return f
		}
	}
	t.Fatal("there is no capture " + prefix)
	return codecstest.Fixture{}
}

// inAvro returns the records of a capture as Connect writes them with an Avro converter. A
// payload of the outbox is expanded before that, and its key stays text, as Debezium's
// manual has it. What can not be expanded stays as it is.
func inAvro(t *testing.T, r *registry.Registry, f codecstest.Fixture, topic string, isOutbox bool) []kafka.Record {
	t.Helper()
	records := scenario.AsCaptured(f, topic)
	var converted []int // places in records
	var in []registry.Record
	for i, record := range records {
		if record.Value == nil {
			continue
		}
		one := registry.Record{Topic: topic, Key: record.Key, Value: record.Value}
		if isOutbox {
			if one.Key, one.Value = nil, expanded(t, record.Value); one.Value == nil {
				continue
			}
		}
		in, converted = append(in, one), append(converted, i)
	}
	out, err := r.ToAvro(t.Context(), in)
	require.NoError(t, err)
	require.NotEmpty(t, out)
	for i, place := range converted {
		require.Zero(t, out[i].Value[0], "it has no frame")
		records[place].Value = out[i].Value
		if isOutbox {
			var key struct{ Payload string }
			require.NoError(t, json.Unmarshal(records[place].Key, &key))
			records[place].Key = []byte(key.Payload)
		} else {
			records[place].Key = out[i].Key
		}
	}
	return records
}

// expanded returns the payload of an outbox record as a structure with its schema, nil if
// that is no JSON.
func expanded(t *testing.T, value []byte) []byte {
	t.Helper()
	var around struct{ Payload string }
	var payload map[string]any
	require.NoError(t, json.Unmarshal(value, &around))
	if json.Unmarshal([]byte(around.Payload), &payload) != nil {
		return nil
	}
	var fields []map[string]any
	for _, name := range slices.Sorted(maps.Keys(payload)) {
		if text, ok := payload[name].(string); ok {
			fields = append(fields, map[string]any{"field": name, "type": "string", "optional": true})
			payload[name] = text
		} else {
			delete(payload, name)
		}
	}
	out, err := json.Marshal(map[string]any{
		"schema":  map[string]any{"type": "struct", "name": "orders.Payload", "fields": fields, "optional": false},
		"payload": payload,
	})
	require.NoError(t, err)
	return out
}
