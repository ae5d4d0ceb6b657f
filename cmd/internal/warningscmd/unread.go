package warningscmd

import (
	"context"
	"iter"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/codecs"
	"deliverystat/internal/kafkaio/sourceprogress"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// progress finds out how far the counts reflect the input and the sources. It probes each topic at most once.
type progress struct {
	client  sarama.Client
	topics  processors.Topics
	counted []codecs.PartitionCounts
	now     time.Time

	mu    sync.Mutex
	known map[string]time.Time // by source, and "" for the input
}

// readUntil implements warnings.Facts.ReadUntil: it returns the timestamp of the oldest record that is not counted yet.
func (p *progress) readUntil(ctx context.Context, source string) time.Time {
	input, own := p.probe(ctx, ""), p.probe(ctx, source)
	if input.Before(own) {
		return input
	}
	return own
}

// probe returns the timestamp of the oldest unread record of a topic. It returns the present if there is none. It also does if
// ACLs or errors hide the records, so that a dead feed still has its warning.
func (p *progress) probe(ctx context.Context, source string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	oldest, known := p.known[source]
	if known {
		return oldest
	}
	oldest = p.now
	topic, ranges, next, err := p.offsets(ctx, source)
	for i := 0; err == nil && i < len(ranges); i++ {
		if ranges[i].Lag(next[i]) == 0 {
			continue
		}
		pull, stop := iter.Pull2(kafka.Records(ctx, p.client, topic, int32(i), max(next[i], ranges[i].Start), ranges[i].End))
		first, err, found := pull()
		stop()
		if found && err == nil && first.Timestamp.Before(oldest) {
			oldest = first.Timestamp
		}
	}
	p.known[source] = oldest
	return oldest
}

// offsets returns the name of a topic, the range of each partition, and the next offset that is to be counted there.
func (p *progress) offsets(ctx context.Context, source string) (topic string, ranges []sourceprogress.Range, next []int64, err error) {
	reader := sourceprogress.Reader{Client: p.client, Topic: p.topics.Events}
	if source != "" {
		reader.Topic, reader.Group = source, p.topics.NormalizeGroup(source)
	}
	identity, ranges, err := reader.Ranges(ctx)
	if err != nil {
		return "", nil, nil, err
	}
	if source != "" {
		next, err = reader.Committed(identity)
		return source, ranges, next, err
	}
	return reader.Topic, ranges, brokers.CountedOffsets(p.counted, identity.ID, len(ranges)), nil
}
