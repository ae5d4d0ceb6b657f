//go:build e2e

package integrations_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// tooSlow is longer than a broker waits for a remote read by default.
const tooSlow = 700 * time.Millisecond

// A broker responds without a batch when a remote read is slow, or its quota is used up.
func TestTieredStorage(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for periodic tasks of the broker
	cluster, err := broker.StartTiered(t.Context(), t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, cluster.Close())
		if t.Failed() {
			harness.KeepLog(t, "broker", cluster.LogFile(1))
		}
	})
	heal := func(t *testing.T) {
		require.NoError(t, cluster.DelayReads(0))
		require.NoError(t, cluster.LimitReads(t.Context(), math.MaxInt64))
	}
	// The faults affect the whole broker, so the subtests take turns.
	underEachFault := func(t *testing.T, test func(*testing.T)) {
		t.Run("slow reads", func(t *testing.T) {
			defer heal(t)
			require.NoError(t, cluster.DelayReads(tooSlow, 0))
			test(t)
		})
		t.Run("quota", func(t *testing.T) {
			defer heal(t)
			require.NoError(t, cluster.LimitReads(t.Context(), 30_000))
			test(t)
		})
	}

	t.Run("archive", func(t *testing.T) {
		d := harness.NewDeploymentOn(t, cluster.Cluster)
		at := noon(1)
		offload(d, cluster, d.Topic("delivery-summaries"), 1, summaryRecords(d, 5000, at))
		underEachFault(t, func(t *testing.T) {
			folder := t.TempDir()

			result := d.Run([]string{"archive"}, "--to="+folder, "--since="+at.Format(time.DateOnly))

			require.Zero(t, result.ExitCode, result.Stderr)
			rows, err := parquet.ReadFile[archived](dayFile(folder, at))
			require.NoError(t, err)
			require.Equal(t, 5000, len(rows)) //nolint:testifylint // Len would print them all
		})
	})

	t.Run("verify", func(t *testing.T) {
		d := harness.NewDeploymentOn(t, cluster.Cluster)
		offload(d, cluster, d.Events(), 2, liveEvents(d, 5000, 2))
		d.CreateTopics()
		r := d.Serve("one")
		awaitLive(t, r, 5000)
		underEachFault(t, func(t *testing.T) {
			result := d.Run([]string{"verify"}, "--from=events")

			require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
		})
	})

	t.Run("serve", func(t *testing.T) {
		underEachFault(t, func(t *testing.T) {
			d := harness.NewDeploymentOn(t, cluster.Cluster)
			offload(d, cluster, d.Events(), 2, liveEvents(d, 5000, 2))
			d.CreateTopics()

			awaitLive(t, d.Serve("one"), 5000)
		})
		t.Run("no read succeeds", func(t *testing.T) {
			defer heal(t)
			d := harness.NewDeploymentOn(t, cluster.Cluster)
			offload(d, cluster, d.Events(), 1, liveEvents(d, 200, 1))
			d.CreateTopics()
			require.NoError(t, cluster.DelayReads(tooSlow))

			r := d.Serve("one")

			harness.Eventually(t, "the log names the offset that cannot be read", func() (string, bool) {
				if counts, err := r.Counts(t.Context(), ""); err == nil { // 503 claims nothing
					require.Equal(t, "0:0", counts.AsOf.Position)
					require.True(t, counts.AsOf.Stale, "%+v", counts.AsOf)
				}
				log := harness.FullLog(t, r)
				return log, strings.Contains(log, d.Events()+"/0 at offset 0: the broker returned no records")
			})
			// A restart makes an offset that was skipped permanent.
			_, err := r.Stop()
			require.NoError(t, err)
			heal(t)
			require.NoError(t, r.Start())
			awaitLive(t, r, 200)
		})
	})
}

// The procedure in docs/reference/upgrade-notes.md runs as printed.
func TestAnIncompleteArchiveIsFoundAndRepaired(t *testing.T) {
	t.Parallel()
	duckdb, err := exec.CommandContext(t.Context(), "../external/duckdb/install").Output()
	require.NoError(t, err, "installing DuckDB")
	d := harness.NewDeployment(t)
	d.CreateTopics("--partitions=1")
	for daysAgo := 3; daysAgo > 0; daysAgo-- {
		d.Produce(summaryRecords(d, 100, noon(daysAgo))...)
	}
	folder, bin := t.TempDir(), t.TempDir()
	require.NoError(t, os.Symlink(string(harness.Binary), filepath.Join(bin, "deliverystat")))
	require.NoError(t, os.Symlink(strings.TrimSpace(string(duckdb)), filepath.Join(bin, "duckdb")))
	shell := func(script string) {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir = folder
		cmd.Env = append(cmd.Environ(), "PATH="+bin+":"+os.Getenv("PATH"),
			"DELIVERYSTAT_KAFKA_BROKERS="+d.Cluster.Addresses(), "DELIVERYSTAT_TOPIC_PREFIX="+d.Prefix)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	example := func(name string) string {
		blocks, err := guide.Examples("../../docs/reference/upgrade-notes.md", name)
		require.NoError(t, err)
		return blocks[0]
	}
	shell("deliverystat archive --to=archive")
	file := dayFile(filepath.Join(folder, "archive"), noon(2))
	complete, err := os.ReadFile(file)
	require.NoError(t, err)
	dropRows(t, file, 7)
	shell("deliverystat archive --to=archive") // which does not notice

	shell(example("find-incomplete"))

	found, err := os.ReadFile(filepath.Join(folder, "incomplete.csv"))
	require.NoError(t, err)
	require.Equal(t, noon(2).Format(time.DateOnly)+",7", strings.TrimSpace(string(found)))

	shell(example("repair-incomplete"))

	repaired, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, complete, repaired)
}

