package profile_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

func TestProfileCheckReadsATopicAsASource(t *testing.T) {
	brokers := kafkatest.StartBroker(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers), kgo.DefaultProduceTopic("parcels"))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	_, err = kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, nil, "parcels")
	require.NoError(t, err)
	sent := time.Now().UTC().Truncate(time.Second).Add(-2 * time.Hour)
	record := func(key, status, value string) *kgo.Record {
		return &kgo.Record{Key: []byte(key), Value: []byte(value), Timestamp: sent, Headers: []kgo.RecordHeader{{Key: "state", Value: []byte(status)}}}
	}
	require.NoError(t, client.ProduceSync(t.Context(),
		record("P-1", "CREATED", `{"status":"CREATED","occurred_at":1796000400,"at":"`+sent.Add(time.Hour).Format(time.RFC3339)+`"}`),
		record("P-2", "PICKED_UP", `{"weight":2}`),
	).FirstErr())
	profile := filepath.Join(t.TempDir(), "mine.yaml")
	clitest.WriteFile(t, profile, "name: mine\nevent: {delivery_id: $key, status: $header.state, occurred_at: [at, $record]}\n")
	check := func(args ...string) clitest.Outcome {
		return clitest.Invoke(t, append([]string{"profile", "check", "--topic=parcels", "--kafka-brokers=" + brokers}, args...)...)
	}

	got := check(profile)
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "2 records: 1 event, 0 ignored, 1 rejected\n    future: 1, the first in partition 0, offset 0: ")

	got = check(profile, "--last=1")
	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "partition 0, offset 1: P-2 PICKED_UP at "+sent.Format(time.RFC3339)+"\n1 record: 1 event,")

	got = check("built-in") // unlike in a file, a key is the delivery ID only if the profile says so
	require.Contains(t, got.Stdout, "2 records: 0 events, 0 ignored, 2 rejected\n")

	got = check(profile, "--sample=events.jsonl")
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: profile check: specify either --sample or --topic"}, got.Lines())
}

func TestProfileCheckReadsAsManyRecordsOfUnequalPartitionsAsAsked(t *testing.T) {
	brokers := kafkatest.StartBroker(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	var records []*kgo.Record
	for topic, sizes := range map[string][]int{"parcels": {70, 0, 43}, "returns": {2, 25}} {
		kafkatest.MakeTopic(t, brokers, topic, int32(len(sizes)), nil)
		for partition, size := range sizes {
			for range size {
				event := fmt.Appendf(nil, `{"delivery_id":"P-%d","status":"CREATED","occurred_at":1700000000}`, len(records))
				records = append(records, &kgo.Record{Topic: topic, Partition: int32(partition), Value: event})
			}
		}
	}
	require.NoError(t, client.ProduceSync(t.Context(), records...).FirstErr())
	expired := kadm.Offsets{}
	expired.AddOffset("parcels", 2, 40, -1)
	_, err = kadm.NewClient(client).DeleteRecords(t.Context(), expired)
	require.NoError(t, err)

	// Each of the four partitions with records contributes at least one record.
	for last, want := range map[int]int{1: 4, 25: 25, 99: 99, 100: 100, 101: 100} {
		got := clitest.Invoke(t, "profile", "check", "built-in", "--topic=parcels,returns", "--kafka-brokers="+brokers,
			fmt.Sprint("--last=", last))
		require.Contains(t, got.Stdout, fmt.Sprintf("\n%d records: %[1]d events,", want), "--last=%d", last)
	}
}

func TestProfileCheckReportsTimesThatContradictTheLog(t *testing.T) {
	sample, profile := filepath.Join(t.TempDir(), "changes.jsonl"), filepath.Join(t.TempDir(), "mine.yaml")
	const change = `{"op":%q,"after":{"no":7,"state":%q,"began":"2026-03-14T09:00:0%dZ"},"source":{"connector":"postgresql","ts_ms":177347881%d000,"lsn":%[4]d}}` + "\n"
	check := func(op, occurredAt string) clitest.Outcome {
		clitest.WriteFile(t, sample, fmt.Sprintf(change, "c", "ASSIGNED", 5, 1)+fmt.Sprintf(change, op, "PICKED_UP", 4, 2))
		clitest.WriteFile(t, profile, "name: mine\nevent: {delivery_id: no, status: state, occurred_at: "+occurredAt+"}\n")
		return clitest.Invoke(t, "profile", "check", profile, "--sample="+sample)
	}

	got := check("u", "began")
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stderr, `"7" counts as ASSIGNED, but its last commit has PICKED_UP. Put $commit first`)
	require.Equal(t, 0, check("u", "[$commit, began]").Code)
	require.Equal(t, 0, check("c", "began").Code, "a history may be inserted in any order")
}
