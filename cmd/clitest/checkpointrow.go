package clitest

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

// LastCheckpointRow returns the last checkpoint row of a table partition.
func LastCheckpointRow(t *testing.T, client sarama.Client, partition int32) *model.CheckpointRow {
	t.Helper()
	const table = "latest-delivery-table"
	consumer, err := sarama.NewConsumerFromClient(client)
	require.NoError(t, err)
	defer func() { require.NoError(t, consumer.Close()) }()
	records, err := consumer.ConsumePartition(table, partition, sarama.OffsetOldest)
	require.NoError(t, err)
	defer func() { require.NoError(t, records.Close()) }()
	end, err := client.GetOffset(table, partition, sarama.OffsetNewest)
	require.NoError(t, err)
	var last *model.CheckpointRow
	for m := range records.Messages() {
		if string(m.Key) == model.CheckpointRowKey {
			last, err = stored.ReadCheckpointRow(m.Value)
			require.NoError(t, err)
		}
		if m.Offset >= end-2 { // a transaction marker follows the last row
			break
		}
	}
	require.NotNil(t, last)
	return last
}
