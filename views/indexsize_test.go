package views_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func TestTheIndexIsSizedFromTheCheckpointRow(t *testing.T) {
	table := newFakeTable(3)
	table.rows[0][model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, &model.CheckpointRow{Rows: 300})
	table.rows[1][model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, &model.CheckpointRow{})
	d := newDeliveries(table)

	require.Equal(t, 300, d.ExpectedRows(0, 900))
	require.Equal(t, 900, d.ExpectedRows(1, 900), "an earlier release has not recorded the number")
	require.Equal(t, 900, d.ExpectedRows(2, 900), "the partition has no checkpoint row")
}
