//go:build chaos

package chaos_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/registry"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Whatever happens to the producers' topic, every response equals what they have had acknowledged, or
// is stale, or has the warning that names the cause. E2E_BINARY names another binary to test.
func TestAResponseIsCorrectOrSaysWhyNot(t *testing.T) {
	cluster, err := broker.StartProxied(t.Context(), t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })

	const source, input, quick, slow = true, false, true, false
	for i, fault := range []struct {
		name          string
		source, quick bool
		inject        func(*shop)
	}{
		{"source offsets reset", source, quick, resetOffsets},
		{"input offsets reset", input, slow, resetOffsets},
		{"source records deleted", source, slow, func(s *shop) { deleteRecords(s, false) }},
		{"source records and offsets deleted", source, quick, func(s *shop) { deleteRecords(s, true) }},
		{"input records deleted", input, slow, func(s *shop) { deleteRecords(s, false) }},
		{"input records and offsets deleted", input, slow, func(s *shop) { deleteRecords(s, true) }},
		{"retention overtakes a running source", source, slow, overtake},
		{"retention overtakes a running input", input, slow, overtake},
		{"source partitions added", source, slow, addSourcePartitions},
		{"input partitions added", input, slow, addInputPartitions},
		{"second partitioner on a source", source, quick, secondPartitionerOnSource},
		{"second partitioner on the input", input, quick, secondPartitionerOnInput},
		{"second partitioner on a named input", input, quick, secondPartitionerOnUsersInput},
		{"source deleted", source, quick, deleteSource},
		{"registry outage", source, slow, registryOutage},
		{"write quota", source, slow, writeQuota},
		{"silent source partitions", source, quick, silentPartitions},
		{"silent input partitions", input, slow, silentPartitions},
		{"unlisted status and wrong clock", source, quick, strangeEvents},
		{"a release without time zones", source, quick, badRelease},
		{"a small shop whose events are all rejected", source, slow, smallShop},
		{"a connector's backlog", source, slow, connectorBacklog},
		{"a closing by hand during an outage", source, slow, closingDuringOutage},
		{"the table loses its first rows", source, quick, tableLosesRows},
		{"a broker loses a part of a transaction", source, slow, halfCommit},
		{"a source is removed", source, slow, removeSource},
		{"a wrong time zone", source, slow, wrongZone},
		{"a quiet night and a rolling restart", source, slow, quietNight},
	} {
		t.Run(fault.name, func(t *testing.T) {
			t.Parallel()
			if !fault.quick {
				harness.AllowLongWaits(t)
			}
			fault.inject(newShop(t, cluster, fmt.Sprintf("shop%d-", i), fault.source))
		})
	}
}

func deliver(s *shop) { s.send(kafka.JavaPartition, s.events(100, "DELIVERED", -time.Hour)) }

func resetOffsets(s *shop) {
	reset := func(next []int64) {
		s.onEmptyGroup(func() error { return s.Client.ResetOffsets(s.T.Context(), s.group, s.topic, next) })
	}
	const cause = "events_skipped/offset_reset"
	s.open()
	before := s.ends()
	s.whileDown(func() {
		deliver(s)
		reset(s.ends())
		s.await("the API-only replica is stale", "", func(j *checkedResponse) bool { return j.AsOf.Stale })
	})
	require.EqualValues(s.T, 100, s.expectWarning(cause).Count)
	if len(s.flags) > 0 { // in the input, explain finds the skipped event itself
		require.Contains(s.T, s.command("explain", "D-1"), "events_skipped")
	}

	listed := s.command("warnings", "list")
	for p, offset := range before {
		require.Contains(s.T, listed, fmt.Sprintf("\n%s,%d,%d\n", s.topic, p, offset))
	}

	s.repair(s.expectWarning(cause), 1)
	s.expectRepaired(cause)
	s.whileDown(func() { reset(before) })
	s.expectRepaired(cause)
	s.whileDown(func() { reset(s.ends()) }) // skips nothing
	s.expectExact()
	s.expectRepaired(cause)
}

