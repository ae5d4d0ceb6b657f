package syncproducer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/kafka/hanging"
	"deliverystat/kafka/txn"
)

// transactionTimeout is when the brokers abort the transaction of a dead writer. Until then it
// hides later records from consumers, but the next writer aborts it at once.
const transactionTimeout = 10 * time.Second

// lookupPause is the time between two searches for hanging transactions, if the first has failed.
const lookupPause = 200 * time.Millisecond

// Fence opens a producer with a transactional ID that all writers of a topic share. That fences the previous writer: it aborts
// that writer's open transaction, or waits for its commit to complete. It also ends the ID's hanging transactions in
// topic, which it reads, and in writeOnly. The connections close soon after ctx is done.
func Fence(
	ctx context.Context, c kafka.ClientConfig, topic, transactionalID string, partitioner sarama.PartitionerConstructor, writeOnly ...string,
) (*Transactional, error) {
	p := &Transactional{}
	if err := p.connect(ctx, c, topic, partitioner); err != nil {
		return nil, err
	}
	p.watch.Scope = &hanging.Scope{Client: p.Client, Readable: []string{topic}, WriteOnly: writeOnly}
	// Taking over the ID makes the coordinator forget the outcome of a hanging transaction. So that waits until the
	// partitions answer, and is then completed.
	open, err := p.watch.Scope.Open(ctx)
	takeOver := func(ctx context.Context) error { return p.takeOver(ctx, transactionalID) }
	switch err = hanging.UnlessImpossible(err); {
	case err == nil && len(open) > 0:
		err = p.marking.Run(ctx, transactionTimeout, takeOver)
	case err == nil:
		err = takeOver(ctx)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// connect opens the clients. They disconnect soon after ctx is done, but not while markers are being written.
func (p *Transactional) connect(ctx context.Context, c kafka.ClientConfig, topic string, partitioner sarama.PartitionerConstructor) (err error) {
	connected, disconnect := context.WithCancel(context.WithoutCancel(ctx))
	p.release = context.AfterFunc(ctx, func() { p.marking.Disconnect(disconnect) })
	s := FailFast(connected, c).Sarama()
	s.Producer.Partitioner = partitioner
	kafka.CloseAtShutdown(connected, s)
	if p.Client, err = kafka.Connect(c.Brokers, s, topic); err != nil {
		p.release()
		return err
	}
	if p.spare, err = sarama.NewClient(c.Brokers, s); err != nil {
		p.release()
		return fmt.Errorf("connecting to Kafka: %w", errors.Join(err, p.Client.Close()))
	}
	return nil
}

// takeOver opens the producer, and ends the hanging transactions of its ID. It must look for them again, because the
// previous writer could begin a transaction until it was fenced.
func (p *Transactional) takeOver(ctx context.Context, transactionalID string) (err error) {
	p.txn, err = txn.Open(ctx, txn.Config{
		ID: transactionalID, Client: p.Client, Spare: p.spare,
		Timeout: transactionTimeout, ReplicationTimeout: replicationTimeout, RetryFor: transactionTimeout,
	})
	if err != nil {
		return fmt.Errorf("opening producer %s: %w", transactionalID, err)
	}
	for began := time.Now(); ; { // only this producer knows the last outcome
		plan, err := p.watch.Scope.PlanInherited(ctx, p.txn)
		if err == nil {
			return plan.Apply(ctx, p.txn)
		}
		if time.Since(began) > transactionTimeout || backoff.Pause(ctx, lookupPause) != nil {
			return err
		}
	}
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
