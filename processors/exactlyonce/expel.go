package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// Expel takes an instance out of a group at once, as if its session had timed
// out, and aborts the transaction that it left open under the group's name: so
// its partitions move, and nobody waits for either. It reports whether the
// instance was a member.
//
// Kafka does not know whether a static member lives. One that does loses the
// epoch that it is at, which it does again, and joins again by itself.
func Expel(ctx context.Context, client sarama.Client, group, instance string) (member bool, err error) {
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return false, fmt.Errorf("creating admin client: %w", err)
	}
	// The transaction first: offsets that are pending in it would keep the
	// others from joining.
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

// abort ends the open transaction of an ID, if there is one, and waits for the end. It
// fences every producer of that ID. Kafka can also be asked whether a transaction is open,
// but only from 3.0 on.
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
		case !errors.Is(err, sarama.ErrConcurrentTransactions): // which is the answer until it has ended
			return failed(err)
		}
		if err := kafka.Pause(ctx, 20*time.Millisecond); err != nil {
			return failed(err)
		}
	}
}

// initProducerID makes every producer of a transactional ID a zombie, and aborts
// the transaction that it has open: as long as that takes, it returns
// ErrConcurrentTransactions.
func initProducerID(coordinator *sarama.Broker, id string) error {
	// The timeout holds until the next producer of the name sets its own.
	response, err := coordinator.InitProducerID(&sarama.InitProducerIDRequest{
		Version: 4, TransactionalID: &id, TransactionTimeout: defaultCommitTimeout, ProducerID: -1, ProducerEpoch: -1,
	})
	if err != nil {
		return err
	}
	return asError(response.Err)
}
