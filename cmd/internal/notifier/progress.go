package notifier

import (
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/notify"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// StalledAfter is the time without progress after which the writer has stopped or keeps failing. A working writer
// commits at least once a minute, also while it waits for a source, and a failover takes less than the rest.
const StalledAfter = 5 * time.Minute

// LastProgress returns when a writer last committed the result of a round. A takeover is no progress, because a failing
// writer keeps taking over. If no round was ever committed, the result is the time of the first takeover, or zero
// without one.
func LastProgress(ctx context.Context, client sarama.Client, topics processors.Topics) (time.Time, error) {
	at, err := lastCheckpoint(ctx, &kafka.Log{Client: client, Topic: topics.OpenNotifications})
	if err != nil {
		return at, fmt.Errorf("reading topic %s: %w", topics.OpenNotifications, err)
	}
	return at, nil
}

// lastCheckpoint reads backwards in growing steps, because the checkpoint is usually the last record.
func lastCheckpoint(ctx context.Context, log *kafka.Log) (oldest time.Time, err error) {
	start, err := log.Start()
	if err != nil {
		return oldest, err
	}
	end, _, err := log.OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadCommitted)
	if err != nil {
		return oldest, err
	}
	for step := int64(16); end > start; step *= 4 {
		from := max(start, end-step)
		var newest time.Time
		for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, from, end) {
			if err != nil {
				return oldest, err
			}
			if string(r.Key) == notify.CheckpointKey {
				newest = r.Timestamp
			}
			if oldest.IsZero() || r.Timestamp.Before(oldest) {
				oldest = r.Timestamp
			}
		}
		if !newest.IsZero() {
			return newest, nil
		}
		end = from
	}
	return oldest, nil
}
