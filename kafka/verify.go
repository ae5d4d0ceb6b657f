package kafka

import (
	"context"
	"errors"
	"math/bits"

	"github.com/IBM/sarama"
	"github.com/cespare/xxhash/v2"
)

// Sum is a checksum of the key and the value of a record.
func Sum(key string, value []byte) uint64 {
	return xxhash.Sum64String(key) ^ bits.RotateLeft64(xxhash.Sum64(value), 1)
}

// RecordState is what has become of a record that was read or written earlier.
type RecordState int

// The states of a record.
const (
	RecordCommitted RecordState = iota // or removed by compaction or retention
	RecordUndecided                    // the last stable offset has not passed it yet
	RecordAborted
	RecordReplaced // the log has something else at its offset
)

// Verify returns the state of the record at offset with that [Sum], of which 0 is unknown. It fetches once, unless an
// open transaction hides the record.
func (l *Log) Verify(ctx context.Context, offset int64, sum uint64) (RecordState, error) {
	block, err := l.read(ctx, offset, 64<<10, 0, sarama.ReadCommitted)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return RecordCommitted, nil // the log starts after offset
	}
	if err != nil {
		return 0, err
	}
	if block.next == offset && offset < block.HighWaterMarkOffset {
		if replaced, err := l.Replaced(ctx, offset, sum); err != nil || replaced {
			return RecordReplaced, err
		}
		return RecordUndecided, nil
	}
	visible := false
	committed(block.FetchResponseBlock, offset, func(at int64, _ *sarama.RecordBatch, _ *sarama.Record) {
		visible = visible || at == offset
	})
	switch b, r := recordAt(block.FetchResponseBlock, offset); {
	case sum != 0 && differs(b, r, sum):
		return RecordReplaced, nil
	case r != nil && !visible:
		return RecordAborted, nil
	default:
		return RecordCommitted, nil
	}
}

// Replaced reports whether the log has anything else at offset than the record with that [Sum].
// It reports false if sum is 0 (unknown) or compaction has removed the offset. Records of open
// transactions count, because a later read may find them committed.
func (l *Log) Replaced(ctx context.Context, offset int64, sum uint64) (bool, error) {
	if sum == 0 {
		return false, nil
	}
	block, err := l.read(ctx, offset, 64<<10, endWait, sarama.ReadUncommitted)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return false, nil // the log starts after offset
	}
	if err != nil {
		return false, err
	}
	b, r := recordAt(block.FetchResponseBlock, offset)
	return differs(b, r, sum), nil
}

// differs reports whether a result of recordAt is anything else than nothing, or the record with that [Sum].
func differs(b *sarama.RecordBatch, r *sarama.Record, sum uint64) bool {
	return r != nil && (b.Control || Sum(string(r.Key), r.Value) != sum)
}

// recordAt returns the record or the transaction marker that a fetch has at offset, with its batch, or nil.
func recordAt(block *sarama.FetchResponseBlock, offset int64) (*sarama.RecordBatch, *sarama.Record) {
	for _, set := range block.RecordsSet {
		b := set.RecordBatch
		if b == nil || b.FirstOffset > offset || b.LastOffset() < offset {
			continue
		}
		for _, r := range b.Records {
			if b.FirstOffset+r.OffsetDelta == offset {
				return b, r
			}
		}
	}
	return nil, nil
}
