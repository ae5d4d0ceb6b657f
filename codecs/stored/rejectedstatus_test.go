package stored_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func TestGoldenBytesOfRejectedStatusesStillDecode(t *testing.T) {
	rejected := []model.RejectedStatus{{Delivery: model.HashID("D-1"), Status: "DELIVERED", At: 1_796_000_400e9}, {Delivery: 7, At: 1_796_000_460e9}}

	row := &model.CheckpointRow{TopicID: "t", RejectedStatuses: rejected}
	gotRow, err := stored.ReadCheckpointRow(goldenBytes(t, "progress-with-rejected-statuses", stored.AppendCheckpointRow(nil, row)))
	require.NoError(t, err)
	require.Equal(t, row, gotRow)

	tally := &model.Tally{TopicID: "t", RejectedStatuses: rejected}
	gotTally, err := stored.ReadTally(goldenBytes(t, "tally-with-rejected-statuses", stored.AppendTally(nil, tally)))
	require.NoError(t, err)
	require.Equal(t, tally, gotTally)

	counts := &model.CountsCheckpointRow{TopicID: "t", Partitions: []model.PartitionCounts{{RejectedStatuses: rejected}}}
	gotCounts, err := stored.ReadCountsCheckpointRow(goldenBytes(t, "counts-progress-with-rejected-statuses", stored.AppendCountsCheckpointRow(nil, counts)))
	require.NoError(t, err)
	require.Equal(t, counts, gotCounts)
}
