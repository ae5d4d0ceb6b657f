package exactlyonce

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/kafka/txn"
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
	if err := txn.Fence(ctx, client, transactionalID(group, instance)); err != nil {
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
