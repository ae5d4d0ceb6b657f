package kafkaapi

import (
	"errors"

	"github.com/IBM/sarama"
)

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
