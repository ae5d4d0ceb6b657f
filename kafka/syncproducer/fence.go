package syncproducer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka"
	"deliverystat/kafka/hanging"
	"deliverystat/kafka/txn"
)

// transactionTimeout is when the brokers abort the transaction of a dead writer. Until then it
// hides later records from consumers, but the next writer aborts it at once.
const transactionTimeout = 10 * time.Second

// Fence opens a producer with a transactional ID that all writers of a topic share. That fences the previous writer: it aborts
// that writer's open transaction, or waits for its commit to complete. It also ends the ID's hanging transactions in
// topic, which it reads, and in writeOnly. The connections close soon after ctx is done.
func Fence(
	ctx context.Context, c kafka.ClientConfig, topic, transactionalID string, partitioner sarama.PartitionerConstructor, writeOnly ...string,
) (*Transactional, error) {
	s := FailFast(ctx, c).Sarama()
	s.Producer.Partitioner = partitioner
	kafka.CloseAtShutdown(ctx, s)
	client, err := kafka.Connect(c.Brokers, s, topic)
	if err != nil {
		return nil, err
	}
	spare, err := sarama.NewClient(c.Brokers, s)
	if err != nil {
		return nil, fmt.Errorf("connecting to Kafka: %w", errors.Join(err, client.Close()))
	}
	p := &Transactional{Client: client, spare: spare}
	p.txn, err = txn.Open(ctx, txn.Config{
		ID: transactionalID, Client: client, Spare: spare,
		Timeout: transactionTimeout, ReplicationTimeout: replicationTimeout, RetryFor: transactionTimeout,
	})
	if err != nil {
		p.Close()
		return nil, fmt.Errorf("opening producer %s: %w", transactionalID, err)
	}
	p.watch.Scope = &hanging.Scope{Client: client, Readable: []string{topic}, WriteOnly: writeOnly}
	plan, err := p.watch.Scope.PlanInherited(ctx, p.txn)
	if err == nil {
		err = plan.Apply(ctx, p.txn)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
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
