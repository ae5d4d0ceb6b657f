package brokers

import (
	"context"
	"fmt"
	"iter"
	"math"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/processors/kafka"
)

// All makes Last return every record of a topic.
const All = math.MaxInt64

// Last returns the newest committed records of a topic, by partition: about last in total, in equal
// shares.
func Last(ctx context.Context, client sarama.Client, topic string, last int64) ([][]*kafka.Record, error) {
	partitions, err := client.Partitions(topic)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", topic, err)
	}
	found := make([][]*kafka.Record, len(partitions))
	var group errgroup.Group
	for i, p := range partitions {
		group.Go(func() (err error) {
			found[i], err = readPartition(ctx, client, topic, p, max(1, last/int64(len(partitions))))
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, fmt.Errorf("reading %s: %w", topic, err)
	}
	return found, nil
}

func readPartition(ctx context.Context, client sarama.Client, topic string, p int32, share int64) ([]*kafka.Record, error) {
	log := kafka.Log{Client: client, Topic: topic, Partition: p}
	oldest, newest, err := log.Bounds()
	if err != nil {
		return nil, err
	}
	start := max(oldest, newest-share)
	end, err := log.VisibleEnd(ctx, start, newest)
	if err != nil || end <= start {
		return nil, err
	}
	var records []*kafka.Record
	for r, err := range kafka.Records(ctx, client, topic, p, start, end) {
		if err != nil {
			return nil, err
		}
		records = append(records, r)
	}
	return records, nil
}

// Span is the offsets [From, To) of a partition.
type Span struct {
	Topic     string
	Partition int32
	From, To  int64
}

// Merge yields the committed records of all spans in order of timestamp, and within a span in order
// of offset. An error ends the iteration.
func Merge(ctx context.Context, client sarama.Client, spans []Span) iter.Seq2[*kafka.Record, error] {
	type cursor struct {
		Span
		next func() (*kafka.Record, error, bool)
		head *kafka.Record // nil at the end
	}
	return func(yield func(*kafka.Record, error) bool) {
		advance := func(c *cursor) bool {
			var err error
			if c.head, err, _ = c.next(); err != nil {
				yield(nil, fmt.Errorf("reading %s/%d: %w", c.Topic, c.Partition, err))
			}
			return err == nil
		}
		cursors := make([]cursor, len(spans))
		for i, s := range spans {
			next, stop := iter.Pull2(kafka.Records(ctx, client, s.Topic, s.Partition, s.From, s.To))
			defer stop()
			if cursors[i] = (cursor{Span: s, next: next}); !advance(&cursors[i]) {
				return
			}
		}
		for {
			var oldest *cursor
			for i := range cursors {
				if c := &cursors[i]; c.head != nil && (oldest == nil || c.head.Timestamp.Before(oldest.head.Timestamp)) {
					oldest = c
				}
			}
			if oldest == nil || !yield(oldest.head, nil) || !advance(oldest) {
				return
			}
		}
	}
}
