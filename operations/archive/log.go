package archive

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/processors/topics"
)

// Log reads the topic delivery-summaries.
type Log struct {
	Client sarama.Client
	Topic  string
	// Patience is how long a read waits for an open transaction to end.
	Patience time.Duration
	// Waiting, if not nil, is called when a read starts to wait for a transaction.
	Waiting func(partition int32, from int64)

	id              string
	partitions      int32
	retention       time.Duration // 0 if unlimited or not reported
	retentionHidden bool          // the cluster does not report it
}

// Open reads the topic's metadata. It must be called first.
func (l *Log) Open(admin sarama.ClusterAdmin) error {
	found, err := admin.DescribeTopics([]string{l.Topic})
	if err == nil && !errors.Is(found[0].Err, sarama.ErrNoError) {
		err = found[0].Err
	}
	if err != nil {
		return fmt.Errorf("describing topic %s: %w", l.Topic, err)
	}
	l.id = hex.EncodeToString(found[0].Uuid[:])
	l.partitions = int32(len(found[0].Partitions))
	described, err := topics.Describe(admin, []topics.Spec{{Name: l.Topic}})
	if err != nil {
		return err
	}
	// Without a finite retention, nothing is known about when deleted records were written.
	ms, err := strconv.ParseInt(described[l.Topic].Settings["retention.ms"], 10, 64)
	l.retentionHidden = err != nil
	if err == nil && ms > 0 && ms <= time.Duration(math.MaxInt64).Milliseconds() {
		l.retention = time.Duration(ms) * time.Millisecond
	}
	return nil
}

// logStart describes the oldest record of a partition.
type logStart struct {
	oldest int64     // the log start offset
	first  time.Time // the timestamp of the first record; zero if there is none
}

func (l *Log) logStarts(ctx context.Context) ([]logStart, error) {
	starts := make([]logStart, l.partitions)
	for p := range starts {
		log := l.partition(int32(p))
		oldest, _, err := log.OffsetAt(ctx, sarama.OffsetOldest, sarama.ReadUncommitted)
		if err != nil {
			return nil, err
		}
		starts[p].oldest = oldest
		first, timestamp, err := log.OffsetAt(ctx, 0, sarama.ReadUncommitted) // the first record with a timestamp
		if err != nil {
			return nil, err
		}
		if first >= 0 {
			starts[p].first = time.UnixMilli(timestamp)
		}
	}
	return starts, nil
}

// since returns the offset of the first record with a timestamp of t or later. If there is none yet, it
// returns the end offset, because future records have later timestamps.
func (l *Log) since(ctx context.Context, partition int32, t time.Time) (int64, error) {
	// The end is read first, so that a record that arrives in between lies after it.
	end, _, err := l.partition(partition).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadUncommitted)
	if err != nil {
		return 0, err
	}
	found, _, err := l.partition(partition).OffsetAt(ctx, t.UnixMilli(), sarama.ReadUncommitted)
	if err != nil {
		return 0, err
	}
	if found < 0 {
		return end, nil
	}
	return min(found, end), nil
}

// read calls visit with the committed records of a span, in order. It first waits until every transaction that
// overlaps the span has ended.
func (l *Log) read(ctx context.Context, partition int32, span Span, visit func(*kafka.Record) error) error {
	if span.From == span.Till {
		return nil
	}
	if err := l.awaitStable(ctx, partition, span.Till); err != nil {
		return err
	}
	for r, err := range kafka.Records(ctx, l.Client, l.Topic, partition, span.From, span.Till) {
		if err == nil {
			err = visit(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitStable waits until no transaction is open below an offset.
func (l *Log) awaitStable(ctx context.Context, partition int32, till int64) error {
	began := time.Now()
	for reported := false; ; reported = true {
		stable, _, err := l.partition(partition).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadCommitted)
		if err != nil || stable >= till {
			return err
		}
		if time.Since(began) > l.Patience {
			return fmt.Errorf("a transaction on %s/%d has been open since offset %d, so the later records are not final: run again later, or run deliverystat status",
				l.Topic, partition, stable)
		}
		if !reported && l.Waiting != nil {
			l.Waiting(partition, stable)
		}
		if err := backoff.Pause(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

func (l *Log) partition(p int32) *kafka.Log {
	return &kafka.Log{Client: l.Client, Topic: l.Topic, Partition: p}
}

// firstDay returns the day of the oldest record, and false if there is none.
func firstDay(starts []logStart) (first Day, found bool) {
	written := firstWritten(starts)
	return DayOf(written), !written.IsZero()
}

// firstWritten returns the timestamp of the oldest record, or zero if there is none.
func firstWritten(starts []logStart) (first time.Time) {
	for _, b := range starts {
		if !b.first.IsZero() && (first.IsZero() || b.first.Before(first)) {
			first = b.first
		}
	}
	return first
}

// firstCompleteDay returns the first day of which retention cannot have deleted a record. retention is 0 if it
// is unknown.
func firstCompleteDay(starts []logStart, retention time.Duration, now time.Time) Day {
	deleted := deletedUntil(starts, now.Add(-retention))
	if deleted.IsZero() {
		return 0
	}
	return DayOf(deleted) + 1
}

// deletedUntil returns the latest time at which a deleted record can have been written, or zero if none was deleted.
// emptied is that time for a partition that has no record left.
func deletedUntil(starts []logStart, emptied time.Time) (latest time.Time) {
	for _, b := range starts {
		until := cmp.Or(b.first, emptied)
		if b.oldest > 0 && until.After(latest) {
			latest = until
		}
	}
	return latest
}
