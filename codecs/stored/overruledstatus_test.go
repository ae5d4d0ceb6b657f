package stored_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func TestGoldenBytesOfOverruledStatusesStillDecode(t *testing.T) {
	overruled := []model.OverruledStatus{{Name: "RATED", Events: 7, At: 1_796_000_400e9}}

	row := &model.CheckpointRow{TopicID: "t", Overruled: overruled}
	gotRow, err := stored.ReadCheckpointRow(goldenBytes(t, "progress-with-overruled-statuses", stored.AppendCheckpointRow(nil, row)))
	require.NoError(t, err)
	require.Equal(t, row, gotRow)

	tally := &model.Tally{TopicID: "t", Overruled: overruled}
	gotTally, err := stored.ReadTally(goldenBytes(t, "tally-with-overruled-statuses", stored.AppendTally(nil, tally)))
	require.NoError(t, err)
	require.Equal(t, tally, gotTally)

	counts := &model.CountsCheckpointRow{TopicID: "t", Partitions: []model.PartitionCounts{{Overruled: overruled}}}
	gotCounts, err := stored.ReadCountsCheckpointRow(goldenBytes(t, "counts-progress-with-overruled-statuses", stored.AppendCountsCheckpointRow(nil, counts)))
	require.NoError(t, err)
	require.Equal(t, counts, gotCounts)
}
