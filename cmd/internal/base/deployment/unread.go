package deployment

import (
	"context"
	"iter"
	"sync"
	"time"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

// progress finds out how far the counts reflect the input and the sources. It probes each topic at most once.
type progress struct {
	reader  *Reader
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

// probe calls oldestUnread once for each topic, and remembers the result.
func (p *progress) probe(ctx context.Context, source string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	oldest, known := p.known[source]
	if known {
		return oldest
	}
	oldest = p.oldestUnread(ctx, source)
	p.known[source] = oldest
	return oldest
}

// oldestUnread returns the timestamp of the oldest unread record of a topic. It returns the present if there is none. It also does if
// ACLs or errors hide the records, so that a dead feed still has its warning.
func (p *progress) oldestUnread(ctx context.Context, source string) time.Time {
	oldest := p.now
	backlog, err := p.reader.ReadBacklog(ctx, source)
	if err != nil {
		return oldest
	}
	next, err := backlog.Next(p.counted)
	if err != nil {
		return oldest
	}
	for i, r := range backlog.Ranges {
		if r.Lag(next[i]) == 0 {
			continue
		}
		pull, stop := iter.Pull2(kafka.Records(ctx, backlog.Reader.Client, backlog.Reader.Topic, int32(i), max(next[i], r.Start), r.End))
		first, err, found := pull()
		stop()
		if found && err == nil && first.Timestamp.Before(oldest) {
			oldest = first.Timestamp
		}
	}
	return oldest
}
