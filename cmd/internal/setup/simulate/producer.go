package simulate

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/processors/kafka"
)

// Record is one record to send.
type Record struct {
	Key     []byte // nil for none
	Value   []byte
	Headers []codecs.Header
	Time    int64 // timestamp in Unix nanoseconds; 0 for the current time
	Tag     int64 // comes back with the acknowledgement
}

// Producer sends records to one topic. Send must not be called by two
// goroutines at the same time.
type Producer struct {
	topic    string
	client   sarama.Client
	producer sarama.AsyncProducer
	pending  sync.WaitGroup // records that are neither acknowledged nor failed
	done     sync.WaitGroup

	sent    atomic.Int64                         // acknowledged
	failure atomic.Pointer[sarama.ProducerError] // the first one
}

// NewProducer connects a producer. acked, if not nil, is called for each acknowledged record, one at a time.
func NewProducer(client kafka.ClientConfig, topic string, acked func(partition int32, offset, tag int64)) (*Producer, error) {
	c := client.Sarama()
	c.Net.MaxOpenRequests = 1
	c.Producer.Idempotent = true
	c.Producer.RequiredAcks = sarama.WaitForAll
	c.Producer.Return.Successes = true
	c.Producer.Flush.Frequency = 5 * time.Millisecond
	c.Producer.Flush.Bytes = 256 << 10
	c.Producer.Retry.Max = 120
	c.Producer.Retry.BackoffFunc = func(retries, _ int) time.Duration {
		return min(time.Duration(retries+1)*100*time.Millisecond, time.Second)
	}
	// A batch whose leader is not known fails without any of the retries above: metadata retries have to outlast
	// an outage as well.
	c.Metadata.Retry.Max = 240
	c.Metadata.Retry.BackoffFunc = func(int, int) time.Duration { return 500 * time.Millisecond }
	c.Producer.Partitioner = client.Hasher.Partitioner()
	connected, err := kafka.Connect(client.Brokers, c, topic) // a producer alone would try only one bootstrap address
	if err != nil {
		return nil, err
	}
	producer, err := sarama.NewAsyncProducerFromClient(connected)
	if err != nil {
		_ = connected.Close() // nothing was sent
		return nil, fmt.Errorf("connecting producer: %w", err)
	}
	p := &Producer{topic: topic, client: connected, producer: producer}
	p.done.Go(func() {
		for m := range producer.Successes() {
			if acked != nil {
				acked(m.Partition, m.Offset, m.Metadata.(int64))
			}
			p.sent.Add(1)
			p.pending.Done()
		}
	})
	p.done.Go(func() {
		for e := range producer.Errors() {
			p.failure.CompareAndSwap(nil, e)
			p.pending.Done()
		}
	})
	return p, nil
}

// Send enqueues a record. It blocks while too many are in flight, and returns the first failure of an earlier
// record.
func (p *Producer) Send(ctx context.Context, r Record) error {
	if err := p.Err(); err != nil {
		return err
	}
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
	p.pending.Add(1)
	select {
	case p.producer.Input() <- m:
		return nil
	case <-ctx.Done():
		p.pending.Done()
		return ctx.Err()
	}
}

// Close waits until all records are acknowledged, or have failed permanently.
func (p *Producer) Close() error {
	// Closing Sarama's idempotent producer fails the batches that it is about to retry (retryBatch), so wait
	// until there are none.
	p.pending.Wait()
	p.producer.AsyncClose()
	p.done.Wait()
	_ = p.client.Close() // each record has its result already
	return p.Err()
}

// Sent returns how many records are acknowledged.
func (p *Producer) Sent() int64 { return p.sent.Load() }

// Err returns the first failure.
func (p *Producer) Err() error {
	if e := p.failure.Load(); e != nil {
		return fmt.Errorf("producing to %s: %w", p.topic, e.Err)
	}
	return nil
}
