package market

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
)

// Record is one record to send.
type Record struct {
	Key     []byte // nil for none
	Value   []byte
	Headers []input.Header
	Time    int64 // timestamp in Unix nanoseconds; 0 for the current time
	Tag     int64 // comes back with the acknowledgement
}

const (
	// outageBudget lets a simulation outlast the restart of a single broker.
	outageBudget = 2 * time.Minute
	// stopWait is how long the queued records may take after the context has ended. A healthy broker needs far less.
	stopWait = 2 * time.Second
	// queuedRecords is about one batch, which is generated while the previous one is sent.
	queuedRecords = 5000
)

// Producer sends records to one topic in the background. Send must not be called by two
// goroutines at the same time.
//
// It is idempotent, waits for all in-sync replicas, and by default partitions by the same key hash as the Java client.
// A record counts as sent once it is acknowledged, so expected counts written after [Producer.Close] describe what is
// in the topic.
type Producer struct {
	topic string
	queue chan *sarama.ProducerMessage
	sent  atomic.Int64 // acknowledged

	done chan struct{} // closed after the last record, or after a failure
	err  error         // valid once done is closed
}

// NewProducer connects a producer, which gives up soon after ctx ends. acked, if not nil, is called for each
// acknowledged record, one at a time.
func NewProducer(ctx context.Context, client kafka.ClientConfig, topic string, acked func(partition int32, offset, tag int64)) (*Producer, error) {
	p := &Producer{topic: topic, queue: make(chan *sarama.ProducerMessage, queuedRecords), done: make(chan struct{})}
	sending, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer giveUp()
		select {
		case <-ctx.Done():
			_ = backoff.Pause(sending, stopWait) // the producer may finish earlier
		case <-sending.Done():
		}
	}()
	batch := &syncproducer.Batch{Client: client, Partitioner: client.Hasher.Partitioner(), Budget: outageBudget}
	if err := batch.Connect(sending, topic); err != nil {
		giveUp()
		return nil, err
	}
	go func() {
		defer close(p.done)
		defer giveUp()
		defer batch.Close()
		if err := p.sendQueued(sending, batch, acked); err != nil {
			p.err = fmt.Errorf("producing to %s: %w", topic, err)
		}
	}()
	return p, nil
}

// sendQueued sends a batch whenever it is full or the queue is empty, until the queue is closed.
func (p *Producer) sendQueued(ctx context.Context, batch *syncproducer.Batch, acked func(partition int32, offset, tag int64)) error {
	for m := range p.queue {
		batch.Add(m)
		if !batch.Full() && len(p.queue) > 0 {
			continue
		}
		messages := batch.Pending
		err := batch.Flush(ctx)
		p.sent.Store(int64(batch.Sent))
		if err != nil {
			return err
		}
		if acked != nil {
			for _, m := range messages {
				acked(m.Partition, m.Offset, m.Metadata.(int64))
			}
		}
	}
	return nil
}

// Send enqueues a record. It blocks while the queue is full, and returns the failure of an earlier record.
func (p *Producer) Send(ctx context.Context, r Record) error {
	m := &sarama.ProducerMessage{Topic: p.topic, Value: sarama.ByteEncoder(r.Value), Metadata: r.Tag}
	if r.Key != nil {
		m.Key = sarama.ByteEncoder(r.Key)
	}
	for _, h := range r.Headers {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(h.Key), Value: h.Value})
	}
	if r.Time != 0 {
		m.Timestamp = time.Unix(0, r.Time)
	}
	select {
	case p.queue <- m:
		return nil
	case <-p.done:
		return p.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close waits until all records are acknowledged, or one has failed, or the producer has given up.
func (p *Producer) Close() error {
	close(p.queue)
	<-p.done
	return p.err
}

// Sent returns how many records are acknowledged.
func (p *Producer) Sent() int64 { return p.sent.Load() }
