package kafka

import (
	"cmp"
	"context"
	"encoding/binary"
	"iter"

	"github.com/IBM/sarama"
)

// Batches yields the record batches from the one that contains an offset up to the high watermark. It includes transaction
// markers, and the batches of open and aborted transactions. An error ends the iteration.
func (l *Log) Batches(ctx context.Context, from int64) iter.Seq2[*sarama.RecordBatch, error] {
	return func(yield func(*sarama.RecordBatch, error) bool) {
		for pos, limit := from, int32(minFetchBytes); ; limit = min(2*limit, maxFetchBytes) {
			block, err := l.read(ctx, pos, limit, 0, sarama.ReadUncommitted)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				yield(nil, err)
				return
			}
			for _, set := range block.RecordsSet {
				if b := set.RecordBatch; b != nil && !b.PartialTrailingRecord && !yield(b, nil) {
					return
				}
			}
			if block.next == pos || block.next >= block.HighWaterMarkOffset {
				return
			}
			pos = block.next
		}
	}
}

// IsAbortMarker reports whether a batch is the marker of an aborted transaction.
func IsAbortMarker(b *sarama.RecordBatch) bool {
	// The key of a marker is version int16, type int16; type 0 is abort.
	return b.Control && len(b.Records) > 0 && len(b.Records[0].Key) >= 4 && binary.BigEndian.Uint16(b.Records[0].Key[2:]) == 0
}
