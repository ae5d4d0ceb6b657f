package kafka

import (
	"errors"

	"github.com/IBM/sarama"
)

// ErrorOf returns the error code of a response as an error, or nil if the code means success.
func ErrorOf(code sarama.KError) error {
	switch code {
	case sarama.ErrNoError:
		return nil
	case sarama.ErrProducerFenced:
		return producerFencedError{}
	default:
		return code
	}
}

// producerFencedError names error 90, which Sarama prints as unknown.
type producerFencedError struct{}

func (producerFencedError) Error() string {
	return "kafka server: the transaction has timed out, or another producer has taken over its transactional ID " +
		"(PRODUCER_FENCED)"
}

func (producerFencedError) Unwrap() error { return sarama.ErrProducerFenced }

// Retriable reports whether a failed request may succeed if it is sent again: a broker or
// coordinator is down, moving or starting, or the previous transaction is being completed.
func Retriable(err error) bool {
	code, ok := errors.AsType[sarama.KError](err)
	if !ok {
		return true // a connection error
	}
	switch code {
	case sarama.ErrUnknownTopicOrPartition, sarama.ErrLeaderNotAvailable, sarama.ErrNotLeaderForPartition, sarama.ErrOffsetNotAvailable,
		sarama.ErrFencedLeaderEpoch, sarama.ErrUnknownLeaderEpoch, sarama.ErrReplicaNotAvailable, sarama.ErrKafkaStorageError,
		sarama.ErrNotEnoughReplicas, sarama.ErrNotEnoughReplicasAfterAppend, sarama.ErrRequestTimedOut, sarama.ErrNetworkException,
		sarama.ErrConsumerCoordinatorNotAvailable, sarama.ErrNotCoordinatorForConsumer, sarama.ErrOffsetsLoadInProgress,
		sarama.ErrConcurrentTransactions, sarama.ErrThrottlingQuotaExceeded, sarama.ErrInvalidMessage:
		return true
	default:
		return false
	}
}

// Forbidden reports whether a request failed for lack of an ACL.
func Forbidden(err error) bool {
	return errors.Is(err, sarama.ErrTopicAuthorizationFailed) || errors.Is(err, sarama.ErrGroupAuthorizationFailed) ||
		errors.Is(err, sarama.ErrTransactionalIDAuthorizationFailed) || errors.Is(err, sarama.ErrClusterAuthorizationFailed)
}

// Unsupported reports whether err means that the cluster does not support a request. Managed Kafka
// services respond with one of these errors.
func Unsupported(err error) bool {
	return errors.Is(err, sarama.ErrInvalidConfig) || errors.Is(err, sarama.ErrPolicyViolation) ||
		errors.Is(err, sarama.ErrInvalidRequest) || errors.Is(err, sarama.ErrUnsupportedVersion)
}
