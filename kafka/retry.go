package kafka

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
)

// ElectionBudget outlasts the replacement of a crashed broker. By default, Kafka notices the crash after 9 seconds. That
// time begins anew if the broker was also the active controller.
const ElectionBudget = 30 * time.Second

// unsentAttempts limits the attempts of a request that was never sent. Sarama fails a request while another goroutine
// is about to dial the broker. Those attempts take no time, so they need no budget.
const unsentAttempts = 5

// Request describes a request that is safe to repeat. Without a topic and a group, any broker can answer the request.
type Request struct {
	Client sarama.Client // nil if each attempt has a client of its own
	Topic  string        // the request needs the metadata of this topic
	Group  string        // the request goes to the coordinator of this consumer group
	// Budget is for how long after its first failure the request is repeated. A client of [WithRetries] may extend it.
	Budget time.Duration
}

// Do calls send until it succeeds, or fails with an error that waiting cannot cure, or the budget is spent, or ctx ends.
// send must look up its broker at each call.
func (r Request) Do(ctx context.Context, send func() error) error {
	client, _ := r.Client.(*retryingClient)
	delays := backoff.Exponential{Min: 50 * time.Millisecond, Max: 500 * time.Millisecond}
	var firstFailure time.Time
	for attempt := 1; ; attempt++ {
		err := send()
		switch {
		case err == nil || !Retriable(err) || errors.Is(err, sarama.ErrClosedClient):
			return err
		case errors.Is(err, sarama.ErrNotConnected) && attempt < unsentAttempts:
			continue
		case firstFailure.IsZero():
			firstFailure = time.Now()
		}
		if failing := time.Since(firstFailure); !client.allowsRetry(failing) && failing >= r.Budget {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		case <-client.context().Done():
			return fmt.Errorf("%w: %w", client.context().Err(), err)
		case <-time.After(delays.Next()):
		}
		if topicMissing := r.findBroker(err); topicMissing {
			return err
		}
		client.logRetry(err)
	}
}

// findBroker updates what the client knows of the cluster after a failure. The next attempt reports a lasting error.
// Only the metadata proves that a topic is missing: a broker that has lost a partition responds with the same code.
func (r Request) findBroker(failure error) (topicMissing bool) {
	if r.Client == nil {
		return false
	}
	unknownTopic := errors.Is(failure, sarama.ErrUnknownTopicOrPartition)
	if r.Topic != "" {
		return errors.Is(r.Client.RefreshMetadata(r.Topic), sarama.ErrUnknownTopicOrPartition) && unknownTopic
	}
	if errors.Is(failure, os.ErrDeadlineExceeded) {
		// Sarama keeps that connection, and fails each later request on it. Its admin client does not name the broker.
		for _, broker := range r.Client.Brokers() {
			_ = broker.Close() // fails if it is not open; the next request reopens it
		}
	}
	if r.Group != "" {
		_ = r.Client.RefreshCoordinator(r.Group)
	} else {
		_ = r.Client.RefreshMetadata()
	}
	return unknownTopic // the broker has answered from its metadata
}

// Result is [Request.Do] for a request with a result, and for a caller without a context.
func Result[T any](r Request, send func() (T, error)) (result T, err error) {
	err = r.Do(context.Background(), func() (err error) {
		result, err = send()
		return err
	})
	return result, err
}
