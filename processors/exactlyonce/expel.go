package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/processors/kafka"
)

// Expel removes an instance from a group immediately and aborts its open transaction, so that its
// partitions move without waiting for either timeout. It reports whether the instance was a member.
//
// Kafka cannot distinguish a dead static member from a live one. A live one repeats an epoch and rejoins.
func Expel(ctx context.Context, client sarama.Client, group, instance string) (member bool, err error) {
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return false, fmt.Errorf("creating admin client: %w", err)
	}
	// Abort first: the transaction's pending offsets would keep the other members from joining.
	if err := abort(ctx, client, transactionalID(group, instance)); err != nil {
		return false, err
	}
	left, err := admin.RemoveMemberFromConsumerGroup(group, []string{instance})
	if err == nil && len(left.Members) == 1 && left.Members[0].Err != sarama.ErrNoError {
		err = left.Members[0].Err
	}
	switch {
	case errors.Is(err, sarama.ErrUnknownMemberId), errors.Is(err, sarama.ErrGroupIDNotFound):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("removing %s from consumer group %s: %w", instance, group, err)
	}
	return true, nil
}

// abort fences every producer of a transactional ID, and waits until any open transaction is aborted. It
// does not check for one first, because that needs Kafka 3.0.
func abort(ctx context.Context, client sarama.Client, id string) error {
	failed := func(err error) error { return fmt.Errorf("aborting the open transaction of %s: %w", id, err) }
	for {
		coordinator, err := client.TransactionCoordinator(id)
		if err != nil {
			return failed(err)
		}
		switch err := initProducerID(coordinator, id); {
		case err == nil:
			return nil
		case !errors.Is(err, sarama.ErrConcurrentTransactions): // the response until the abort is complete
			return failed(err)
		}
		if err := kafka.Pause(ctx, 20*time.Millisecond); err != nil {
			return failed(err)
		}
	}
}

// initProducerID fences every producer of a transactional ID and aborts its open transaction. It returns
// ErrConcurrentTransactions until the abort is complete.
func initProducerID(coordinator *sarama.Broker, id string) error {
	// The timeout holds until the next producer of the name sets its own.
	response, err := coordinator.InitProducerID(&sarama.InitProducerIDRequest{
		Version: 4, TransactionalID: &id, TransactionTimeout: defaultCommitTimeout, ProducerID: -1, ProducerEpoch: -1,
	})
	if err != nil {
		return err
	}
	return kafkaapi.ErrorOf(response.Err)
}
