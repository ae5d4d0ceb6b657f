package tablestore

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/kafka"
)

func TestALossCountsOnlyIfTheRestoredChangelogLacksTheRecord(t *testing.T) {
	cluster, client := tableOn(t, "86400000")
	require.NoError(t, client.BeginTransaction())
	require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Key: []byte("k"), Value: []byte("v")}).FirstErr())
	require.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit))
	lossOf := func(topicID string, offset int64, value string) *Loss {
		store := &Store{dir: filepath.Join(t.TempDir(), "rows.0"), meta: storeMetadata{TopicID: "a"}}
		(&Copy{store: store}).rememberLoss(storeMetadata{TopicID: topicID, Offset: offset, Sum: kafka.Sum("k", []byte(value)), Read: 5})
		restarted := &Copy{store: store, applied: storeMetadata{Offset: 0}}
		loss, err := restarted.Loss(t.Context(), &kafka.Log{Client: cluster, Topic: "rows"})
		require.NoError(t, err)
		return loss
	}

	began := time.Now()
	for _, loss := range []*Loss{lossOf("a", 7, "v"), lossOf("a", 0, "another")} {
		require.Equal(t, time.Unix(5, 0), loss.ReadAt)
		require.WithinRange(t, loss.NoticedAt, began, time.Now())
	}
	require.Nil(t, lossOf("a", 0, "v"), "a leader has reported too low an end offset")
	require.Nil(t, lossOf("b", 7, "v"), "the table was recreated since")
}
