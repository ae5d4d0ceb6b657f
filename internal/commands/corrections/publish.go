package corrections

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/kafkaio/syncproducer"
	"deliverystat/processors"
	"deliverystat/processors/access"
	"deliverystat/processors/kafka"
)

// HeaderCorrection has the kind of a correction, so that other consumers of the input can skip it.
const HeaderCorrection = "deliverystat.correction"

// batchSize is how many records are sent before waiting for their acknowledgments.
const batchSize = 5000

// Record is an event to publish.
type Record struct {
	codecs.Event
	// AcceptLate applies the event even beyond the reach of the endings. The caller must know that
	// the delivery has not ended since.
	AcceptLate bool
	// Timestamp is that of the record; zero means now. See [RecordTime].
	Timestamp time.Time
}

// input is the topic that corrections are published to.
type input struct {
	config     kafka.ClientConfig
	topic      string
	partitions int32
	keys       keyFormat
	lifecycle  *codecs.Lifecycle
}

func (in *input) partitionOf(id string) int32 {
	return in.config.Hasher.Partition(in.keys.key(id), in.partitions)
}

// checkAccess returns an *access.MissingError unless the client may write the input.
func checkAccess(client sarama.Client, topic string) error {
	err := access.Check(client, []access.Permission{{
		Resource: access.Resource{Kind: sarama.AclResourceTopic, Name: topic}, Operation: sarama.AclOperationWrite,
	}})
	if _, missing := errors.AsType[*access.MissingError](err); missing {
		return exit.With(exit.Usage, fmt.Errorf("%w; deliverystat topics acls --roles=corrections prints the commands that grant them", err))
	}
	return nil // if the check itself fails, the producer reports a missing ACL
}

// publish sends the records in order, and returns the position that reflects them. progress, if
// not nil, is called with the number of acknowledged records.
//
// If the topic limits the age of timestamps and rejects one, it iterates over records again, and
// sends them with the current time. An event that is sent twice counts once.
func (in *input) publish(ctx context.Context, records iter.Seq[*Record], progress func(sent int)) (codecs.Position, error) {
	stamped := false
	at, err := in.send(ctx, records, progress, func(r *Record) time.Time {
		stamped = stamped || !r.Timestamp.IsZero()
		return r.Timestamp
	})
	if stamped && errors.Is(err, sarama.ErrInvalidTimestamp) {
		return in.send(ctx, records, progress, func(*Record) time.Time { return time.Now() })
	}
	return at, err
}

// send is one attempt of publish.
func (in *input) send(ctx context.Context, records iter.Seq[*Record], progress func(sent int), timestamp func(*Record) time.Time) (at codecs.Position, err error) {
	producer, err := syncproducer.Open(in.config.Brokers, in.config.Until(ctx).Sarama(), syncproducer.Options{
		Partitioner: in.config.Hasher.Partitioner(), Retries: 50, Idempotent: true, MaxRequestRecords: batchSize,
	})
	if err != nil {
		return at, err
	}
	defer producer.Close()

	at.Next = slices.Repeat([]int64{-1}, int(in.partitions))
	sent, batch := 0, make([]*sarama.ProducerMessage, 0, batchSize)
	flush := func() error {
		err := ctx.Err()
		if err == nil && len(batch) > 0 {
			_, err = producer.Send(batch)
		}
		if err != nil {
			return fmt.Errorf("producing to %s after %d events: %w", in.topic, sent, err)
		}
		for _, m := range batch {
			at.Next[m.Partition] = max(at.Next[m.Partition], m.Offset+1)
		}
		if sent, batch = sent+len(batch), batch[:0]; progress != nil {
			progress(sent)
		}
		return nil
	}
	for r := range records {
		if batch = append(batch, in.message(r, timestamp(r))); len(batch) == batchSize {
			if err := flush(); err != nil {
				return at, err
			}
		}
	}
	return at, flush()
}

func (in *input) message(r *Record, timestamp time.Time) *sarama.ProducerMessage {
	m := &sarama.ProducerMessage{
		Topic: in.topic, Key: sarama.ByteEncoder(in.keys.key(r.DeliveryID)), Timestamp: timestamp,
		Value:   sarama.ByteEncoder(codecs.EncodeNative(&r.Event, in.lifecycle)),
		Headers: []sarama.RecordHeader{{Key: []byte(HeaderCorrection), Value: []byte(r.Correction.Kind)}},
	}
	if r.AcceptLate {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(processors.HeaderAcceptLate), Value: []byte("true")})
	}
	return m
}
