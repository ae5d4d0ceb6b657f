package outbox

import (
	"context"

	"github.com/IBM/sarama"

	"deliverystat/internal/commands/brokers"
	"deliverystat/processors/kafka"
)

// Read returns a [Tail] of the last committed records of topic, with an equal share from each partition.
func Read(ctx context.Context, client sarama.Client, topic string, hasher kafka.Hasher, last int) (*Tail, error) {
	found, err := brokers.Last(ctx, client, topic, int64(last))
	if err != nil {
		return nil, err
	}
	tail := NewTail(hasher, int32(len(found)))
	for _, messages := range found {
		for _, m := range messages {
			record := FromMessage(m)
			tail.Add(&record)
		}
	}
	return tail, nil
}
