package deployment

import (
	"cmp"
	"context"
	"iter"
	"sync"
	"time"

	"deliverystat/kafka"
	"deliverystat/model"
)

// progress finds out how far the counts reflect the input and the sources. It probes each topic at most once.
type progress struct {
	reader  *Reader
	counted []model.PartitionCounts
	now     time.Time

	mu    sync.Mutex
	known map[string]probed // by source, and "" for the input
}

// probed is the result of [progress.oldestUnread].
type probed struct {
	oldest time.Time
	err    error
}

// readUntil implements warnings.Facts.ReadUntil: it returns the timestamp of the oldest record that is not counted yet.
// Records that ACLs or errors hide count as read, so that a dead feed still has its warning.
func (p *progress) readUntil(ctx context.Context, source string) time.Time {
	input, own := p.probe(ctx, "").oldest, p.probe(ctx, source).oldest
	if input.Before(own) {
		return input
	}
	return own
}

// probe calls oldestUnread once for each topic, and remembers the result.
func (p *progress) probe(ctx context.Context, source string) probed {
	p.mu.Lock()
	defer p.mu.Unlock()
	result, known := p.known[source]
	if known {
		return result
	}
	result.oldest, result.err = p.oldestUnread(ctx, source)
	p.known[source] = result
	return result
}

// oldestUnread returns the timestamp of the oldest unread record of a topic. It returns the present if there is none.
// After an error, the timestamp covers only the partitions that could be read.
func (p *progress) oldestUnread(ctx context.Context, source string) (oldest time.Time, failure error) {
	oldest = p.now
	backlog, err := p.reader.ReadBacklog(ctx, source)
	if err != nil {
		return oldest, err
	}
	next, err := backlog.Next(p.counted)
	if err != nil {
		return oldest, err
	}
	for i, r := range backlog.Ranges {
		if r.Lag(next[i]) == 0 {
			continue
		}
		pull, stop := iter.Pull2(kafka.Records(ctx, backlog.Reader.Client, backlog.Reader.Topic, int32(i), max(next[i], r.Start), r.End))
		first, err, found := pull()
		stop()
		failure = cmp.Or(failure, err)
		if found && err == nil && first.Timestamp.Before(oldest) {
			oldest = first.Timestamp
		}
	}
	return oldest, failure
}

// BacklogErr returns why Facts.ReadUntil may be too late for a source, or for the input if source is "".
// It returns nil if the backlog could be read, or if nothing has been counted.
func (s *State) BacklogErr(ctx context.Context, source string) error {
	if s.progress == nil {
		return nil
	}
	return s.progress.probe(ctx, source).err
}
