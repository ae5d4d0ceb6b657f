package deadletters

import (
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/commands/brokers"
	"deliverystat/processors/kafka"
)

// Read yields the dead letters that read-committed readers can see when it is
// called and that were rejected at since or later, in order of that time (within
// a partition in order of offset). An error ends the iteration.
func Read(ctx context.Context, client sarama.Client, topic string, since time.Time) iter.Seq2[*Letter, error] {
	return func(yield func(*Letter, error) bool) {
		spans, err := spansSince(ctx, client, topic, since)
		if err != nil {
			yield(nil, fmt.Errorf("reading %s: %w", topic, err))
			return
		}
		for r, err := range brokers.Merge(ctx, client, spans) {
			if err != nil {
				yield(nil, err)
				return
			}
			if l := FromRecord(r); !l.Time.Before(since) && !yield(l, nil) {
				return
			}
		}
	}
}

func spansSince(ctx context.Context, client sarama.Client, topic string, since time.Time) ([]brokers.Span, error) {
	partitions, err := client.Partitions(topic)
	spans := make([]brokers.Span, len(partitions))
	for i := 0; i < len(spans) && err == nil; i++ {
		spans[i].Topic, spans[i].Partition = topic, partitions[i]
		spans[i].From, spans[i].To, err = bounds(ctx, client, topic, partitions[i], since)
	}
	return spans, err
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
