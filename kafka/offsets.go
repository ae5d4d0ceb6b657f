package kafka

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"
)

// Start returns the log start offset. Like [Log.End] and [Log.Bounds], it fails after one metadata
// refresh, except on the client of a command. [Log.OffsetAt] always waits for a leader election.
func (l *Log) Start() (int64, error) { return Result(l.request(0), l.start) }

// End returns the high watermark.
func (l *Log) End() (int64, error) { return Result(l.request(0), l.end) }

func (l *Log) start() (int64, error) { return l.offset(sarama.OffsetOldest, "start") }
func (l *Log) end() (int64, error)   { return l.offset(sarama.OffsetNewest, "end") }

func (l *Log) offset(at int64, name string) (int64, error) {
	offset, err := l.Client.GetOffset(l.Topic, l.Partition, at)
	if err != nil {
		return 0, fmt.Errorf("fetching the %s offset of %s/%d: %w", name, l.Topic, l.Partition, err)
	}
	return offset, nil
}

// Bounds returns the log start offset and the high watermark.
func (l *Log) Bounds() (start, end int64, err error) {
	if start, err = l.Start(); err == nil {
		end, err = l.End()
	}
	return start, end, err
}

// VisibleBounds returns the range of offsets that a read_committed consumer can read now, from
// an offset on. start is that offset or the log start offset, whichever is greater; end is the
// [VisibleEnd]. They are equal if there is nothing to read. It waits for a leader election.
func (l *Log) VisibleBounds(ctx context.Context, from int64) (start, end int64, err error) {
	err = l.request(offsetBudget).Do(ctx, func() (err error) {
		if start, err = l.start(); err == nil {
			end, err = l.end()
		}
		return err
	})
	if err != nil {
		return 0, 0, err
	}
	start = max(start, from)
	end, err = l.VisibleEnd(ctx, start, end)
	return start, end, err
}

// OffsetAt returns the offset and timestamp of the first record at or after a time in Unix
// milliseconds, with offset -1 if there is none. at may also be sarama.OffsetOldest or
// sarama.OffsetNewest, which with sarama.ReadCommitted is the last stable offset. It waits for
// a leader election. A lookup by time may fetch records, so it needs the permission to read.
func (l *Log) OffsetAt(ctx context.Context, at int64, isolation sarama.IsolationLevel) (offset, timestamp int64, err error) {
	offset, timestamp, err = l.ListOffset(ctx, at, isolation)
	if err != nil || offset >= 0 || at < 0 {
		return offset, timestamp, err
	}
	return l.searchTime(ctx, at, isolation)
}

// ListOffset is [Log.OffsetAt] as the broker answers it. It needs no permission to read, but may overlook a record.
func (l *Log) ListOffset(ctx context.Context, at int64, isolation sarama.IsolationLevel) (offset, timestamp int64, err error) {
	err = l.request(offsetBudget).Do(ctx, func() error {
		leader, err := l.Client.Leader(l.Topic, l.Partition)
		if err != nil {
			return fmt.Errorf("finding the leader of %s/%d: %w", l.Topic, l.Partition, err)
		}
		blocks, err := ListOffsets(l.Client.Config().Version, l.Topic, map[int32]*sarama.Broker{l.Partition: leader}, at, isolation)
		if err == nil {
			offset, timestamp = blocks[l.Partition].Offset, blocks[l.Partition].Timestamp
		}
		return err
	})
	return offset, timestamp, err
}
