package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/internal/archive"
	"deliverystat/cmd/internal/corrections"
)

func TestArchiveWritesFinishedDays(t *testing.T) {
	t.Parallel()
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--replication-factor=1").code)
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

	got := invoke(t, "archive", broker, "--to="+folder)

	require.Equal(t, 0, got.code, got.stderr)
	require.Empty(t, got.stderr, "no progress where nobody looks")
	lines := strings.Split(strings.TrimSpace(got.stdout), "\n")
	require.GreaterOrEqual(t, len(lines), 2)
	require.Contains(t, lines[1], fmt.Sprintf("%s/dt=%s/delivery-summaries.parquet: 24 records", folder, today.AddDate(0, 0, -2).Format(time.DateOnly)))
}

func TestArchiveNamesWhatIsWrong(t *testing.T) {
	broker := "--kafka-brokers=" + startBroker(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	write(t, file, "")
	for _, test := range []struct{ flags, want string }{
		{"", "--to: required: a directory, or s3://bucket/prefix"},
		{"--to=s3:/books", `--to: "s3:/books": use s3://books`},
		{"--to=s3://books --s3-endpoint=minio:9000", `--s3-endpoint: want https://host or http://host:port, got "minio:9000"`},
		{"--to=s3://books --s3-endpoint=http://minio:9000/books", `--s3-endpoint: want a URL without a path`},
		{"--to=books --since=yesterday", `--since: want a day such as 2026-11-30, got "yesterday"`},
		{"--to=" + dir, "topic delivery-summaries does not exist"},
	} {
		got := invoke(t, append([]string{"archive", broker}, strings.Fields(test.flags)...)...)
		require.Equal(t, 2, got.code, test.flags)
		require.Len(t, got.lines(), 1)
		require.Contains(t, got.stderr, test.want)
	}
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--replication-factor=1").code)
	got := invoke(t, "archive", broker, "--to="+file)
	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, file+" is not a directory")
	if os.Getuid() != 0 { // who may write everywhere
		require.NoError(t, os.Chmod(dir, 0o500)) //nolint:gosec // G302: a folder
		got = invoke(t, "archive", broker, "--to="+dir+"/books")
		require.Equal(t, 2, got.code)
		require.Contains(t, got.stderr, "has no permission to write to")
	}
}

// A line on a terminal gives way to what is printed for good.
func TestProgressIsOneLine(t *testing.T) {
	var out buffer
	line := &corrections.Progress{Terminal: &out}
	showArchiving(line, 0, 1_234_567, 2_000_000)
	showArchiving(line, 0, 1_234_568, 2_000_000) // too soon to be read
	line.Clear()
	line.Clear()

	require.Equal(t, "\r\x1b[K1970-01-01: 1,234,567 of 2,000,000 records, 61%\r\x1b[K", out.String())
}

// The binary accepts the arguments of the chart's CronJob, and no Service, budget or
// policy of the replicas is for its pods.
func TestTheArchivesJobFitsTheBinary(t *testing.T) {
	targets := map[string]bool{}
	forEachManifest(t, func(t *testing.T, m manifest) {
		for _, job := range m.kind("CronJob") {
			job.Spec.Template = job.Spec.JobTemplate.Spec.Template
			c := podCommands(t, m, job).Archive
			targets[c.To] = true
			_, err := archive.ParseTarget(c.To)
			require.NoError(t, err)
			require.Equal(t, podCommand(t, m, m.workloads()[0]).KafkaBrokers, c.KafkaBrokers)
			require.LessOrEqual(t, len(job.Metadata.Name), 52, "Kubernetes takes no longer one")
			require.Regexp(t, "^.+-summaries-archive$", job.Metadata.Name, "by which the alert finds it")
			m.named(t, "ServiceAccount", job.Metadata.Name)
			for _, o := range m.kind("Service", "PodDisruptionBudget") {
				require.False(t, selects(labels(t, o.Spec.Selector), job.Spec.Template.Metadata.Labels), o.Metadata.Name)
			}
			pod := job.Spec.Template.Spec
			require.True(t, pod.SecurityContext.RunAsNonRoot)
			require.True(t, pod.Containers[0].SecurityContext.ReadOnlyRootFilesystem)
			require.True(t, slices.ContainsFunc(pod.Containers[0].VolumeMounts, func(v named) bool { return v.MountPath == "/tmp" }), "where objects for S3 are written first")
			require.Equal(t, c.To[0] == '/', slices.ContainsFunc(pod.Containers[0].VolumeMounts, func(v named) bool { return v.MountPath == "/archive" }))
		}
	})
	require.Equal(t, map[string]bool{"s3://acme-books/deliveries": true, "/archive/deliveries": true}, targets)
}
