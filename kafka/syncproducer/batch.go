package syncproducer

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// Limits at which a [Batch] is full.
const (
	maxBatchRecords = 5000
	maxBatchBytes   = 4 << 20
)

// Batch collects records, and sends them in order. A retry duplicates none. It connects when it first has something to send.
type Batch struct {
	Client      kafka.ClientConfig
	Partitioner sarama.PartitionerConstructor
	// Budget is how long a write, or the lookup of a leader, is repeated; default [kafka.ElectionBudget].
	Budget time.Duration
	// Restamp, if set, returns another timestamp for a record. Once the topic has rejected a timestamp as too old,
	// the pending records are sent again with it, and so are all later ones. Some may thus arrive twice.
	Restamp func(*sarama.ProducerMessage) time.Time
	// Written, if set, is called with the partition and offset of each record of a batch that has succeeded.
	Written func(partition int32, offset int64)

	Pending []*sarama.ProducerMessage
	Sent    int // acknowledged records

	producer   *sender
	bytes      int // of Pending
	restamping bool
}

// Add appends m to the pending records.
func (b *Batch) Add(m *sarama.ProducerMessage) {
	if b.restamping {
		m.Timestamp = b.Restamp(m)
	}
	b.Pending, b.bytes = append(b.Pending, m), b.bytes+m.ByteSize(2)
}

// Full reports whether it is time to call [Batch.Flush].
func (b *Batch) Full() bool { return len(b.Pending) >= maxBatchRecords || b.bytes >= maxBatchBytes }

// Connect opens the producer, unless it is open. Otherwise the first [Batch.Flush] with a record does.
// Any existing topic serves to discover the brokers. The connections close soon after ctx ends.
func (b *Batch) Connect(ctx context.Context, topic string) (err error) {
	if b.producer == nil {
		b.producer, err = openSender(ctx, senderConfig{
			client: b.Client, topic: topic, partitioner: b.Partitioner, budget: cmp.Or(b.Budget, kafka.ElectionBudget),
		})
	}
	return err
}

// Connection returns the client of the producer, for lookups. It requires a successful [Batch.Connect], and is valid
// until a write fails or b is closed.
func (b *Batch) Connection() sarama.Client { return b.producer.client }

// Flush sends the pending records, and waits for their acknowledgments. It outlasts a leader election, and returns
// when ctx ends. After an error, any of the records may have been written.
func (b *Batch) Flush(ctx context.Context) error {
	if err := ctx.Err(); err != nil || len(b.Pending) == 0 {
		return err
	}
	if err := b.Connect(ctx, b.Pending[0].Topic); err != nil {
		return err
	}
	acknowledged, err := b.producer.send(ctx, b.Pending)
	if err != nil {
		b.disconnect()
	}
	if errors.Is(err, sarama.ErrInvalidTimestamp) && b.Restamp != nil && !b.restamping {
		b.restamping = true
		for i, m := range b.Pending { // Sarama has left its state in them
			b.Pending[i] = &sarama.ProducerMessage{
				Topic: m.Topic, Partition: m.Partition, Key: m.Key, Value: m.Value, Headers: m.Headers, Metadata: m.Metadata, Timestamp: b.Restamp(m),
			}
		}
		return b.Flush(ctx)
	}
	if b.Sent += acknowledged; err != nil {
		return err
	}
	if b.Written != nil {
		for _, m := range b.Pending {
			b.Written(m.Partition, m.Offset)
		}
	}
	b.Pending, b.bytes = b.Pending[:0], 0
	return nil
}

// Close disconnects, and discards the pending records. A later record connects again.
func (b *Batch) Close() {
	b.disconnect()
	b.Pending, b.bytes = nil, 0
}

func (b *Batch) disconnect() {
	b.producer.close()
	b.producer = nil
}
