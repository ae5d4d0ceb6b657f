package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/internal/kafkaio/kafkaapi"
)

// Start returns the log start offset. Like [Log.End] and [Log.Bounds], it fails quickly: after
// one metadata refresh. [Log.OffsetAt] waits for a leader election.
func (l *Log) Start() (int64, error) { return l.offset(sarama.OffsetOldest, "start") }

// End returns the high watermark.
func (l *Log) End() (int64, error) { return l.offset(sarama.OffsetNewest, "end") }

// offset repeats a request that was never sent. Sarama fails one while another goroutine is about to dial the broker, and
// then closes the connection under the others.
func (l *Log) offset(at int64, name string) (offset int64, err error) {
	for range 5 {
		if offset, err = l.Client.GetOffset(l.Topic, l.Partition, at); !errors.Is(err, sarama.ErrNotConnected) {
			break
		}
	}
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
	start, end, err = l.Bounds()
	if errors.Is(err, sarama.ErrNotLeaderForPartition) || errors.Is(err, sarama.ErrLeaderNotAvailable) || errors.Is(err, sarama.ErrOffsetNotAvailable) {
		err = l.retry(ctx, offsetRetries, func() (err error) {
			start, end, err = l.Bounds()
			return err
		})
	}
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
// a leader election.
func (l *Log) OffsetAt(ctx context.Context, at int64, isolation sarama.IsolationLevel) (offset, timestamp int64, err error) {
	err = l.retry(ctx, offsetRetries, func() error {
		leader, err := l.Client.Leader(l.Topic, l.Partition)
		if err != nil {
			return fmt.Errorf("finding the leader of %s/%d: %w", l.Topic, l.Partition, err)
		}
		blocks, err := kafkaapi.ListOffsets(l.Client.Config().Version, l.Topic, map[int32]*sarama.Broker{l.Partition: leader}, at, isolation)
		if err == nil {
			offset, timestamp = blocks[l.Partition].Offset, blocks[l.Partition].Timestamp
		}
		return err
	})
	return offset, timestamp, err
}
