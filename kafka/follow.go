package kafka

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
)

const (
	fetchBytes = 1 << 20
	// idleWait is the fetch.max.wait.ms at the end of the topic. A broker answers as soon as it has a record, and the end of
	// the context closes the connection, so the wait delays neither a record nor a shutdown.
	idleWait = 4 * time.Second
)

// Follower consumes the committed records of partition 0 of a topic, without a consumer group, and keeps consuming at
// its end. It reconnects after errors and detects a recreated topic. Its caller owns the position.
// All functions are called from the goroutine of [Follower.Run].
type Follower struct {
	Client ClientConfig
	Name   string

	// Resume returns the offset to continue at, which is 0 if topicID differs from that of the
	// previous call. It is called for each connection, and with an empty ID when the position is
	// out of range.
	Resume func(topicID string) int64
	// Apply receives the records before next and returns the offset to continue at: next or greater.
	Apply func(records []*Record, next int64) int64
	// CaughtUp is called after each fetch that found nothing new. It is not called after an Apply
	// during which the context has ended, so that Apply may skip the remaining records.
	CaughtUp func(sarama.Client)
	// Failed receives the error that ended a connection and returns the delay before the next one.
	Failed func(error) time.Duration
}

// Run consumes the topic until ctx is done.
func (t *Follower) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := t.consume(ctx); ctx.Err() == nil {
			_ = backoff.Pause(ctx, t.Failed(err)) // the loop sees that ctx has ended
		}
	}
}

// consume uses one connection until it fails.
func (t *Follower) consume(ctx context.Context) error {
	config := t.Client.Until(ctx).Sarama()
	CloseAfter(ctx, config, 0)
	client, err := Connect(t.Client.Brokers, config, t.Name)
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }() // it only reads
	identity, err := DescribeTopic(client, t.Name)
	if err != nil {
		return err
	}
	log := Log{Client: client, Topic: t.Name}
	start, err := log.Start()
	if err != nil {
		return err
	}
	pos := max(start, t.Resume(identity.ID))
	for wait := time.Duration(0); ; {
		var records []*Record
		next, _, err := log.Read(ctx, pos, fetchBytes, wait, func(offset int64, b *sarama.RecordBatch, r *sarama.Record) {
			records = append(records, &Record{Topic: t.Name, Offset: offset, Timestamp: TimeOf(b, r), Key: r.Key, Value: r.Value})
		})
		if errors.Is(err, sarama.ErrOffsetOutOfRange) { // recreated, truncated, or deleted by retention
			t.Resume("")
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if next == pos {
			t.CaughtUp(client)
			wait = idleWait
			continue
		}
		pos = t.Apply(records, next)
	}
}