// dropRows removes the first rows of a file and keeps its offsets, as a skipped fetch did.
func dropRows(t *testing.T, path string, n int64) {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	file, err := parquet.OpenFile(bytes.NewReader(content), int64(len(content)))
	require.NoError(t, err)
	var out bytes.Buffer
	writer := parquet.NewGenericWriter[any](&out, file.Schema())
	for _, kv := range file.Metadata().KeyValueMetadata {
		writer.SetKeyValueMetadata(kv.Key, kv.Value)
	}
	rows := parquet.NewGenericReader[any](file)
	require.NoError(t, rows.SeekToRow(n))
	_, err = parquet.CopyRows(writer, rows)
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	require.NoError(t, os.WriteFile(path, out.Bytes(), 0o600))
}

// noon returns the middle of a day that archive counts as complete. noon(1) is in the last such day.
func noon(daysAgo int) time.Time {
	return completeUntil.AddDate(0, 0, -daysAgo).Add(12 * time.Hour)
}

func dayFile(folder string, day time.Time) string {
	return filepath.Join(folder, day.Format("dt="+time.DateOnly), "delivery-summaries.parquet")
}

// randomID does not compress, so that reading records uses up a quota.
func randomID() string { return rand.Text() + rand.Text() + rand.Text() + rand.Text() }

func summaryRecords(d *harness.Deployment, n int, at time.Time) []kafka.Record {
	records := make([]kafka.Record, n)
	for i := range records {
		id := randomID()
		records[i] = kafka.Record{Topic: d.Topic("delivery-summaries"), Timestamp: at, Key: []byte(id), Value: fmt.Appendf(nil,
			`{"delivery_id":%q,"outcome":"DELIVERED","status":"DELIVERED","opened_at":%[2]q,"closed_at":%[2]q}`, id, at.Format(time.RFC3339))}
	}
	return records
}

func liveEvents(d *harness.Deployment, n int, partitions int32) []kafka.Record {
	records, at := make([]kafka.Record, n), noon(1)
	for i := range records {
		id := randomID()
		records[i] = kafka.Record{
			Topic: d.Events(), Partition: kafka.JavaPartition([]byte(id), partitions), Timestamp: at, Key: []byte(id),
			Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":"PICKED_UP","occurred_at":%q}`, id, at.Format(time.RFC3339)),
		}
	}
	return records
}

// offload creates a topic with these records, and waits until they are only in the remote tier.
func offload(d *harness.Deployment, cluster *broker.Tiered, topic string, partitions int32, records []kafka.Record) {
	d.T.Helper()
	require.NoError(d.T, d.Client.CreateTopics(d.T.Context(), kafka.Topic{Name: topic, Partitions: partitions, Configs: map[string]string{
		"remote.storage.enable": "true", "local.retention.ms": "1000", "retention.ms": "-1",
	}}))
	for batch := range slices.Chunk(records, 100) { // a fetch returns whole batches
		d.Produce(batch...)
	}
	harness.Eventually(d.T, topic+" is offloaded", func() (string, bool) {
		n, err := cluster.LocalOffsets(d.T.Context(), topic)
		return fmt.Sprintf("%d local offsets, %v", n, err), err == nil && n == 0
	})
}

// awaitLive waits until all events are counted. Until then, no response may claim that they are.
func awaitLive(t *testing.T, r *replica.Replica, want int64) {
	t.Helper()
	harness.Eventually(t, "the counts are current", func() (string, bool) {
		counts, err := r.Counts(t.Context(), "")
		if err != nil {
			return err.Error(), false
		}
		current := counts.AsOf.LagRecords == 0 && !counts.AsOf.Stale
		if current {
			require.Equal(t, want, counts.Live, "%+v", counts.AsOf)
		}
		return fmt.Sprintf("%d live, %+v", counts.Live, counts.AsOf), current
	})
}
