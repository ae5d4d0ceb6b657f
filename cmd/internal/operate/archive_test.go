package operate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestArchiveWritesFinishedDays(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	require.NoError(t, err)
	defer client.Close()
	today := time.Now().UTC().Truncate(24 * time.Hour)
	for hours := range 3 * 24 { // from two days ago on
		require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{
			Topic: "delivery-summaries", Timestamp: today.Add(time.Duration(hours-48) * time.Hour),
			Key: []byte("D"), Value: []byte(`{"delivery_id":"D","outcome":"DELIVERED"}`),
		}).FirstErr())
	}
	folder := filepath.Join(t.TempDir(), "books")

	got := clitest.Invoke(t, "archive", broker, "--to="+folder)

	require.Equal(t, 0, got.Code, got.Stderr)
	require.Empty(t, got.Stderr, "no progress where nobody looks")
	lines := strings.Split(strings.TrimSpace(got.Stdout), "\n")
	require.GreaterOrEqual(t, len(lines), 2)
	require.Contains(t, lines[1], fmt.Sprintf("%s/dt=%s/delivery-summaries.parquet: 24 records", folder, today.AddDate(0, 0, -2).Format(time.DateOnly)))
}

func TestArchiveNamesWhatIsWrong(t *testing.T) {
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	clitest.WriteFile(t, file, "")
	for _, test := range []struct{ flags, want string }{
		{"", "--to: required: a directory, or s3://bucket/prefix"},
		{"--to=s3:/books", `--to: "s3:/books": use s3://books`},
		{"--to=s3://books --s3-endpoint=minio:9000", `--s3-endpoint: want https://host or http://host:port, got "minio:9000"`},
		{"--to=s3://books --s3-endpoint=http://minio:9000/books", `--s3-endpoint: want a URL without a path`},
		{"--to=books --since=yesterday", `--since: want a day such as 2026-11-30, got "yesterday"`},
		{"--to=" + dir, "topic delivery-summaries does not exist"},
	} {
		got := clitest.Invoke(t, append([]string{"archive", broker}, strings.Fields(test.flags)...)...)
		require.Equal(t, 2, got.Code, test.flags)
		require.Len(t, got.Lines(), 1)
		require.Contains(t, got.Stderr, test.want)
	}
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--replication-factor=1").Code)
	got := clitest.Invoke(t, "archive", broker, "--to="+file)
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, file+" is not a directory")
	if os.Getuid() != 0 { // who may write everywhere
		// The folder stays empty, because the cleanup could not remove a file from it.
		dir := t.TempDir()
		require.NoError(t, os.Chmod(dir, 0o500)) //nolint:gosec // G302: a folder
		got = clitest.Invoke(t, "archive", broker, "--to="+dir+"/books")
		require.Equal(t, 2, got.Code)
		require.Contains(t, got.Stderr, "has no permission to write to")
	}
}
