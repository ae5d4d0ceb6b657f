//go:build e2e

package integrations_test

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/s3"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/process"
)

// finished is how many days the summaries of a test are spread over, up to completeUntil.
const finished = 5

// archiveMargin is how long after its end archive counts a day as complete; see docs/reference/archive.md.
const archiveMargin = 15 * time.Minute

// completeUntil is the end of the last day that archive counts as complete. The clock is read once, because the days
// of a test must stay the same when midnight passes. A day that becomes complete later has no summaries of the test.
var completeUntil = time.Now().UTC().Add(-archiveMargin).Truncate(24 * time.Hour)

// finishedDays returns the folders of the days that the summaries of a test are spread over, the oldest first.
func finishedDays() (folders []string) {
	for n := range finished {
		folders = append(folders, completeUntil.AddDate(0, 0, n-finished).Format("dt="+time.DateOnly))
	}
	return folders
}

// archived is one row of an archive, as far as the tests look at it.
type archived struct {
	ID        string `parquet:"delivery_id,optional"`
	Outcome   string `parquet:"outcome,optional"`
	Partition int32  `parquet:"kafka_partition"`
	Offset    int64  `parquet:"kafka_offset"`
}

// republish writes summaries into the topic of another installation, with timestamps spread over some days.
// Between them are those of transactions that are aborted in the end, and the last ones are in a transaction.
// All markers have the time of today, since brokers stamp them, so they come last. One partition has nothing
// on the last days.
func republish(t *testing.T, summaries [][]kafka.Record) *harness.Deployment {
	t.Helper()
	d := harness.NewDeployment(t)
	topic := d.Topic("delivery-summaries")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: int32(len(summaries))}))
	for p, records := range summaries {
		days := finished
		if p == 0 {
			days = 2
		}
		for i := range records {
			since := time.Duration(float64(days)*24*float64(time.Hour)*float64(i)/float64(len(records))) - finished*24*time.Hour
			records[i].Topic, records[i].Timestamp = topic, completeUntil.Add(since)
		}
		parts := slices.Collect(slices.Chunk(records, 1+len(records)/4))
		require.Len(t, parts, 4)
		abortedIDs := []string{fmt.Sprintf("%s%d-a", d.Prefix, p), fmt.Sprintf("%s%d-b", d.Prefix, p)}
		d.Produce(parts[0]...)
		require.NoError(t, d.Client.HoldTransaction(t.Context(), abortedIDs[0], parts[0]...))
		d.Produce(parts[1]...)
		require.NoError(t, d.Client.HoldTransaction(t.Context(), abortedIDs[1], parts[1]...))
		d.Produce(parts[2]...)
		_, err := d.Client.ProduceTransaction(t.Context(), d.Prefix+strconv.Itoa(p), true, parts[3]...)
		require.NoError(t, err)
		for _, id := range abortedIDs { // a restarted producer aborts its open transaction
			_, err := d.Client.ProduceTransaction(t.Context(), id, false, kafka.Record{Topic: topic, Partition: int32(p), Key: []byte("never"), Value: []byte("{}")})
			require.NoError(t, err)
		}
	}
	return d
}

// objects returns the files of an archive by day.
func objects(t *testing.T, folder string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, day := range finishedDays() {
		content, err := os.ReadFile(filepath.Join(folder, day, "delivery-summaries.parquet"))
		require.NoError(t, err)
		found[day] = string(content)
	}
	return found
}

// Two runs at a time are killed at each step, again and again. In the end every
// summary is in exactly one object, the objects are those of a run that nobody
// disturbed, and the deliveries that they say have ended are those that the service
// has counted.
func TestTheArchiveIsExactThroughKills(t *testing.T) {
	counted := harness.Install(t)
	one := counted.Serve("one")
	harness.AwaitReady(t, one)
	truth := counted.Simulate("--events=12000", "--deliveries=2000", "--seed=25", "--late=0.05", "--out-of-order=0.1", "--duplicates=0.1").Wait(t)
	require.Equal(t, harness.NonZero(truth.Closed), harness.NonZero(counted.CountsAtEnd(one).Closed))
	summaries, err := counted.Client.ReadAll(t.Context(), counted.Topic("delivery-summaries"))
	require.NoError(t, err)
	d := republish(t, summaries)
	undisturbed := t.TempDir()
	d.MustRun([]string{"archive"}, "--to="+undisturbed)
	want := objects(t, undisturbed)

	// Nothing is missing, and nothing is there twice.
	committed, err := d.Client.ReadAll(t.Context(), d.Topic("delivery-summaries"))
	require.NoError(t, err)
	type place struct {
		partition int32
		offset    int64
	}
	left := map[place]string{}
	for p, records := range committed {
		for _, r := range records {
			left[place{int32(p), r.Offset}] = string(r.Key)
		}
	}
	require.Greater(t, len(left), 1000)
	last := map[string]string{}
	for _, day := range finishedDays() {
		rows, err := parquet.ReadFile[archived](filepath.Join(undisturbed, day, "delivery-summaries.parquet"))
		require.NoError(t, err)
		require.NotEmpty(t, rows, day)
		for _, row := range rows {
			at := place{row.Partition, row.Offset}
			require.Equal(t, left[at], row.ID, "%s: %+v", day, at)
			delete(left, at)
			last[row.ID] = row.Outcome
		}
	}
	require.Empty(t, left)
	closed := map[string]int64{}
	for _, outcome := range last {
		if outcome != "REOPENED" {
			closed[outcome]++
		}
	}
	require.Equal(t, harness.NonZero(truth.Closed), closed)

	t.Run("folder", func(t *testing.T) {
		folder := t.TempDir()
		archiveWithKills(t, d, folder, nil, "--to="+folder)
		require.Equal(t, want, objects(t, folder))
	})
	t.Run("S3", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
		defer cancel()
		server, err := s3.Start(ctx, "../external/s3/install", t.TempDir())
		require.NoError(t, err)
		defer func() { require.NoError(t, server.Close()) }()
		args := append(d.Args("archive"), "--to=s3://books/deliveries")
		result, err := harness.Binary.Run(ctx, server.Login(), args...)
		require.NoError(t, err)
		require.Equal(t, 2, result.ExitCode)
		require.Contains(t, result.Stderr, "the bucket books does not exist")
		require.NoError(t, server.Client.MakeBucket(ctx, "books", minio.MakeBucketOptions{}))

		drafts := t.TempDir()
		archiveWithKills(t, d, drafts, append(server.Login(), "TMPDIR="+drafts), "--to=s3://books/deliveries")

		for day, content := range want {
			object, err := server.Client.GetObject(ctx, "books", "deliveries/"+day+"/delivery-summaries.parquet", minio.GetObjectOptions{})
			require.NoError(t, err)
			got, err := io.ReadAll(object)
			require.NoError(t, err)
			require.Equal(t, content, string(got), day)
		}
		result, err = harness.Binary.Run(ctx, append(server.Login(), "AWS_SECRET_ACCESS_KEY=wrong"), args...)
		require.NoError(t, err)
		require.Equal(t, 2, result.ExitCode)
		require.Contains(t, result.Stderr, "the secret does not match the access key "+s3.Key)
	})
}

