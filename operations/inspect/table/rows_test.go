package table_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

const tableTopic = "table"

func TestAReaderAndASnapshotEndAtACheckpointRow(t *testing.T) {
	t.Parallel()
	broker := kafkatest.Start(t, kfake.SeedTopics(1, tableTopic))
	producer := kafkatest.Connect(t, broker, kgo.DefaultProduceTopic(tableTopic))
	log := &kafka.Log{Client: kafkatest.ClientOf(t, broker.ListenAddrs()[0]), Topic: tableTopic}
	write := func(key string, value []byte) {
		require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Key: []byte(key), Value: value}).FirstErr())
	}
	endEpoch := func(position int64) {
		write(model.CheckpointRowKey, stored.AppendCheckpointRow(nil, &model.CheckpointRow{Position: position}))
	}
	rowsAt := func(target int64) map[string][]byte {
		snapshot := table.NewSnapshot(target)
		require.NoError(t, table.Load(t.Context(), log, snapshot.Apply, nil))
		return snapshot.Rows
	}
	first := map[string][]byte{"a": []byte("1")}
	write("a", []byte("1"))
	endEpoch(1)
	write("b", []byte("2"))
	require.Equal(t, first, rowsAt(math.MaxInt64), "a snapshot omits an incomplete epoch")

	rows := map[string][]byte{}
	checkpoint, err := table.NewRowsReader(log.Client, tableTopic, 0).Advance(t.Context(), func(r *kafka.Record) error {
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
