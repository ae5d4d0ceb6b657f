package verify_test

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/clitest"
	"deliverystat/codecs"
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
	l := codecs.BuiltinLifecycle()
	created, ok := l.Lookup("CREATED")
	require.True(t, ok)
	checkpointRow := clitest.LastCheckpointRow(t, client, partition)
	row := codecs.AppendRow(l, nil, &codecs.Row{
		Winner:   codecs.OrderKey{OccurredAt: checkpointRow.Clock, Status: created},
		Timeline: []codecs.StatusTimes{{Status: created, First: checkpointRow.Clock, Last: checkpointRow.Clock}},
		Horizon:  codecs.None,
	})
	producer, err := sarama.NewSyncProducerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, producer.Close()) }()
	for _, m := range []*sarama.ProducerMessage{
		{Topic: table, Partition: partition, Key: sarama.StringEncoder("forged"), Value: sarama.ByteEncoder(row)},
		{Topic: table, Partition: partition, Key: sarama.StringEncoder(codecs.ProgressKey), Value: sarama.ByteEncoder(codecs.AppendProgress(nil, checkpointRow))},
	} {
		_, _, err = producer.SendMessage(m)
		require.NoError(t, err)
	}
}
