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
// called and that were refused at since or later, in order of that time (within
// a partition in order of offset). An error is the last that is yielded.
func Read(ctx context.Context, client sarama.Client, topic string, since time.Time) iter.Seq2[*Letter, error] {
	return func(yield func(*Letter, error) bool) {
		merged, err := open(ctx, client, topic, since)
		defer merged.close()
		for err == nil {
			var m *kafka.Record
			if m, err = merged.next(); m == nil {
				break
			}
			if l := FromRecord(m); !l.Time.Before(since) && !yield(l, nil) {
				return
			}
		}
		if err != nil {
			yield(nil, fmt.Errorf("reading %s: %w", topic, err))
		}
	}
}

// source is one partition that is being read.
type source struct {
	next func() (*kafka.Record, error, bool)
	stop func()
	head *kafka.Record // nil at the end
}

// merge reads partitions in order of time.
type merge []*source

func open(ctx context.Context, client sarama.Client, topic string, since time.Time) (merge, error) {
	var m merge
	partitions, err := client.Partitions(topic)
	if err != nil {
		return m, err
	}
	for _, p := range partitions {
		start, end, err := bounds(ctx, client, topic, p, since)
		if err != nil {
			return m, err
		}
		s := &source{}
		s.next, s.stop = iter.Pull2(kafka.Records(ctx, client, topic, p, start, end))
		m = append(m, s)
		if err := s.advance(); err != nil {
			return m, err
		}
	}
	return m, nil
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

// advance reads the next record of s.
func (s *source) advance() (err error) {
	s.head, err, _ = s.next()
	return err
}

// next returns the oldest record that was not returned yet, nil after the last.
func (m merge) next() (*kafka.Record, error) {
	var oldest *source
	for _, s := range m {
		if s.head != nil && (oldest == nil || s.head.Timestamp.Before(oldest.head.Timestamp)) {
			oldest = s
		}
	}
	if oldest == nil {
		return nil, nil //nolint:nilnil // there is no more
	}
	head := oldest.head
	return head, oldest.advance()
}

func (m merge) close() {
	for _, s := range m {
		s.stop()
	}
}
