package deadletters

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/model"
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
		for r, err := range kafka.Merge(ctx, client, spans) {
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

// spansSince returns, for each partition that has any, the visible records from the first one at since or later.
func spansSince(ctx context.Context, client sarama.Client, topic string, since time.Time) (spans []kafka.Span, err error) {
	partitions, err := client.Partitions(topic)
	for i := 0; i < len(partitions) && err == nil; i++ {
		log, span := kafka.Log{Client: client, Topic: topic, Partition: partitions[i]}, kafka.Span{Topic: topic, Partition: partitions[i]}
		if !since.IsZero() {
			span.From, _, err = log.OffsetAt(ctx, since.UnixMilli(), sarama.ReadUncommitted)
		}
		if err == nil && span.From >= 0 { // -1: nothing so recent
			span.From, span.To, err = log.VisibleBounds(ctx, span.From)
			spans = append(spans, span)
		}
	}
	return spans, err
}

// Filter selects dead letters. With a negative Partition and no other field, it selects all.
type Filter struct {
	Reasons    []model.Reason // one of these; none for any
	Key        string         // this record key; "" for any
	DeliveryID string         // this ID is the record key, or the value names it; "" for any
	Since      time.Time      // rejected at or after this time
	Partition  int32          // of the input; negative for any
	Decoder    *input.Decoder // finds the ID that a record names
}

// Match reports whether f selects l.
func (f *Filter) Match(l *Letter) bool {
	return (len(f.Reasons) == 0 || slices.Contains(f.Reasons, l.Reason)) &&
		(f.Key == "" || string(l.Key) == f.Key) &&
		(f.DeliveryID == "" || f.about(l)) &&
		!l.Time.Before(f.Since) &&
		(f.Partition < 0 || l.Source.Partition == f.Partition)
}

func (f *Filter) about(l *Letter) bool {
	if string(l.Key) == f.DeliveryID {
		return true
	}
	id, ok := f.Decoder.DeliveryIDOf(l.Record())
	return ok && id == f.DeliveryID
}
