package table_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs"
	"deliverystat/kafka"
	"deliverystat/operations/inspect/table"
)

func TestAReaderAndASnapshotEndAtACheckpointRow(t *testing.T) {
	t.Parallel()
	tb := newPartition(t)
	write := func(key string, value []byte) {
		require.NoError(t, tb.client.ProduceSync(t.Context(), &kgo.Record{Key: []byte(key), Value: value}).FirstErr())
	}
	endEpoch := func(position int64) {
		write(codecs.ProgressKey, codecs.AppendProgress(nil, &codecs.Progress{Position: position}))
	}
	rowsAt := func(target int64) map[string][]byte {
		snapshot := table.NewSnapshot(target)
		require.NoError(t, table.Load(t.Context(), tb.log, snapshot.Apply, nil))
		return snapshot.Rows
	}
	first := map[string][]byte{"a": []byte("1")}
	write("a", []byte("1"))
	endEpoch(1)
	write("b", []byte("2"))
	require.Equal(t, first, rowsAt(math.MaxInt64), "a snapshot omits an incomplete epoch")

	rows := map[string][]byte{}
	checkpoint, err := table.NewRowsReader(tb.log.Client, tableTopic, 0).Advance(t.Context(), func(r *kafka.Record) error {
		if string(r.Key) == "b" { // the read has already taken its end offset
			write("a", nil)
			endEpoch(2)
		}
		(&table.Epoch{string(r.Key): r.Value}).MoveTo(rows)
		return nil
	})

	require.NoError(t, err)
	require.EqualValues(t, 2, checkpoint.Position, "a reader waits for the rest of an epoch")
	require.Equal(t, map[string][]byte{"b": []byte("2")}, rows)
	require.Equal(t, rows, rowsAt(2))
	require.Equal(t, first, rowsAt(1))
}

// An epoch that kept its rows would apply them again at each checkpoint row, so a load would take quadratic time.
func TestAnEpochIsEmptyOnceItIsApplied(t *testing.T) {
	t.Parallel()
	rows := map[string][]byte{"ended": {1}, "kept": {2}}
	epoch := table.Epoch{"ended": nil, "new": {3}}

	epoch.MoveTo(rows)

	require.Equal(t, map[string][]byte{"kept": {2}, "new": {3}}, rows)
	require.Empty(t, epoch)
}
