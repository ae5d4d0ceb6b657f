package table

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func TestASnapshotHoldsOnlyTheTombstonesOfItsRows(t *testing.T) {
	s := NewSnapshot(2)
	s.addRow([]byte("stored"), []byte("1"))
	s.endEpoch(&model.CheckpointRow{Position: 1})
	s.addRow([]byte("new"), []byte("2"))

	for _, key := range []string{"stored", "new", "compacted"} {
		s.addRow([]byte(key), nil)
	}

	require.Equal(t, Epoch{"stored": nil}, s.pending)
}

// The table is read to its end, so it usually has later epochs than the counts. All of them have one position.
func TestASnapshotOfATruncatedInputStaysAtItsExcess(t *testing.T) {
	s := NewSnapshot(100)
	s.Excess = 70
	for _, epoch := range []struct {
		excess     int64
		row, shown string
		reached    bool
	}{
		{0, "before the truncation", "before the truncation", false},
		{76, "earlier", "earlier", false},
		{70, "counted", "counted", true},
		{64, "later", "counted", true},
		{90, "truncated again", "counted", true},
		{70, "counted again", "counted again", true},
	} {
		s.addRow([]byte("D-1"), []byte(epoch.row))
		s.endEpoch(&model.CheckpointRow{Position: 100, Excess: epoch.excess})

		require.Equal(t, epoch.reached, s.Reached(), epoch.row)
		require.Equal(t, epoch.shown, string(s.Rows["D-1"]))
	}
}

func TestASnapshotKnowsWhetherItsPositionHasStoodStill(t *testing.T) {
	for target, want := range map[int64]bool{99: false, 100: true, 101: false} {
		s := NewSnapshot(target)
		// The last event before 101 has brought the truncated log back to the position.
		for _, checkpoint := range []*model.CheckpointRow{{Position: 99}, {Position: 100, Excess: 1}, {Position: 100}, {Position: 101}} {
			s.endEpoch(checkpoint)
		}
		require.Equal(t, want, s.Standing, target)
	}
}

func FuzzUpToPosition(f *testing.F) {
	f.Add("topic", int64(7))
	f.Add("\xff", int64(0))
	f.Fuzz(func(t *testing.T, topicID string, position int64) {
		upToPosition([]byte(topicID)) // any bytes
		row := stored.AppendCheckpointRow(nil, &model.CheckpointRow{TopicID: topicID, Position: position, Next: 3, Rows: 5})

		head, err := stored.ReadCheckpointRow(upToPosition(row))

		require.NoError(t, err)
		require.Equal(t, topicID, head.TopicID)
		require.Equal(t, position, head.Position)
		require.True(t, position == 0 || head.Rows == 0, "the later fields are cut off")
	})
}
