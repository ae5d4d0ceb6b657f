package syncproducer

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"

	"deliverystat/kafka/hanging"
	"deliverystat/kafka/txn"
)

// Transactional writes one transaction at a time. It is not safe for concurrent use. After an error,
// only [Transactional.Abort] and [Transactional.Close] may be called.
type Transactional struct {
	Client sarama.Client

	spare sarama.Client // see txn.Config.Spare
	txn   *txn.Producer

	watch     hanging.Watch
	committed bool // since the last call of EndHanging
	marking   hanging.Guard
	release   func() bool // stops waiting for the end of the context of Fence
}

// Write begins a transaction with one or more messages, and sets their partitions and offsets. Only the topic, key and
// value of a message are written. The messages of a partition keep their order.
//
// If a quota has throttled the previous transaction, Write first waits for the end of that pause.
func (p *Transactional) Write(ctx context.Context, messages []*sarama.ProducerMessage) error {
	if err := p.txn.AwaitQuota(ctx); err != nil {
		return err
	}
	pending, err := p.batches(messages)
	if err != nil {
		return err
	}
	if err := p.txn.Begin(ctx, "", pending.partitionsByTopic()); err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	for at, queue := range pending {
		for _, batch := range queue {
			p.txn.Sequence(at.topic, at.partition, &batch.RecordBatch)
		}
	}
	for len(pending) > 0 {
		if err := p.txn.RetryProduce(ctx, func() (retriable, err error) { return p.produce(pending) }); err != nil {
			return err
		}
	}
	return nil
}

// Commit commits the transaction. After an error, the outcome is unknown.
func (p *Transactional) Commit(ctx context.Context) error {
	p.committed = true
	return p.txn.Commit(ctx)
}

// EndHanging commits this producer's transactions again where the brokers have lost their markers. Call it regularly
// between transactions. It sends no request once the last commit is known to be complete.
func (p *Transactional) EndHanging(ctx context.Context) error {
	if !p.committed && p.watch.Idle() {
		return nil
	}
	p.committed = false
	suspects, err := p.watch.Check(ctx)
	if err != nil {
		return hanging.UnlessImpossible(err)
	}
	var open []hanging.Transaction
	for _, s := range suspects {
		if s.Abandoned {
			open = append(open, s.Transaction)
		}
	}
	plan, err := p.watch.Scope.Plan(ctx, p.txn, open)
	if err != nil {
		return err
	}
	return p.marking.Run(ctx, transactionTimeout, func(ctx context.Context) error { return plan.Apply(ctx, p.txn) })
}

// Abort is [txn.Producer.Abort].
func (p *Transactional) Abort(ctx context.Context) error { return p.txn.Abort(ctx) }

// Close disconnects without ending an open transaction.
func (p *Transactional) Close() {
	_ = p.Client.Close() // every request has returned its result
	_ = p.spare.Close()
	p.release()
}
