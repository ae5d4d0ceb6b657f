package archive

import (
	"context"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// This file has the reads of a report, which takes the summaries from Kafka instead of from the files.

// Retained says which part of the topic Kafka still has.
type Retained struct {
	// First is the timestamp of the oldest record. It is zero if there is none.
	First time.Time
	// DeletedUntil is the latest time at which a deleted record can have been written. It is zero if none was deleted.
	DeletedUntil time.Time
}

// Retained returns the current bounds. A partition that has lost all its records counts as deleted until now, because
// nothing tells an idle partition from one that an administrator has emptied.
func (l *Log) Retained(ctx context.Context, now time.Time) (Retained, error) {
	starts, err := l.logStarts(ctx)
	return Retained{First: firstWritten(starts), DeletedUntil: deletedUntil(starts, now)}, err
}

// Partitions returns the number of partitions.
func (l *Log) Partitions() int32 { return l.partitions }

// ReadSince calls visit with the committed records of a partition, from the first one that was written at t or later to the end.
func (l *Log) ReadSince(ctx context.Context, partition int32, t time.Time, visit func(*kafka.Record) error) error {
	if t.Unix() < 0 { // a negative time has another meaning for a broker
		t = time.Unix(0, 0)
	}
	from, err := l.since(ctx, partition, t)
	if err != nil {
		return err
	}
	end, _, err := l.partition(partition).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadUncommitted)
	if err != nil {
		return err
	}
	return l.read(ctx, partition, Span{From: from, Till: end}, visit)
}
