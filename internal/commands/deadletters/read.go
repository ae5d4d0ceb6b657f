package deadletters

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Read yields the dead letters that read-committed readers can see when it is
// called and that were rejected at since or later, in order of that time (within
// a partition in order of offset). An error ends the iteration.
func Read(ctx context.Context, client sarama.Client, topic string, since time.Time) iter.Seq2[*Letter, error] {
	return func(yield func(*Letter, error) bool) {
		if err := merge(ctx, client, topic, since, yield); err != nil {
			yield(nil, fmt.Errorf("reading %s: %w", topic, err))
		}
	}
}

// cursor is the read position in one partition.
type cursor struct {
	next func() (*kafka.Record, error, bool)
	head *kafka.Record // nil at the end
}

// merge yields the dead letters of all partitions, ordered by timestamp.
func merge(ctx context.Context, client sarama.Client, topic string, since time.Time, yield func(*Letter, error) bool) error {
	partitions, err := client.Partitions(topic)
	if err != nil {
		return err
	}
	cursors := make([]cursor, len(partitions))
	for i, p := range partitions {
		start, end, err := bounds(ctx, client, topic, p, since)
		if err != nil {
			return err
		}
		next, stop := iter.Pull2(kafka.Records(ctx, client, topic, p, start, end))
		defer stop()
		cursors[i].next = next
		if cursors[i].head, err, _ = next(); err != nil {
			return err
		}
	}
	for err == nil {
		var oldest *cursor
		for i, c := range cursors {
			if c.head != nil && (oldest == nil || c.head.Timestamp.Before(oldest.head.Timestamp)) {
				oldest = &cursors[i]
			}
		}
		if oldest == nil {
			break
		}
		if l := FromRecord(oldest.head); !l.Time.Before(since) && !yield(l, nil) {
			break
		}
		oldest.head, err, _ = oldest.next()
	}
	return err
}

// bounds returns the first offset at since or later and 1 + the last visible
// one; they are equal if there is nothing to read.
func bounds(ctx context.Context, client sarama.Client, topic string, p int32, since time.Time) (start, end int64, err error) {
	log := kafka.Log{Client: client, Topic: topic, Partition: p}
	if !since.IsZero() {
		if start, _, err = log.OffsetAt(ctx, since.UnixMilli(), sarama.ReadUncommitted); err != nil || start < 0 { // -1: nothing so recent
			return 0, 0, err
		}
	}
	return log.VisibleBounds(ctx, start)
}
