package archive_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka/kafkatest"
	"deliverystat/operations/archive"
)

const topic = "delivery-summaries"

// log is a topic on a broker in memory.
type log struct {
	t       *testing.T
	cluster *kfake.Cluster
	client  *kgo.Client
	topic   string
}

func newLog(t *testing.T, partitions int32) *log {
	t.Helper()
	cluster := kafkatest.Start(t, kfake.SeedTopics(partitions, topic))
	client := kafkatest.Connect(t, cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return &log{t, cluster, client, topic}
}

// at returns an instant of November 2026: "30 23:59". The 31st is the 1st of December.
func at(t *testing.T, text string) time.Time {
	t.Helper()
	var day, hour, minute int
	_, err := fmt.Sscanf(text, "%d %d:%d", &day, &hour, &minute)
	require.NoError(t, err)
	return time.Date(2026, time.November, day, hour, minute, 0, 0, time.UTC)
}

// produce appends the summary of a delivery.
func (l *log) produce(partition int32, stamp, id, outcome string) {
	l.t.Helper()
	closed := `,"closed_at":"2026-11-01T01:00:00.25Z","duration_seconds":3600.25`
	if outcome == "REOPENED" {
		closed = ""
	}
	l.append(partition, stamp, id, fmt.Sprintf(
		`{"delivery_id":%q,"outcome":%q,"status":"DELIVERED","region":"seoul","opened_at":"2026-11-01T00:00:00Z"%s,`+
			`"timeline":[{"status":"CREATED","first":"2026-11-01T00:00:00Z","last":"2026-11-01T00:00:01Z","seconds":0}]}`, id, outcome, closed))
}

func (l *log) append(partition int32, stamp, key, value string) {
	l.t.Helper()
	r := &kgo.Record{Topic: l.topic, Partition: partition, Timestamp: at(l.t, stamp), Key: []byte(key), Value: []byte(value)}
	require.NoError(l.t, l.client.ProduceSync(l.t.Context(), r).FirstErr())
}

func (l *log) create(name string, partitions int32) {
	l.t.Helper()
	_, err := kadm.NewClient(l.client).CreateTopic(l.t.Context(), partitions, 1, nil, name)
	require.NoError(l.t, err)
}

// cut deletes the records of a partition below an offset, as retention does.
func (l *log) cut(partition int32, offset int64) {
	l.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(l.topic, partition, offset, -1)
	_, err := kadm.NewClient(l.client).DeleteRecords(l.t.Context(), offsets)
	require.NoError(l.t, err)
}

// run archives what is missing in a folder at an instant, and returns its output.
func (l *log) run(folder, now string, changes ...func(*archive.Archive)) (string, error) {
	l.t.Helper()
	c := sarama.NewConfig()
	c.Version = sarama.V3_6_0_0
	c.Consumer.IsolationLevel = sarama.ReadCommitted
	c.Consumer.Return.Errors = true
	c.Consumer.MaxWaitTime = 10 * time.Millisecond
	client, err := sarama.NewClient(l.cluster.ListenAddrs(), c)
	require.NoError(l.t, err)
	admin, err := sarama.NewClusterAdminFromClient(client)
	require.NoError(l.t, err)
	defer func() { require.NoError(l.t, admin.Close()) }()
	a := &archive.Archive{Log: &archive.Log{Client: client, Topic: l.topic, Patience: time.Minute}, Now: at(l.t, now)}
	require.NoError(l.t, a.Log.Open(admin))
	a.Store, err = archive.Open(l.t.Context(), archive.Target{Folder: folder}, archive.S3{})
	require.NoError(l.t, err)
	var said strings.Builder
	a.Say = func(format string, args ...any) { fmt.Fprintf(&said, format+"\n", args...) }
	for _, change := range changes {
		change(a)
	}
	err = a.Run(l.t.Context())
	return strings.ReplaceAll(said.String(), folder+string(filepath.Separator), ""), err
}

// files returns the objects of a folder by day, and fails if there is anything else.
func files(t *testing.T, folder string) map[string]string {
	t.Helper()
	found := map[string]string{}
	root := os.DirFS(folder)
	require.NoError(t, fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		day, isObject := strings.CutSuffix(path, "/delivery-summaries.parquet")
		require.True(t, isObject, path)
		content, err := fs.ReadFile(root, path)
		found[strings.TrimPrefix(day, "dt=")] = string(content)
		return err
	}))
	return found
}

// archivedIDs returns the delivery IDs of each object, in their order.
func archivedIDs(t *testing.T, folder string) map[string]string {
	t.Helper()
	ids := map[string]string{}
	for day := range files(t, folder) {
		rows, err := parquet.ReadFile[archive.Row](filepath.Join(folder, "dt="+day, "delivery-summaries.parquet"))
		require.NoError(t, err)
		names := make([]string, len(rows))
		for i, row := range rows {
			names[i] = row.DeliveryID
		}
		ids[day] = strings.Join(names, " ")
	}
	return ids
}
