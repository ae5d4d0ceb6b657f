package kafka

import (
	"context"

	"github.com/IBM/sarama"
)

// A broker looks for a time in only one segment: the first that has such a timestamp, even in a deleted record. If all
// those records of the segment lie before the log start offset, the broker reports that the log has none. After a
// DeleteRecords request, that lasts until the broker removes the segment: minutes, or days if a part of it is retained.
// An offset that the broker does find is right.

// shortTail is a number of offsets that is cheaper to read than to narrow down by further lookups.
const shortTail = 1000

// searchTime is [Log.OffsetAt] for a time at which the broker has found no record.
func (l *Log) searchTime(ctx context.Context, at int64, isolation sarama.IsolationLevel) (offset, timestamp int64, err error) {
	pos, _, err := l.ListOffset(ctx, sarama.OffsetOldest, isolation)
	if err != nil || pos == 0 { // nothing was deleted
		return NoOffset, -1, err
	}
	end, _, err := l.ListOffset(ctx, sarama.OffsetNewest, isolation)
	if err == nil && pos < end {
		pos, err = l.skipOlder(ctx, at, pos, end, isolation)
	}
	for err == nil && pos < end {
		var block fetchResult
		if block, err = l.read(ctx, pos, maxFetchBytes, endWait, sarama.ReadUncommitted); err != nil || block.next == pos {
			break
		}
		if offset, timestamp = firstAt(block.FetchResponseBlock, at, pos, end); offset != NoOffset {
			return offset, timestamp, nil
		}
		pos = block.next
	}
	return NoOffset, -1, err
}

// skipOlder returns an offset of [pos, end] before which all records are older than at. The offset of any earlier time
// is one. In a log that is in order, the time of the last batch leaves only that batch to read. If the log ends in late
// records, a bisection closes in on the newest record.
func (l *Log) skipOlder(ctx context.Context, at, pos, end int64, isolation sarama.IsolationLevel) (int64, error) {
	last, err := l.LastWrite(ctx, end)
	low, high := min(max(last.UnixMilli(), 0), at), at
	for probe := low; err == nil && low <= high; probe = low + (high-low)/2 {
		var found int64
		if found, _, err = l.ListOffset(ctx, probe, isolation); found < 0 {
			high = probe - 1
		} else {
			low, pos = probe+1, max(pos, min(found, end))
		}
		if end-pos <= shortTail {
			break
		}
	}
	return pos, err
}

// firstAt returns the first record in [pos, end) of a fetch with a timestamp of at or later, or [NoOffset]. As for a
// broker, transaction markers and aborted records count.
func firstAt(block *sarama.FetchResponseBlock, at, pos, end int64) (offset, timestamp int64) {
	for _, set := range block.RecordsSet {
		b := set.RecordBatch
		if b == nil {
			continue
		}
		for _, r := range b.Records {
			offset, timestamp = b.FirstOffset+r.OffsetDelta, TimeOf(b, r).UnixMilli()
			if pos <= offset && offset < end && timestamp >= at {
				return offset, timestamp
			}
		}
	}
	return NoOffset, -1
}
