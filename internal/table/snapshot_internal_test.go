package table

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestASnapshotHoldsOnlyTheTombstonesOfItsRows(t *testing.T) {
	s := NewSnapshot(2)
	s.addRow([]byte("stored"), []byte("1"))
	s.endEpoch(&codecs.Progress{Position: 1})
	s.addRow([]byte("new"), []byte("2"))

	for _, key := range []string{"stored", "new", "compacted"} {
		s.addRow([]byte(key), nil)
	}

	require.Equal(t, Epoch{"stored": nil}, s.pending)
}

func FuzzUpToPosition(f *testing.F) {
	f.Add("topic", int64(7))
	f.Add("\xff", int64(0))
	f.Fuzz(func(t *testing.T, topicID string, position int64) {
		upToPosition([]byte(topicID)) // any bytes
		row := codecs.AppendProgress(nil, &codecs.Progress{TopicID: topicID, Position: position, Next: 3, Rows: 5})

		head, err := codecs.ReadProgress(upToPosition(row))

		require.NoError(t, err)
		require.Equal(t, topicID, head.TopicID)
		require.Equal(t, position, head.Position)
		require.True(t, position == 0 || head.Rows == 0, "the later fields are cut off")
	})
}
