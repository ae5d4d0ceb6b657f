package txn_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/txn"
)

func TestOnlyAFinalErrorOfATopicIsARefusal(t *testing.T) {
	failure := func(code sarama.KError) error {
		return fmt.Errorf("producing: %w", &txn.PartitionError{Topic: "events", Partition: 3, Err: kafka.ErrorOf(code), Message: "no schema ID"})
	}
	for _, code := range []sarama.KError{sarama.ErrTopicAuthorizationFailed, sarama.ErrInvalidRecord, sarama.ErrMessageSizeTooLarge, sarama.ErrInvalidRequest} {
		refusal := txn.RefusalIn(failure(code))
		require.NotNil(t, refusal, code)
		require.Equal(t, "events", refusal.Topic)
		require.Equal(t, code.Error()+" (no schema ID)", refusal.Reason())
	}
	for _, code := range []sarama.KError{
		sarama.ErrNotEnoughReplicas, sarama.ErrNotLeaderForPartition, sarama.ErrProducerFenced, sarama.ErrInvalidProducerEpoch,
		sarama.ErrInvalidTxnState, sarama.ErrOutOfOrderSequenceNumber, sarama.ErrTransactionalIDAuthorizationFailed, sarama.ErrUnknown,
	} {
		require.Nil(t, txn.RefusalIn(failure(code)), code)
	}
	require.Nil(t, txn.RefusalIn(errors.New("connection reset")))
}
