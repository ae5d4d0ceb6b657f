package kafka

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

// A fetch returns whole batches, so it can have deleted records, and records beyond the last stable offset.
func TestASearchByTimeSkipsTheRecordsOfABatchThatAreOutOfRange(t *testing.T) {
	batch := &sarama.RecordBatch{FirstOffset: 10, FirstTimestamp: time.UnixMilli(100)}
	for i, millis := range []int{9, 1, 5, 7} {
		batch.Records = append(batch.Records, &sarama.Record{OffsetDelta: int64(i), TimestampDelta: time.Duration(millis) * time.Millisecond})
	}
	block := &sarama.FetchResponseBlock{RecordsSet: []*sarama.Records{{RecordBatch: batch}}}

	offset, timestamp := firstAt(block, 105, 11, 13)
	require.Equal(t, []int64{12, 105}, []int64{offset, timestamp})

	offset, _ = firstAt(block, 106, 11, 13)
	require.EqualValues(t, NoOffset, offset)
}
