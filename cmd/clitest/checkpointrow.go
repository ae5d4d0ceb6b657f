package clitest

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// LastCheckpointRow returns the last checkpoint row of a table partition.
func LastCheckpointRow(t *testing.T, client sarama.Client, partition int32) *model.CheckpointRow {
	t.Helper()
	at, err := table.Newest(t.Context(), client, "latest-delivery-table", partition)
	require.NoError(t, err)
	require.NotNil(t, at.Checkpoint)
	return at.Checkpoint
}
