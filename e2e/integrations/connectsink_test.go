//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/debezium"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// The sink reads keys as JSON, and drops the copies as the manual advises. Connect converts a key before any filter sees
// the record, so a copy with the plain delivery ID as its key would stop the sink.
func TestAConnectSinkOnTheInputSkipsTheCopies(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	const events = 60
	for i := range events {
		record := d.Record(fmt.Sprint("D-", i), "CREATED", 0)
		record.Key = [][]byte{nil, []byte(strconv.Quote(fmt.Sprint("order-", i))), fmt.Appendf(nil, `{"order":%d}`, i)}[i%3]
		record.Partition = int32(i % harness.Partitions)
		d.Produce(record)
	}
	d.RequireExact(harness.Truth{Counts: map[string]int64{"CREATED": events}, Live: events}, r)
	for p := range int32(harness.Partitions) { // the sink reaches these only beyond all copies
		d.Produce(kafka.Record{Topic: d.Events(), Partition: p, Value: []byte(`"end"`)})
	}

	worker, err := debezium.New(t.Context(), t.TempDir(), d.Cluster.Addresses(), d.Prefix)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, worker.Kill()) })
	require.NoError(t, worker.Start(t.Context()))
	lake := filepath.Join(t.TempDir(), "lake")
	config, err := json.Marshal(map[string]string{
		"connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector", "topics": d.Events(), "file": lake,
		"key.converter": "org.apache.kafka.connect.json.JsonConverter", "key.converter.schemas.enable": "false",
		"value.converter": "org.apache.kafka.connect.storage.StringConverter",
		"transforms":      "skip", "transforms.skip.type": "org.apache.kafka.connect.transforms.Filter", "transforms.skip.predicate": "copy",
		"predicates": "copy", "predicates.copy.type": "org.apache.kafka.connect.transforms.predicates.HasHeaderKey",
		"predicates.copy.name": "deliverystat.forwarded",
	})
	require.NoError(t, err)
	harness.Eventually(t, "the worker takes the sink", func() (string, bool) {
		_, err := worker.Do(t.Context(), http.MethodPut, "/connectors/lake/config", config)
		return fmt.Sprint(err), err == nil
	})

	var written string
	harness.Eventually(t, "the sink has read every partition to its end", func() (string, bool) {
		state, _ := worker.Running(t.Context(), "lake")
		require.NotContains(t, state, "FAILED")
		content, _ := os.ReadFile(lake) // it does not exist at first
		written = string(content)
		return state, strings.Count(written, `"end"`) == harness.Partitions
	})
	require.Equal(t, events, strings.Count(written, "delivery_id"))
	requireKeysOfOriginals(d, events)
	d.MustRun([]string{"verify"}, "--from=events")
}

func requireKeysOfOriginals(d *harness.Deployment, copies int) {
	log, err := d.Client.ReadAll(d.T.Context(), d.Events())
	require.NoError(d.T, err)
	keys := map[string][]byte{}
	for _, r := range slices.Concat(log...) {
		keys[fmt.Sprintf("%d/%d/%d", r.Partition, r.Offset, r.Timestamp.UnixMilli())] = r.Key
	}
	for _, r := range slices.Concat(log...) {
		if original := harness.Header(r, "deliverystat.forwarded"); original != "" {
			require.Equal(d.T, keys[original], r.Key) // which tells a null key from an empty one
			copies--
		}
	}
	require.Zero(d.T, copies)
}
