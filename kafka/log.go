package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
)

// VisibleEnd returns 1 + the offset of the last committed record in [from, end)
// of a partition, or from if there is none: transaction markers and records of
// aborted transactions do not count. Records that an open transaction still
// hides do not count either.
func VisibleEnd(ctx context.Context, client sarama.Client, topic string, partition int32, from, end int64) (int64, error) {
	l := Log{Client: client, Topic: topic, Partition: partition}
	return l.VisibleEnd(ctx, from, end)
}

// StableVisibleEnd is VisibleEnd for an end that the last stable offset has already reached, so
// that no open transaction hides records. It waits for a new leader that reports a lower one.
func StableVisibleEnd(ctx context.Context, client sarama.Client, topic string, partition int32, from, end int64) (int64, error) {
	l := Log{Client: client, Topic: topic, Partition: partition, AwaitOpen: true}
	return l.VisibleEnd(ctx, from, end)
}

// Log is one partition of a topic, as read-committed readers see it.
//
// Kafka has no request for the offset of the last record. The offset before the high watermark
// may be a transaction marker, an aborted record, or removed by compaction. A consumer that
// waits for that offset may wait forever, so Log reads the end of the log instead.
type Log struct {
	Client    sarama.Client
	Topic     string
	Partition int32
	// AwaitOpen makes VisibleEnd wait until each transaction with records below the end has ended.
	AwaitOpen bool
	// Patience is how long an offset is fetched again while the broker responds without a batch
	// below the end of the log. Then reads fail with an [*EmptyFetchError]. Default 5 minutes.
	Patience time.Duration
}

// endWait is the fetch.max.wait.ms of a search for the end of the log.
const endWait = 50 * time.Millisecond

// openPause is the delay between two fetches that wait for the end of a transaction.
const openPause = 20 * time.Millisecond

// VisibleEnd is the function VisibleEnd for this log.
func (l *Log) VisibleEnd(ctx context.Context, from, end int64) (int64, error) {
	// The last record is nearly always close to the end, so start there and
	// step back in growing strides.
	for stride := int64(16); ; stride *= 16 {
		start := max(end-stride, from)
		last, err := l.lastCommitted(ctx, start, end)
		switch {
		case err != nil:
			return 0, err
		case last >= 0:
			return last + 1, nil
		case start <= from:
			return from, nil
		}
	}
}

// lastCommitted returns the offset of the last committed record in [pos, end),
// or -1.
func (l *Log) lastCommitted(ctx context.Context, pos, end int64) (int64, error) {
	last := int64(-1)
	// A few records nearly always suffice, and the broker sends at least one batch, whatever the limit.
	for limit := int32(64 << 10); pos < end; limit = min(4*limit, 4<<20) {
		next, stable, err := l.Read(ctx, pos, limit, endWait, func(offset int64, _ *sarama.RecordBatch, _ *sarama.Record) {
			if offset < end {
				last = max(last, offset)
			}
		})
		if err != nil {
			return 0, err
		}
		if next > pos {
			pos = next
			continue
		}
		if !l.AwaitOpen || stable >= end {
			break // nothing is left to read below end
		}
		if err := backoff.Pause(ctx, openPause); err != nil {
			return 0, err
		}
	}
	return last, ctx.Err()
}

// NextRecord returns the offset of the first committed record at or after pos. If there is none,
// next is the last stable offset: only transaction markers and aborted records precede it.
func (l *Log) NextRecord(ctx context.Context, pos int64) (next int64, found bool, err error) {
	for {
		first := int64(-1)
		next, _, err := l.Read(ctx, pos, 64<<10, 0, func(offset int64, _ *sarama.RecordBatch, _ *sarama.Record) {
			if first < 0 {
				first = offset
			}
		})
		switch {
		case err != nil:
			return pos, false, err
		case first >= 0:
			return first, true, nil
		case next == pos:
			return pos, false, nil
		}
		pos = next
	}
}

// Read fetches once, and calls each for the committed records from pos on. It returns the next
// offset to fetch, which is pos only at or beyond the last stable offset, and the last stable
// offset. It retries during leader elections, and after empty responses for [Log.Patience].
func (l *Log) Read(ctx context.Context, pos int64, limit int32, wait time.Duration,
	each func(offset int64, b *sarama.RecordBatch, r *sarama.Record),
) (next, stable int64, err error) {
	block, err := l.read(ctx, pos, limit, wait, sarama.ReadCommitted)
	if err != nil {
		return pos, 0, err
	}
	committed(block.FetchResponseBlock, pos, each)
	return block.next, block.LastStableOffset, nil
}