func trim(s *shop) {
	for p, end := range s.ends() {
		require.NoError(s.T, s.Client.DeleteRecords(s.T.Context(), s.topic, int32(p), end))
	}
}

func deleteRecords(s *shop, andOffsets bool) {
	const cause = "events_lost/retention"
	s.open()
	s.whileDown(func() {
		deliver(s)
		trim(s)
		if andOffsets {
			s.onEmptyGroup(func() error { return s.Client.DeleteGroup(s.T.Context(), s.group) })
		}
		s.await("the API-only replica is stale", "", func(j *checkedResponse) bool { return j.AsOf.Stale })
	})
	require.EqualValues(s.T, 100, s.expectWarning(cause).Count)
	s.whileDown(func() { require.NoError(s.T, s.workers[0].WipeDisk()) })
	require.EqualValues(s.T, 100, s.expectWarning(cause).Count, "after a restart")
	require.Contains(s.T, s.exits(1, "verify", "--from=events"), "events_lost")

	deliver(s)
	s.command("warnings", "acknowledge", "events_lost", "--by=on-call", "--note=published again")
	s.expectRepaired(cause)
	require.Contains(s.T, s.command("warnings", "list"), "acknowledged by on-call")
	s.command("verify", "--from=events")
}

func overtake(s *shop) {
	s.open()
	for _, one := range s.workers {
		require.NoError(s.T, one.Pause())
	}
	// Without the transaction, the response to a pending fetch could save the events.
	events := s.events(100, "DELIVERED", -time.Hour)
	commit, err := s.Client.BeginTransaction(s.T.Context(), s.Prefix+"producer", s.records(kafka.JavaPartition, events)...)
	require.NoError(s.T, err)
	trim(s)
	require.NoError(s.T, commit())
	s.acknowledged(events)
	for _, one := range s.workers {
		require.NoError(s.T, one.Resume())
	}
	s.expectWarning("events_lost/retention")
}

func addPartitions(s *shop) {
	s.open()
	s.partitions += 2
	require.NoError(s.T, s.Client.AddPartitions(s.T.Context(), s.topic, s.partitions))
	deliver(s)
}

func addSourcePartitions(s *shop) {
	addPartitions(s)
	s.expectExact()
}

func addInputPartitions(s *shop) {
	addPartitions(s)
	s.expectStale("input_repartitioned/")
}

// The second producer is transactional too: the markers that end its topic are no lag.
func secondPartitionerOnSource(s *shop) {
	s.open()
	events := s.events(200, "DELIVERED", -time.Hour)
	_, err := s.Client.ProduceTransaction(s.T.Context(), s.Prefix+"producer", true, s.records(kafka.CRC32Partition, events)...)
	require.NoError(s.T, err)
	s.acknowledged(events)
	s.expectExact()
}

// The events are forwarded. No response may pass for current between an original and its copy.
func secondPartitionerOnInput(s *shop) {
	s.open()
	s.send(kafka.CRC32Partition, s.events(100, "PICKED_UP", -2*time.Hour))
	s.expectExact()
	s.whileDown(func() { s.send(kafka.CRC32Partition, s.events(200, "DELIVERED", -time.Hour)) })
	s.expectExact()
}

func secondPartitionerOnUsersInput(s *shop) {
	const cause = "events_misplaced/wrong_partition"
	s.topic = s.Prefix + "parcels"
	s.Input, s.flags = s.topic, []string{"--events-topic=" + s.topic}
	s.inputFlags = s.flags
	s.command("topics", "create", "--partitions=4", "--replication-factor=1")
	s.open()
	s.send(kafka.CRC32Partition, s.events(20, "DELIVERED", -time.Hour))
	require.Contains(s.T, s.expectWarning(cause).Detail, "partitioner=murmur2_random")

	s.command("dead-letters", "replay", "--reason=wrong_partition")
	s.acknowledged(nil)
	s.command("warnings", "acknowledge", "events_misplaced", "--by=on-call")
	s.expectRepaired(cause)

	s.send(kafka.CRC32Partition, s.events(40, "DELIVERED", -time.Hour)[20:])
	s.expectWarning(cause)
}

