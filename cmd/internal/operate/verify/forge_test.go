package verify_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// forgeRow writes one row more into partition 1 of the table, and the partition's
// checkpoint row again behind it.
func forgeRow(t *testing.T, broker string) {
	t.Helper()
	config := sarama.NewConfig()
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	client, err := sarama.NewClient([]string{broker}, config)
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()

	const table, partition = "latest-delivery-table", 1
	l := model.BuiltinLifecycle()
	created, ok := l.Lookup("CREATED")
	require.True(t, ok)
	checkpointRow := clitest.LastCheckpointRow(t, client, partition)
	row := stored.AppendRow(l, nil, &model.Row{
		Latest:   model.OrderKey{OccurredAt: checkpointRow.StreamTime, Status: created},
		Timeline: []model.StatusTimes{{Status: created, First: checkpointRow.StreamTime, Last: checkpointRow.StreamTime}},
	})
	producer, err := sarama.NewSyncProducerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for _, m := range []*sarama.ProducerMessage{
		{Topic: table, Partition: partition, Key: sarama.StringEncoder("forged"), Value: sarama.ByteEncoder(row)},
		{Topic: table, Partition: partition, Key: sarama.StringEncoder(model.CheckpointRowKey), Value: sarama.ByteEncoder(stored.AppendCheckpointRow(nil, checkpointRow))},
	} {
		_, _, err = producer.SendMessage(m)
		require.NoError(t, err)
	}
}
