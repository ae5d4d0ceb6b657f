package txn

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
)

// PartitionError is the error code that the brokers have returned for one partition.
type PartitionError struct {
	Topic     string
	Partition int32
	Err       error
	Message   string // the broker's own words; "" if it has sent none
}

// Error implements error.
func (e *PartitionError) Error() string {
	return fmt.Sprintf("%s/%d: %s", e.Topic, e.Partition, e.Reason())
}

// Unwrap returns the error code.
func (e *PartitionError) Unwrap() error { return e.Err }

// Reason returns the error without the partition.
func (e *PartitionError) Reason() string {
	if e.Message == "" {
		return e.Err.Error()
	}
	return fmt.Sprintf("%s (%s)", e.Err, e.Message)
}

// RefusalIn returns the cause of err if a topic has refused the records of a transaction, and would refuse those of a new
// producer too. It returns nil for any other error.
func RefusalIn(err error) *PartitionError {
	refusal, ok := errors.AsType[*PartitionError](err)
	if !ok || kafka.Retriable(refusal.Err) {
		return nil
	}
	switch code, _ := errors.AsType[sarama.KError](refusal.Err); code {
	case sarama.ErrProducerFenced, sarama.ErrInvalidProducerEpoch, sarama.ErrInvalidProducerIDMapping, sarama.ErrUnknownProducerID,
		sarama.ErrInvalidTxnState, sarama.ErrOutOfOrderSequenceNumber, sarama.ErrDuplicateSequenceNumber, errTransactionAbortable,
		sarama.ErrTransactionalIDAuthorizationFailed, sarama.ErrClusterAuthorizationFailed, sarama.ErrTransactionCoordinatorFenced,
		sarama.ErrOperationNotAttempted, sarama.ErrUnknown:
		return nil // it concerns the producer, or its cause is unknown
	default:
		return refusal
	}
}

// errTransactionAbortable is TRANSACTION_ABORTABLE, which Sarama does not name.
const errTransactionAbortable sarama.KError = 120