// archiveWithKills runs two archivers at a time, and kills both when they have
// changed something in a folder for the first time, the second, and so on; until one
// ends by itself.
func archiveWithKills(t *testing.T, d *harness.Deployment, watched string, env []string, flags ...string) {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	for steps, killed := 1, 0; ; steps++ {
		var both []*process.Process
		for range 2 {
			p, err := process.Start(log, env, append(append([]string{string(harness.Binary)}, d.Args("archive")...), flags...)...)
			require.NoError(t, err)
			both = append(both, p)
		}
		changes, state := 0, listing(watched)
		for changes < steps && both[0].Running() && both[1].Running() {
			if now := listing(watched); now != state {
				state = now
				changes++
			}
		}
		if changes == steps {
			killed++
			for _, p := range both {
				require.NoError(t, p.Kill())
			}
			continue
		}
		for _, p := range both {
			<-p.Done()
			printed, err := os.ReadFile(log)
			require.NoError(t, err)
			require.Zero(t, p.ExitCode(), "%s", printed)
		}
		t.Logf("killed %d times", killed)
		require.Greater(t, killed, 3)
		return
	}
}

// listing names all files of a folder with their sizes.
func listing(folder string) string {
	var b strings.Builder
	_ = fs.WalkDir(os.DirFS(folder), ".", func(path string, entry fs.DirEntry, _ error) error { // what is gone meanwhile is gone
		if entry != nil {
			if info, err := entry.Info(); err == nil && !info.IsDir() {
				b.WriteString(path + " " + strconv.FormatInt(info.Size(), 10) + "\n")
			}
		}
		return nil
	})
	return b.String()
}

// The outcome of an open transaction is unknown, so the day waits for its end.
func TestTheArchiveWaitsForOpenTransactions(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	topic := d.Topic("delivery-summaries")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 1}))
	record := func(id string, hoursAgo int) kafka.Record {
		return kafka.Record{
			Topic: topic, Timestamp: time.Now().Add(-time.Duration(hoursAgo) * time.Hour),
			Key: []byte(id), Value: []byte(`{"delivery_id":"` + id + `","outcome":"DELIVERED"}`),
		}
	}
	d.Produce(record("a", 49))
	require.NoError(t, d.Client.HoldTransaction(t.Context(), d.Prefix+"dies", record("taken back", 48)))
	d.Produce(record("b", 48))
	folder, log := t.TempDir(), filepath.Join(t.TempDir(), "log")
	p, err := process.Start(log, nil, append(append([]string{string(harness.Binary)}, d.Args("archive")...), "--to="+folder)...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, p.Kill()) })
	harness.Eventually(t, "the log names the transaction", func() (string, bool) {
		printed, err := os.ReadFile(log)
		require.NoError(t, err)
		return string(printed), strings.Contains(string(printed), "waiting for an open transaction")
	})
	require.True(t, p.Running())

	// Restarting a producer aborts its open transaction.
	_, err = d.Client.ProduceTransaction(t.Context(), d.Prefix+"dies", true, record("c", 0))

	require.NoError(t, err)
	<-p.Done()
	require.Zero(t, p.ExitCode())
	var ids []string
	files, err := filepath.Glob(filepath.Join(folder, "dt=*", "*.parquet"))
	require.NoError(t, err)
	for _, file := range files {
		rows, err := parquet.ReadFile[archived](file)
		require.NoError(t, err)
		for _, row := range rows {
			ids = append(ids, row.ID)
		}
	}
	require.Equal(t, []string{"a", "b"}, ids)
}