// LastWrite returns the timestamp of the last batch before end, which is usually
// a transaction marker; the zero time if the log is empty.
func (l *Log) LastWrite(ctx context.Context, end int64) (last time.Time, err error) {
	block, err := l.read(ctx, end-1, 64<<10, endWait, sarama.ReadUncommitted)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return last, nil
	}
	if err != nil {
		return last, err
	}
	for _, set := range block.RecordsSet {
		if b := set.RecordBatch; b != nil && b.MaxTimestamp.After(last) {
			last = b.MaxTimestamp
		}
	}
	return last, nil
}

// For how long requests are repeated on any client, which covers a planned change of the leader.
const (
	fetchBudget  = 2 * time.Second
	offsetBudget = 5 * time.Second
)

// request describes a request to the leader.
func (l *Log) request(budget time.Duration) Request {
	return Request{Client: l.Client, Topic: l.Topic, Budget: budget}
}

// fetchFromLeader fetches, and repeats that after retriable errors.
func (l *Log) fetchFromLeader(ctx context.Context, pos int64, limit int32, wait time.Duration, isolation sarama.IsolationLevel) (block *sarama.FetchResponseBlock, err error) {
	throttled := false
	err = l.request(fetchBudget).Do(ctx, func() (err error) {
		block, err = l.fetch(pos, limit, wait, isolation)
		if errors.Is(err, sarama.ErrOffsetOutOfRange) && l.leaderMoved() {
			block, err = l.fetch(pos, limit, wait, isolation)
		}
		if throttled = errors.Is(err, errThrottled); err != nil && !throttled {
			return fmt.Errorf("reading %s/%d at offset %d: %w", l.Topic, l.Partition, pos, err)
		}
		return nil
	})
	if throttled {
		return nil, errThrottled
	}
	return block, err
}

// leaderMoved refreshes the metadata and reports whether the leader has changed. A former leader
// serves fetches as a follower, whose log may be behind.
func (l *Log) leaderMoved() bool {
	former, err := l.Client.Leader(l.Topic, l.Partition)
	if err != nil || l.Client.RefreshMetadata(l.Topic) != nil {
		return false
	}
	leader, err := l.Client.Leader(l.Topic, l.Partition)
	return err != nil || leader.ID() != former.ID()
}

func (l *Log) fetch(pos int64, limit int32, wait time.Duration, isolation sarama.IsolationLevel) (*sarama.FetchResponseBlock, error) {
	leader, err := l.Client.Leader(l.Topic, l.Partition)
	if err != nil {
		return nil, err
	}
	req := &sarama.FetchRequest{
		Version: 11, MaxWaitTime: int32(wait.Milliseconds()), MinBytes: 1, MaxBytes: limit,
		Isolation: isolation, SessionEpoch: -1,
	}
	req.AddBlock(l.Topic, l.Partition, pos, limit, -1)
	resp, err := leader.Fetch(req)
	if err != nil {
		_ = leader.Close() // reopened by the next lookup of the leader
		return nil, err
	}
	block := resp.GetBlock(l.Topic, l.Partition)
	if block == nil && resp.ThrottleTime > 0 {
		return nil, errThrottled
	}
	if block == nil {
		return nil, errors.New("empty fetch response")
	}
	if !errors.Is(block.Err, sarama.ErrNoError) {
		return nil, block.Err
	}
	return block, nil
}

// committed walks the batches of a read-committed fetch at pos, skips markers and
// the records of aborted transactions, and calls each for the records from pos on.
func committed(block *sarama.FetchResponseBlock, pos int64, each func(offset int64, b *sarama.RecordBatch, r *sarama.Record)) {
	// One producer may have several aborted transactions in one fetch: each
	// begins at its FirstOffset and ends at its marker.
	begins := slices.SortedFunc(slices.Values(block.AbortedTransactions), func(a, b *sarama.AbortedTransaction) int { return int(a.FirstOffset - b.FirstOffset) })
	aborted := map[int64]bool{}
	for _, set := range block.RecordsSet {
		b := set.RecordBatch
		if b == nil || b.PartialTrailingRecord {
			continue
		}
		for len(begins) > 0 && begins[0].FirstOffset <= b.LastOffset() {
			aborted[begins[0].ProducerID] = true
			begins = begins[1:]
		}
		switch {
		case b.Control:
			if IsAbortMarker(b) {
				delete(aborted, b.ProducerID)
			}
		case b.IsTransactional && aborted[b.ProducerID]:
		default:
			for _, r := range b.Records {
				if offset := b.FirstOffset + r.OffsetDelta; offset >= pos {
					each(offset, b, r)
				}
			}
		}
	}
}
