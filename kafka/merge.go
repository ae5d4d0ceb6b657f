package kafka

import (
	"context"
	"fmt"
	"iter"

	"github.com/IBM/sarama"
)

// Span is the offsets [From, To) of a partition.
type Span struct {
	Topic     string
	Partition int32
	From, To  int64
}

// Merge yields the committed records of all spans in order of timestamp, and within a span in order
// of offset. An error ends the iteration.
func Merge(ctx context.Context, client sarama.Client, spans []Span) iter.Seq2[*Record, error] {
	type cursor struct {
		Span
		next func() (*Record, error, bool)
		head *Record // nil at the end
	}
	return func(yield func(*Record, error) bool) {
		advance := func(c *cursor) bool {
			var err error
			if c.head, err, _ = c.next(); err != nil {
				yield(nil, fmt.Errorf("reading %s/%d: %w", c.Topic, c.Partition, err))
			}
			return err == nil
		}
		cursors := make([]cursor, len(spans))
		for i, s := range spans {
			next, stop := iter.Pull2(Records(ctx, client, s.Topic, s.Partition, s.From, s.To))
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
