//go:build kubernetes

package kubernetes_test

import (
	"bytes"
	"context"
	"io"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/s3"
	"deliverystat/e2e/kafka"
)

const (
	installS3 = "../external/s3/install"
	s3Address = nodeIP + ":9000"
	bucket    = "acme-books"

	// s3Variables keep the job from asking any host but the S3 server.
	s3Variables = "AWS_ENDPOINT_URL: 'http://" + s3Address + "', AWS_EC2_METADATA_DISABLED: 'true', " +
		"HTTP_PROXY: 'http://127.0.0.1:1', HTTPS_PROXY: 'http://127.0.0.1:1', NO_PROXY: " + nodeIP + ", "
)

// archiveAsPrinted requires that the first run of the archive succeeds, and that a later run uploads a completed day.
func archiveAsPrinted(r *reader, s *shop) {
	r.t.Helper()
	server := startS3(r)
	r.follow(kubernetesPage, "archive-secret")
	r.add("values.yaml", strings.Replace(r.example(kubernetesPage, "archive"), "env: {", "env: {"+s3Variables, 1))
	r.follow(kubernetesPage, "upgrade")
	require.Regexp(r.t, "nothing to do|nothing is archived yet", r.follow(kubernetesPage, "first-archive"), "the latter just after midnight")

	// The brokers have dated the summaries of this deployment today, so a completed day needs another topic.
	const topic = "older-delivery-summaries"
	closed := time.Now().UTC().AddDate(0, 0, -2)
	summary := `{"delivery_id":"D-1","outcome":"DELIVERED","closed_at":"` + closed.Format(time.RFC3339) + `"}`
	require.NoError(r.t, s.kafka.CreateTopics(r.t.Context(), kafka.Topic{Name: topic, Partitions: 1}))
	_, err := s.kafka.Produce(r.t.Context(), kafka.Record{Topic: topic, Timestamp: closed, Key: []byte("D-1"), Value: []byte(summary)})
	require.NoError(r.t, err)

	r.run("bash", r.terminal(`kubectl --namespace=delivery create job later-archive --from=cronjob/deliverystat-summaries-archive --dry-run=client --output=json |
		jq '.spec.template.spec.containers[0].args |= map(sub("/deliveries$"; "/older")) + ["--topic-prefix=older-"]' |
		kubectl --namespace=delivery create --filename=-`)...)
	r.kubectl("wait", "--for=condition=complete", "job/later-archive", "--timeout=3m")

	name := "older/dt=" + closed.Format(time.DateOnly) + "/delivery-summaries.parquet"
	require.Equal(r.t, []archivedSummary{{"D-1", "DELIVERED"}}, downloadSummaries(r, server, name))
}

// startS3 starts a server that has the bucket of the manual, and that the pods reach at s3Address.
func startS3(r *reader) *s3.Server {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	server, err := s3.Start(ctx, installS3, r.t.TempDir())
	require.NoError(r.t, err)
	r.t.Cleanup(func() { require.NoError(r.t, server.Close()) })
	require.NoError(r.t, server.Client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}))
	forward(r.t, s3Address, strings.TrimPrefix(server.URL, "http://"))
	return server
}

type archivedSummary struct {
	ID      string `parquet:"delivery_id,optional"`
	Outcome string `parquet:"outcome,optional"`
}

func downloadSummaries(r *reader, server *s3.Server, name string) []archivedSummary {
	r.t.Helper()
	object, err := server.Client.GetObject(r.t.Context(), bucket, name, minio.GetObjectOptions{})
	require.NoError(r.t, err)
	file, err := io.ReadAll(object)
	require.NoError(r.t, err)
	rows, err := parquet.Read[archivedSummary](bytes.NewReader(file), int64(len(file)))
	require.NoError(r.t, err)
	return rows
}
