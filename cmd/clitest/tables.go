package clitest

import (
	"path/filepath"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting/countingtest"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

// NoEndings makes serve forget a delivery as soon as it evicts the row.
const NoEndings = "--remember-endings=0"

// ServeWithCloser is ServeFor with the token "closer", which may close deliveries.
func ServeWithCloser(t *testing.T, partitions string, flags ...string) *Served {
	t.Helper()
	tokens := filepath.Join(t.TempDir(), "tokens")
	WriteFile(t, tokens, "closer night desk write,close\n")
	return ServeFor(t, partitions, append(flags, "--api-token-file="+tokens)...)
}

// Install starts a broker with the topics, of one partition each.
func Install(t *testing.T) (address string) {
	t.Helper()
	address = kafkatest.StartBroker(t)
	require.Zero(t, Invoke(t, "topics", "create", "--kafka-brokers="+address, "--partitions=1", "--replication-factor=1").Code)
	return address
}

// Unmigrate gives the table of a stopped deployment the semantics version 1, 2 or 3, and deletes the endings topic.
func Unmigrate(t *testing.T, address string, version int) {
	t.Helper()
	EditCheckpointRows(t, address, func(row *model.CheckpointRow) error { return countingtest.Unmigrate(row, version) })
	admin, err := sarama.NewClusterAdmin([]string{address}, sarama.NewConfig())
	require.NoError(t, err)
	defer func() { require.NoError(t, admin.Close()) }()
	require.NoError(t, admin.DeleteTopic("delivery-endings"))
}

// EditCheckpointRows changes the checkpoint row of each partition of a stopped deployment.
func EditCheckpointRows(t *testing.T, address string, edit func(*model.CheckpointRow) error) {
	t.Helper()
	config := sarama.NewConfig()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	client, err := sarama.NewClient([]string{address}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	producer, err := sarama.NewSyncProducerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	const table = "latest-delivery-table"
	partitions, err := client.Partitions(table)
	require.NoError(t, err)
	for _, p := range partitions {
		row := LastCheckpointRow(t, client, p)
		require.NoError(t, edit(row))
		_, _, err = producer.SendMessage(&sarama.ProducerMessage{
			Topic: table, Partition: p, Key: sarama.StringEncoder(model.CheckpointRowKey), Value: sarama.ByteEncoder(stored.AppendCheckpointRow(nil, row)),
		})
		require.NoError(t, err)
	}
}
