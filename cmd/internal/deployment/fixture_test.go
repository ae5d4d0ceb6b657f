package deployment_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/internal/timeparse"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/kafka/txn"
	"deliverystat/operations/inspect/brokers"
)

// acme is a deployment without a replica. None of the settings that a reader uses has its default, so a test fails
// if a setting does not reach its use.
type acme struct {
	*deployment.Reader

	broker *kfake.Cluster
	flags  *config.Deployment
}

// newAcme starts a broker with the input, both tables and the source orders. The source returns does not exist.
func newAcme(t *testing.T) *acme {
	t.Helper()
	flags := &config.Deployment{
		Naming:    config.Naming{TopicPrefix: "acme-", EventsTopic: "scans", DeskTopic: "shared-desk"},
		Sourcing:  config.Sourcing{Sources: []string{"returns", "orders=korean"}},
		Staleness: config.Staleness{StaleAfter: time.Hour},
	}
	broker := kafkatest.Start(t,
		kfake.SeedTopics(3, "orders"),
		kfake.SeedTopics(2, "scans", "acme-latest-delivery-table"),
		kfake.SeedTopics(1, "acme-count-per-status-table"),
	)
	client := kafka.ClientConfig{Brokers: broker.ListenAddrs(), ClientID: "test"}
	cluster, err := brokers.Connect(t.Context(), client, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return &acme{Reader: deployment.NewReader(cluster, flags, timeparse.Zone("Asia/Seoul")), broker: broker, flags: flags}
}

// write sends one record with a timestamp, and returns the producer, whose transaction is still open.
func (a *acme) write(t *testing.T, topic string, partition int32, at time.Time, record *sarama.Record) *txn.Producer {
	t.Helper()
	p, err := txn.Open(t.Context(), txn.Config{ID: topic + at.String(), Client: a.Cluster.Client, Timeout: 10 * time.Minute})
	require.NoError(t, err)
	require.NoError(t, p.Begin(t.Context(), "", map[string][]int32{topic: {partition}}))
	batch := &sarama.RecordBatch{Version: 2, FirstTimestamp: at, MaxTimestamp: at, Records: []*sarama.Record{record}}
	p.Sequence(topic, partition, batch)
	require.NoError(t, p.Produce([]txn.Batch{{Topic: topic, Partition: partition, Records: batch}})[0].Err)
	return p
}
