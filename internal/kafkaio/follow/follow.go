// Package follow consumes partition 0 of a topic into memory, without a consumer group, and
// keeps consuming at its end. It reconnects after errors and detects a recreated topic.
package follow

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/kafka"
)

const (
	fetchBytes = 1 << 20
	// idleWait is the fetch.max.wait.ms at the end of the topic. A broker answers as soon as it has a record, and the end of
	// the context closes the connection, so the wait delays neither a record nor a shutdown.
	idleWait = 4 * time.Second
)

// Topic describes a topic and the consumer of its committed records, which owns the position.
// All functions are called from the goroutine of [Topic.Run].
type Topic struct {
	Client kafka.ClientConfig
	Name   string

	// Resume returns the offset to continue at, which is 0 if topicID differs from that of the
	// previous call. It is called for each connection, and with an empty ID when the position is
	// out of range.
	Resume func(topicID string) int64
	// Apply receives the records before next and returns the offset to continue at: next or greater.
	Apply func(records []*kafka.Record, next int64) int64
	// CaughtUp is called after each fetch that found nothing new. It is not called after an Apply
	// during which the context has ended, so that Apply may skip the remaining records.
	CaughtUp func(sarama.Client)
	// Failed receives the error that ended a connection and returns the delay before the next one.
	Failed func(error) time.Duration
}

// Run consumes the topic until ctx is done.
func (t *Topic) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := t.consume(ctx); ctx.Err() == nil {
			_ = kafka.Pause(ctx, t.Failed(err)) // the loop sees that ctx has ended
		}
	}
}

// consume uses one connection until it fails.
func (t *Topic) consume(ctx context.Context) error {
	config := t.Client.Until(ctx).Sarama()
	kafkaapi.CloseAfter(ctx, config, 0)
	client, err := kafka.Connect(t.Client.Brokers, config, t.Name)
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }() // it only reads
	identity, err := kafka.DescribeTopic(client, t.Name)
	if err != nil {
		return err
	}
	log := kafka.Log{Client: client, Topic: t.Name}
	start, err := log.Start()
	if err != nil {
		return err
	}
	pos := max(start, t.Resume(identity.ID))
	for wait := time.Duration(0); ; {
		var records []*kafka.Record
		next, _, err := log.Read(ctx, pos, fetchBytes, wait, func(offset int64, b *sarama.RecordBatch, r *sarama.Record) {
			records = append(records, &kafka.Record{Topic: t.Name, Offset: offset, Timestamp: kafka.TimeOf(b, r), Key: r.Key, Value: r.Value})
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
