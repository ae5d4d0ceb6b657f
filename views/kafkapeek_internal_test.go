package views

import (
	"context"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

// ProbeOnce runs one probe without the schedule.
func (f *Freshness) ProbeOnce(ctx context.Context) error { return f.probe(ctx) }

// fetchOf returns a fetch with one letter for each offset from 0: a record, a marker, an aborted record, a partial
// batch, or a dot for an offset that the fetch lacks.
func fetchOf(offsets string) *sarama.FetchResponseBlock {
	block := &sarama.FetchResponseBlock{}
	for offset, kind := range offsets {
		if kind == '.' {
			continue
		}
		if kind == 'a' {
			block.AbortedTransactions = []*sarama.AbortedTransaction{{FirstOffset: int64(offset)}}
		}
		block.RecordsSet = append(block.RecordsSet, &sarama.Records{RecordBatch: &sarama.RecordBatch{
			Control: kind == 'm', PartialTrailingRecord: kind == 'p',
			Records: []*sarama.Record{{OffsetDelta: int64(offset)}},
		}})
	}
	return block
}

func TestAPeekAnswersOnlyIfItShowsEveryOffset(t *testing.T) {
	query := rangeQuery{from: 1, end: 4}
	for offsets, want := range map[string]int64{"rmmm": 1, ".mmmr": 1, ".rmm": 2, ".mrm": 3, "rrrrr": 4} {
		visible, ok := visibleEndIn(fetchOf(offsets), query)
		require.True(t, ok, offsets)
		require.Equal(t, want, visible, offsets)
	}
	for _, offsets := range []string{"", ".mm", "..mmm", ".m.mm", ".mmp", ".amm"} {
		_, ok := visibleEndIn(fetchOf(offsets), query)
		require.False(t, ok, offsets)
	}
}
