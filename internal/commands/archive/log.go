package archive

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
	"deliverystat/processors/topics"
)

// Log is delivery-summaries as the brokers have it.
type Log struct {
	Client sarama.Client
	Topic  string
	// Patience is how long an open transaction is waited for.
	Patience time.Duration
	// Waiting is told when a transaction has to be waited for.
	Waiting func(partition int32, from int64)

	id         string
	partitions int32
	age        time.Duration // for which brokers keep a record; 0 if unlimited or not reported
	ageHidden  bool          // the cluster does not report it
}

// Open looks at the topic. It has to be called first.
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
	l.ageHidden = err != nil
	if err == nil && ms > 0 && ms <= time.Duration(math.MaxInt64).Milliseconds() {
		l.age = time.Duration(ms) * time.Millisecond
	}
	return nil
}

// beginning is where a partition begins.
type beginning struct {
	oldest int64     // the first offset that is left
	first  time.Time // the time of the record there; zero if there is none
}

// beginnings returns where each partition begins.
func (l *Log) beginnings(ctx context.Context) ([]beginning, error) {
	begin := make([]beginning, l.partitions)
	for p := range begin {
		log := l.partition(int32(p))
		oldest, _, err := log.OffsetAt(ctx, sarama.OffsetOldest, sarama.ReadUncommitted)
		if err != nil {
			return nil, err
		}
		begin[p].oldest = oldest
		first, timestamp, err := log.OffsetAt(ctx, 0, sarama.ReadUncommitted) // the first one that is stamped 1970 or later
		if err != nil {
			return nil, err
		}
		if first >= 0 {
			begin[p].first = time.UnixMilli(timestamp)
		}
	}
	return begin, nil
}

// since returns the offset of the first record of a partition that is stamped t or
// later. Where none is, yet, that is the end: what comes is stamped later.
func (l *Log) since(ctx context.Context, partition int32, t time.Time) (int64, error) {
	// In this order: what comes in between lies behind the end.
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

// read calls take with the committed records of a span, in their order. It waits
// until every transaction that reaches into the span has ended.
func (l *Log) read(ctx context.Context, partition int32, span Span, take func(*kafka.Record) error) error {
	if span.From == span.Till {
		return nil
	}
	if err := l.decided(ctx, partition, span.Till); err != nil {
		return err
	}
	for r, err := range kafka.Records(ctx, l.Client, l.Topic, partition, span.From, span.Till) {
		if err == nil {
			err = take(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// decided waits until no transaction is open below an offset.
func (l *Log) decided(ctx context.Context, partition int32, till int64) error {
	began := time.Now()
	for reported := false; ; reported = true {
		stable, _, err := l.partition(partition).OffsetAt(ctx, sarama.OffsetNewest, sarama.ReadCommitted)
		if err != nil || stable >= till {
			return err
		}
		if time.Since(began) > l.Patience {
			return fmt.Errorf("a transaction on %s/%d has been open since offset %d, so the records of the day are not final: run again later, or see kafka-transactions.sh find-hanging",
				l.Topic, partition, stable)
		}
		if !reported && l.Waiting != nil {
			l.Waiting(partition, stable)
		}
		if err := kafka.Pause(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

func (l *Log) partition(p int32) *kafka.Log {
	return &kafka.Log{Client: l.Client, Topic: l.Topic, Partition: p}
}
