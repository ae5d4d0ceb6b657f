package brokers

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"deliverystat/processors/kafka"
)

// All makes Last return every record of a topic.
const All = math.MaxInt64

// Last returns the newest committed records of topics, by partition: about last in total. The partitions have equal
// shares, and the larger partitions make up for those that have fewer records.
func Last(ctx context.Context, client sarama.Client, last int64, topics ...string) ([][]*kafka.Record, error) {
	var spans []Span
	for _, topic := range topics {
		partitions, err := client.Partitions(topic)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", topic, err)
		}
		for _, p := range partitions {
			spans = append(spans, Span{Topic: topic, Partition: p})
		}
	}
	err := forEachLog(client, spans, func(i int, log kafka.Log) (err error) {
		spans[i].From, spans[i].To, err = log.Bounds()
		return err
	})
	if err != nil {
		return nil, err
	}
	share := largestShare(spans, last)
	found := make([][]*kafka.Record, len(spans))
	err = forEachLog(client, spans, func(i int, log kafka.Log) (err error) {
		found[i], err = readCommitted(ctx, log, max(spans[i].From, spans[i].To-share), spans[i].To)
		return err
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

// forEachLog visits the partitions of all spans concurrently.
func forEachLog(client sarama.Client, spans []Span, visit func(i int, log kafka.Log) error) error {
	var group errgroup.Group
	for i, s := range spans {
		group.Go(func() error {
			if err := visit(i, kafka.Log{Client: client, Topic: s.Topic, Partition: s.Partition}); err != nil {
				return fmt.Errorf("reading %s: %w", s.Topic, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// largestShare returns how many offsets each span may contribute to a total. The result is at least 1.
func largestShare(spans []Span, total int64) int64 {
	sizes := make([]int64, len(spans))
	for i, s := range spans {
		sizes[i] = s.To - s.From
	}
	slices.Sort(sizes)
	for i, size := range sizes {
		if share := total / int64(len(sizes)-i); share < size {
			return max(1, share)
		}
		total -= size
	}
	return All
}

func readCommitted(ctx context.Context, log kafka.Log, start, newest int64) ([]*kafka.Record, error) {
	end, err := log.VisibleEnd(ctx, start, newest)
	if err != nil || end <= start {
		return nil, err
	}
	var records []*kafka.Record
	for r, err := range kafka.Records(ctx, log.Client, log.Topic, log.Partition, start, end) {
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
