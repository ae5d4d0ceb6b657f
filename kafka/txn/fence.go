package txn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

const (
	// fenceTimeout limits the retries of [Fence]. It is also the transaction timeout until a producer sets its own.
	fenceTimeout = 10 * time.Second
	// fenceRetryDelay is short, because a failover waits for [Fence].
	fenceRetryDelay = 20 * time.Millisecond
)

// Fence fences every producer of a transactional ID, and waits until any open transaction is aborted. It does not
// check for one first, because that needs Kafka 3.0.
func Fence(ctx context.Context, client sarama.Client, id string) error {
	p := newProducer(Config{ID: id, Client: client, Timeout: fenceTimeout, RetryFor: fenceTimeout})
	p.delays.Max = fenceRetryDelay
	if err := p.nextEpoch(ctx); err != nil {
		return fmt.Errorf("aborting the open transaction of %s: %w", id, err)
	}
	return nil
}

// StartFencing is like [Fence], but sends only one request, and returns once the abort has begun. A second request
// could fence a live owner that has just recovered from the first.
func StartFencing(client sarama.Client, id string) error {
	coordinator, err := client.TransactionCoordinator(id)
	if err != nil {
		return fmt.Errorf("finding the transaction coordinator: %w", err)
	}
	err = newProducer(Config{ID: id, Timeout: fenceTimeout}).initProducerID(coordinator)
	switch {
	case errors.Is(err, sarama.ErrConcurrentTransactions): // the response until the abort is complete
		return nil
	case errors.Is(err, sarama.ErrNotCoordinatorForConsumer):
		_ = client.RefreshTransactionCoordinator(id) // the next call reports a lasting error
	}
	return err
}