func deleteSource(s *shop) {
	s.open()
	s.whileDown(func() {
		deliver(s)
		require.NoError(s.T, s.Client.DeleteTopic(s.T.Context(), s.topic))
		s.expectStale("source_unavailable/not_found")
	})
	harness.AwaitReady(s.T, s.workers...)
	s.await("restarted replicas are stale too", "source_unavailable/not_found", func(j *checkedResponse) bool { return j.AsOf.Stale && j.warning != nil })

	require.NoError(s.T, s.Client.CreateTopics(s.T.Context(), kafka.Topic{Name: s.topic, Partitions: s.partitions}))
	s.expectWarning("events_lost/topic_replaced")
}

func registryOutage(s *shop) {
	ctx := s.T.Context()
	r, err := registry.New(ctx, s.T.TempDir())
	require.NoError(s.T, err)
	require.NoError(s.T, r.Start(ctx))
	s.T.Cleanup(func() { _ = r.Stop(ctx) }) // it may be down already
	s.open("--schema-registry-url=" + r.URL())

	events := s.events(100, "DELIVERED", -time.Hour)
	records := s.records(kafka.JavaPartition, events)
	var plain []registry.Record
	for _, record := range records {
		plain = append(plain, registry.Record{Topic: s.topic, Value: fmt.Appendf(nil, `{"schema":{"type":"struct","name":"Event","fields":[`+
			`{"field":"delivery_id","type":"string"},{"field":"status","type":"string"},{"field":"occurred_at","type":"string"}]},"payload":%s}`, record.Value)})
	}
	avro, err := r.ToAvro(ctx, plain)
	require.NoError(s.T, err)
	for i := range records {
		records[i].Value = avro[i].Value
	}
	require.NoError(s.T, r.Stop(ctx))
	s.produce(records, events)
	require.EqualValues(s.T, 100, s.expectStale("source_unavailable/stalled").AsOf.LagRecords)
	require.EqualValues(s.T, 100, s.requireGauges("source_unavailable").By("deliverystat_source_lag_records", "source")[s.topic])

	require.NoError(s.T, r.Start(ctx))
	s.expectExact()
}

func writeQuota(s *shop) {
	s.open()
	for _, one := range s.workers {
		require.NoError(s.T, s.Client.SetWriteQuota(s.T.Context(), "deliverystat-"+one.Name, 128<<10))
	}
	s.send(kafka.JavaPartition, s.events(150_000, "ASSIGNED", -time.Hour))
	s.await("the backlog makes responses stale", "", func(j *checkedResponse) bool { return j.AsOf.Stale && j.AsOf.LagRecords > 0 })
	s.expectExact()
}

// After a weekend one partition gets an event. What the others closed on Friday is out of the window.
func silentPartitions(s *shop) {
	s.open()
	s.send(kafka.JavaPartition, s.events(100, "DELIVERED", -72*time.Hour))
	s.expectExact()
	s.send(kafka.JavaPartition, s.events(101, "DELIVERED", 0)[100:])
	s.expectExact()
}

func strangeEvents(s *shop) {
	s.open()
	s.send(kafka.JavaPartition, s.events(50, "IN_LOCKER", -2*time.Hour))
	s.await("responses name the status", "unknown_statuses/", func(j *checkedResponse) bool {
		return j.current && j.warning != nil && j.warning.Count == 50 && slices.Equal(j.warning.Statuses, []string{"IN_LOCKER"})
	})
	deliver(s)
	s.expectExact()

	s.send(kafka.JavaPartition, s.events(151, "ASSIGNED", 45*time.Minute)[150:])
	require.Contains(s.T, s.expectWarning("stream_time_ahead/future_event").Detail, `"D-150"`)
}
