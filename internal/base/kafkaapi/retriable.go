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
