//go:build e2e

package service_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Four sources whose records do not lie where their delivery belongs: keyed by
// order, placed by another hash, an outbox without keys, and events in batches. All have
// other numbers of partitions than the input, and a fifth does not exist. Each event
// reaches the input exactly once although a replica is killed again and again.
func TestSourcesAreRepublishedExactlyOnce(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	byOrder, byHash, outbox, batches := d.Topic("by-order"), d.Topic("by-hash"), d.Topic("outbox"), d.Topic("batches")
	require.NoError(t, d.Client.CreateTopics(t.Context(),
		kafka.Topic{Name: byOrder, Partitions: 3}, kafka.Topic{Name: byHash, Partitions: 5}, kafka.Topic{Name: outbox, Partitions: 1}, kafka.Topic{Name: batches, Partitions: 2}))
	sources := fmt.Sprintf("--sources=%s,%s,%s,%s,%s", d.Topic("missing"), byOrder, byHash, outbox, batches)
	one, two := d.Serve("one", sources), d.Serve("two", sources)
	harness.AwaitReady(t, one, two)

	const each = 3000
	var records []kafka.Record
	for i := range each {
		id, order := fmt.Sprintf("A-%d", i), fmt.Sprintf("O-%d", i)
		for s, status := range []string{"CREATED", "ASSIGNED"} {
			records = append(records, kafka.Record{
				Topic: byOrder, Partition: int32((i + s) % 3), Key: []byte(order),
				Value: fmt.Appendf(nil, `{"delivery_id":%q,"order_id":%q,"status":%q,"occurred_at":%d}`, id, order, status, harness.BaseTime.UnixMilli()+int64(s)),
			})
		}
		if i%10 == 0 {
			records = append(records, kafka.Record{Topic: byOrder, Partition: int32(i % 3), Key: []byte(order), Value: []byte("no event")})
		}
		records = append(records, kafka.Record{
			Topic: outbox, Headers: []kafka.Header{{Key: "id", Value: fmt.Appendf(nil, "e-%d", i)}},
			Value: fmt.Appendf(nil, `"{\"deliveryId\":\"C-%d\",\"status\":\"DELIVERED\",\"occurredAt\":%d}"`, i, harness.BaseTime.UnixMilli()),
		})
	}
	for i := range each / 10 {
		event := func(status string, later int) string {
			return fmt.Sprintf(`{"delivery_id":"B-%d","status":%q,"occurred_at":%d}`, i, status, harness.BaseTime.UnixMilli()+int64(later))
		}
		records = append(records, kafka.Record{
			Topic: batches, Partition: int32(i % 2), Value: fmt.Appendf(nil, `[%s,%s,%s]`, event("PICKED_UP", 2), event("CREATED", 0), event("ASSIGNED", 1)),
		})
	}
	// At a pace that outlasts the restarts: placed by librdkafka's hash.
	simulation := d.Simulate("--events-topic="+byHash, "--key-partitioner=crc32", "--events=60000", "--deliveries=10000", "--seed=5", "--rate=8000",
		"--duplicates=0.05", "--out-of-order=0.1")
	for round := range 3 {
		d.Produce(records[len(records)*round/3 : len(records)*(round+1)/3]...)
		require.NoError(t, one.Kill())
		require.NoError(t, one.Start())
		harness.AwaitReady(t, one)
	}
	truth := simulation.Wait(t)

	// Everything has been read, and the input has each event once.
	d.AwaitSources(map[string]int32{byOrder: 3, byHash: 5, outbox: 1, batches: 2})
	republished := map[string]int{}
	log, err := d.Client.ReadAll(t.Context(), d.Events())
	require.NoError(t, err)
	for p, events := range log {
		for _, e := range events {
			require.Equal(t, kafka.JavaPartition(e.Key, harness.Partitions), int32(p))
			if e.Value == nil {
				continue // the checkpoint of an idle partition
			}
			from := harness.Header(e, "deliverystat.source.topic") + "/" + harness.Header(e, "deliverystat.source.partition") + "/" + harness.Header(e, "deliverystat.source.offset") +
				"/" + harness.Header(e, "deliverystat.source.index")
			republished[from]++
			require.Equal(t, 1, republished[from], from)
		}
	}
	require.Len(t, republished, 2*each+each+3*each/10+int(truth.Events))

	want := truth
	want.Counts["ASSIGNED"] += each
	want.Counts["PICKED_UP"] += each / 10
	want.Live += each + each/10
	want.Closed["DELIVERED"] += each
	d.RequireExact(want, one, two)

	// What was rejected is kept with the coordinates of its source.
	letters, err := d.Client.ReadAll(t.Context(), d.Topic("delivery-events-dead-letter"))
	require.NoError(t, err)
	source, err := d.Client.ReadAll(t.Context(), byOrder)
	require.NoError(t, err)
	rejected := 0
	for _, all := range letters {
		for _, letter := range all {
			rejected++
			require.Equal(t, byOrder, harness.Header(letter, "__connect.errors.topic"))
			p, err := strconv.Atoi(harness.Header(letter, "__connect.errors.partition"))
			require.NoError(t, err)
			offset, err := strconv.Atoi(harness.Header(letter, "__connect.errors.offset"))
			require.NoError(t, err)
			require.Equal(t, "no event", string(letter.Value))
			require.Equal(t, string(source[p][offset].Value), string(letter.Value))
			require.Equal(t, string(source[p][offset].Key), string(letter.Key))
		}
	}
	require.Equal(t, each/10, rejected)
	requireSourceMetrics(d, outbox, one, two)
}

// requireSourceMetrics requires that a source has a delay of its own.
func requireSourceMetrics(d *harness.Deployment, source string, replicas ...*replica.Replica) {
	d.T.Helper()
	observed := 0.0
	for _, r := range replicas {
		m, err := r.Metrics(d.T.Context())
		require.NoError(d.T, err)
		observed += m[`deliverystat_source_delay_seconds_count{source="`+source+`"}`]
	}
	require.Positive(d.T, observed)
}
