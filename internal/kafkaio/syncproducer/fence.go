package syncproducer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/processors/kafka"
)

// transactionTimeout is when the brokers abort the transaction of a dead writer. Until then it
// hides later records from consumers, but the next writer aborts it at once.
const transactionTimeout = 10 * time.Second

// Fence opens a producer with a transactional ID that all writers of a topic share. That fences the previous writer: it aborts
// that writer's open transaction, or waits for its commit to complete. The producer gives up soon after ctx is done.
func Fence(ctx context.Context, c kafka.ClientConfig, topic, transactionalID string, partitioner sarama.PartitionerConstructor) (*Producer, error) {
	s := FailFast(ctx, c).Sarama()
	s.Producer.Retry.BackoffFunc = until(ctx, kafka.Backoff(10*time.Millisecond, 200*time.Millisecond))
	s.Producer.Transaction.Timeout = transactionTimeout
	s.Producer.Transaction.Retry.Max = 50
	s.Producer.Transaction.Retry.BackoffFunc = until(ctx, kafka.Backoff(5*time.Millisecond, 200*time.Millisecond))
	kafka.CloseAfter(ctx, s)
	return Open(c.Brokers, s, Options{Topic: topic, Retries: 10, Idempotent: true, TransactionalID: transactionalID, Partitioner: partitioner})
}

// ErrNotCompacted means that retention would delete the state that a writer keeps in a topic.
var ErrNotCompacted = errors.New("want compact")

// CheckCompacted returns [ErrNotCompacted] if a topic deletes records by their age. Not every cluster reports the policy,
// and not to every user.
func CheckCompacted(client sarama.Client, topic string) error {
	policy, err := (&kafka.Cluster{Client: client}).TopicConfig(topic, "cleanup.policy")
	if err == nil && strings.Contains(policy, "delete") {
		return fmt.Errorf("topic %s has cleanup.policy=%s, %w", topic, policy, ErrNotCompacted)
	}
	return nil
}

// FailFast returns a client configuration that fails quickly if a broker is unavailable.
func FailFast(ctx context.Context, c kafka.ClientConfig) kafka.ClientConfig {
	tune := c.Tune
	c.Tune = func(s *sarama.Config) {
		s.Metadata.Retry.Max = 3
		s.Net.DialTimeout = 3 * time.Second
		if tune != nil {
			tune(s)
		}
	}
	return c.Until(ctx)
}

// until returns a backoff that stops delaying retries when ctx is done.
func until(ctx context.Context, wait func(retries, maxRetries int) time.Duration) func(retries, maxRetries int) time.Duration {
	return func(retries, maxRetries int) time.Duration {
		if ctx.Err() != nil {
			return time.Millisecond
		}
		return wait(retries, maxRetries)
	}
}
