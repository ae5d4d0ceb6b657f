package notifier

import (
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/notify"
)

// StalledAfter is the time without progress after which the writer has stopped or keeps failing. A working writer
// commits at least once a minute, also while it waits for a source, and a failover takes less than the rest.
const StalledAfter = 5 * time.Minute

// Progress is the last round whose result a writer has committed.
type Progress struct {
	// At is the time of the first takeover if no round was ever committed, or zero without one.
	At time.Time
	// InDoubt is the number of open notifications that are not safe, apart from the backdated ones.
	InDoubt int
}

// LastProgress returns the last committed round. A takeover is no progress, because a failing writer keeps taking over.
func LastProgress(ctx context.Context, client sarama.Client, topics model.Topics) (Progress, error) {
	last, err := lastCheckpoint(ctx, &kafka.Log{Client: client, Topic: topics.OpenNotifications})
	if err != nil {
		return last, fmt.Errorf("reading topic %s: %w", topics.OpenNotifications, err)
	}
	return last, nil
}

// lastCheckpoint reads backwards in growing steps, because the checkpoint is usually the last record.
func lastCheckpoint(ctx context.Context, log *kafka.Log) (oldest Progress, err error) {
	start, err := log.Start()
	if err != nil {
		return oldest, err
	}
	end, _, err := log.OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadCommitted)
	if err != nil {
		return oldest, err
	}
	newest, err := kafka.FindLast(ctx, log, start, end, func(r *kafka.Record) bool {
		if oldest.At.IsZero() || r.Timestamp.Before(oldest.At) {
			oldest.At = r.Timestamp
		}
		return string(r.Key) == notify.CheckpointKey
	})
	if newest == nil {
		return oldest, err
	}
	inDoubt, err := notify.InDoubt(newest.Value)
	return Progress{At: newest.Timestamp, InDoubt: inDoubt}, err
}
