package corrections

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/kafka/syncproducer"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/acl"
	"deliverystat/processors/records"
)

// HeaderCorrection has the kind of a correction, so that other consumers of the input can skip it.
const HeaderCorrection = "deliverystat.correction"

// Record is an event to publish.
type Record struct {
	model.Event
	// AcceptLate applies the event even beyond the reach of the endings. The caller must know that
	// the delivery has not ended since.
	AcceptLate bool
	// Timestamp is that of the record; zero means now. See [RecordTime].
	Timestamp time.Time
	// Value, if not nil, is published in place of the event, which then gives only the key and the kind of correction.
	Value []byte
}

// inputTopic is the topic that corrections are published to.
type inputTopic struct {
	config     kafka.ClientConfig
	topic      string
	partitions int32
	keys       keyFormat // kept even with plainKeys, because other consumers of the input may need it
	plainKeys  bool      // as in counting.Settings
	lifecycle  *model.Lifecycle
}

// placesByID reports whether the partition of a delivery follows from its plain ID.
func (in *inputTopic) placesByID() bool { return in.plainKeys || in.keys == keyFormat{} }

func (in *inputTopic) partitionOf(id string) int32 {
	if in.placesByID() {
		return in.config.Hasher.Partition([]byte(id), in.partitions)
	}
	return in.config.Hasher.Partition(in.keys.key(id), in.partitions)
}

// checkAccess returns an *acl.MissingError unless the client may write the input.
func checkAccess(client sarama.Client, topic string) error {
	err := acl.Check(client, []acl.Permission{{
		Resource: acl.Resource{Kind: sarama.AclResourceTopic, Name: topic}, Operation: sarama.AclOperationWrite,
	}})
	if _, missing := errors.AsType[*acl.MissingError](err); missing {
		return exit.With(exit.Usage, fmt.Errorf("%w; deliverystat topics acls --roles=corrections prints the commands that grant them", err))
	}
	return nil // if the check itself fails, the producer reports a missing ACL
}

// publish sends the records in order, and returns the position that reflects them. progress, if
// not nil, is called with the number of acknowledged records.
//
// If the topic limits the age of timestamps, records get the current time. An event that is sent twice then counts once.
func (in *inputTopic) publish(ctx context.Context, records iter.Seq[*Record], progress func(sent int)) (model.Position, error) {
	at := model.Position{Next: slices.Repeat([]int64{-1}, int(in.partitions))}
	batch := &syncproducer.Batch{
		Client: in.config, Partitioner: sarama.NewManualPartitioner,
		Restamp: func(*sarama.ProducerMessage) time.Time { return time.Now() },
		Written: func(p int32, offset int64) { at.Next[p] = max(at.Next[p], offset+1) },
	}
	defer batch.Close()
	flush := func() error {
		if err := batch.Flush(ctx); err != nil {
			return fmt.Errorf("producing to %s after %d events: %w", in.topic, batch.Sent, err)
		}
		if progress != nil {
			progress(batch.Sent)
		}
		return nil
	}
	for r := range records {
		if batch.Add(in.message(r)); batch.Full() {
			if err := flush(); err != nil {
				return at, err
			}
		}
	}
	return at, flush()
}

func (in *inputTopic) message(r *Record) *sarama.ProducerMessage {
	value := r.Value
	if value == nil {
		value = input.EncodeNative(&r.Event, in.lifecycle)
	}
	m := &sarama.ProducerMessage{
		Topic: in.topic, Partition: in.partitionOf(r.DeliveryID), Key: sarama.ByteEncoder(in.keys.key(r.DeliveryID)), Timestamp: r.Timestamp,
		Value:   sarama.ByteEncoder(value),
		Headers: []sarama.RecordHeader{{Key: []byte(HeaderCorrection), Value: []byte(r.Correction.Kind)}},
	}
	if r.AcceptLate {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(records.HeaderAcceptLate), Value: []byte("true")})
	}
	return m
}

// Unfinished adds the advice to an error that has ended a command after its first write.
func Unfinished(err error) error {
	return fmt.Errorf("%w; some events may have been published, and it is safe to run the command again", err)
}
