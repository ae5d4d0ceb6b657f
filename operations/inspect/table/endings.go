package table

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/model"
)

// UnavailableError means that an operator must act before the endings can be read. Its message says how.
type UnavailableError struct{ Cause, Fix string }

// Error implements error.
func (e *UnavailableError) Error() string {
	return "the endings of evicted deliveries cannot be read: " + e.Cause + "; " + e.Fix
}

const restartFix = "restart deliverystat serve, which then begins new endings, and run the command again"

const lacksMarker = "lacks the last endings that the table has recorded"

// EndingsReader follows one partition of the endings topic. A topic can hold tens of millions of endings,
// so the reader streams them, and the caller keeps those that it needs.
type EndingsReader struct {
	log                kafka.Log
	next               int64
	generation, epochs int64 // of the marker before next
}

// NewEndingsReader returns a reader at the start of a partition.
func NewEndingsReader(client sarama.Client, topic string, partition int32) *EndingsReader {
	// The checkpoint row can become visible before the endings of its transaction do.
	return &EndingsReader{log: kafka.Log{Client: client, Topic: topic, Partition: partition, AwaitOpen: true}}
}

// errReached ends a read at the marker of the checkpoint row.
var errReached = errors.New("reached the marker")

// Advance passes the records up to a checkpoint row to visit, in log order. value is nil if the ending was
// deleted, and is valid only during the call. It may have expired or be of another generation, which
// [Delivery] detects. After an error, what was visited is incomplete.
func (r *EndingsReader) Advance(ctx context.Context, checkpointRow *model.CheckpointRow, visit func(id string, value []byte) error) error {
	if checkpointRow == nil {
		return nil
	}
	target := &checkpointRow.Endings
	switch {
	case r.epochs > 0 && r.generation != target.Generation:
		return &UnavailableError{"the service has begun new endings meanwhile", "run the command again"}
	case r.epochs == target.Epochs:
		return nil
	}
	return r.explain(r.read(ctx, target, visit))
}

// explain turns the errors that an operator can repair into an *UnavailableError.
func (r *EndingsReader) explain(err error) error {
	if _, unavailable := errors.AsType[*UnavailableError](err); unavailable || err == nil {
		return err
	}
	if missing, ok := errors.AsType[*kafka.TopicError](err); ok {
		return &UnavailableError{missing.Problem, "run deliverystat topics create, " + restartFix}
	}
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		return &UnavailableError{"the ACL Read on topic " + r.log.Topic + " is missing", "deliverystat topics acls --roles=corrections prints the command that grants it"}
	}
	return readError(&r.log, err)
}

func (r *EndingsReader) read(ctx context.Context, target *model.Endings, visit func(id string, value []byte) error) error {
	if r.next == 0 {
		if err := r.checkStart(target); err != nil {
			return err
		}
	}
	_, err := kafka.ReadLog(ctx, &r.log, r.next, func(record *kafka.Record) error {
		if !isCheckpoint(record) {
			return visit(stored.EndingID(string(record.Key)), record.Value)
		}
		generation, epochs, err := stored.ReadEndingsMarker(record.Value)
		if err != nil || generation != target.Generation || epochs != target.Epochs {
			return err
		}
		r.next, r.generation, r.epochs = record.Offset+1, generation, epochs
		return errReached
	}, nil)
	switch {
	case errors.Is(err, errReached):
		return nil
	case err == nil:
		return r.unavailable(lacksMarker)
	}
	return err
}

// checkStart returns an error if the partition does not exist, or has lost its oldest endings.
func (r *EndingsReader) checkStart(target *model.Endings) error {
	topic, err := kafka.DescribeTopic(r.log.Client, r.log.Topic)
	if err != nil {
		return err
	}
	if int(r.log.Partition) >= topic.Partitions {
		return r.unavailable("does not exist")
	}
	start, err := r.log.Start()
	if err == nil && start > target.LogStart {
		return r.unavailable(fmt.Sprintf("has lost its records before offset %d", start))
	}
	return err
}

func (r *EndingsReader) unavailable(what string) error {
	return &UnavailableError{fmt.Sprintf("%s/%d %s", r.log.Topic, r.log.Partition, what), "run deliverystat topics check, " + restartFix}
}
