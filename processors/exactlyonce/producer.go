package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/internal/kafkaio/kafkaapi"
	"deliverystat/processors/kafka"
)

// producer runs one transaction at a time. After a non-retriable error it is unusable: only the next
// producer's InitProducerID resolves its open transaction.
//
// It uses Sarama's protocol requests, because an epoch's batches succeed or fail together. Sarama's producer
// passes each record through four channels, at 7–23% more CPU time. Sarama still encodes the batches: a custom
// encoder was a tenth faster, but had to set a private field, which another Sarama version could break.
type producer struct {
	cfg    *Config
	client sarama.Client
	spare  sarama.Client // connects when it is first used: see control
	txn    string        // transactional ID

	id            int64
	producerEpoch int16
	sequences     map[topicPartition]int32 // of the next record
	clock         brokerClock

	running      sync.Mutex // held while a transaction is being written
	open         bool       // a transaction has begun, and EndTxn was not sent
	responseLost bool       // a request without a response may still reach the broker
}

type topicPartition struct {
	topic     string
	partition int32
}

// newProducer completes or aborts the open transaction of the previous producer with this transactional ID.
func newProducer(ctx context.Context, cfg *Config) (*producer, error) {
	client, err := sarama.NewClient(cfg.Client.Brokers, cfg.Client.Sarama())
	if err != nil {
		return nil, fmt.Errorf("connecting to Kafka: %w", err)
	}
	spare, err := sarama.NewClient(cfg.Client.Brokers, cfg.Client.Sarama())
	if err != nil {
		return nil, fmt.Errorf("connecting to Kafka: %w", errors.Join(err, client.Close()))
	}
	p := &producer{
		cfg: cfg, client: client, spare: spare, txn: cfg.transactionalID(), id: -1, producerEpoch: -1, sequences: map[topicPartition]int32{},
		clock: brokerClock{local: cfg.Now, maxAhead: maxAhead},
	}
	ctx, cancel := context.WithTimeout(ctx, 3*cfg.CommitTimeout)
	defer cancel()
	// As in kafka.Connect, which would first wait for the leaders of a topic.
	bootstrap := p.control().LeastLoadedBroker()
	if err := p.init(ctx); err != nil {
		return nil, fmt.Errorf("opening producer %s: %w", p.txn, errors.Join(err, client.Close(), spare.Close()))
	}
	_ = bootstrap.Close() // reopened if it is needed
	return p, nil
}

// init bumps the producer epoch, so that earlier requests are rejected. Only the first call may fence another producer.
func (p *producer) init(ctx context.Context) error {
	err := p.coordinate(ctx, func(b *sarama.Broker) error {
		r, err := b.InitProducerID(&sarama.InitProducerIDRequest{
			Version: 4, TransactionalID: &p.txn, TransactionTimeout: p.cfg.CommitTimeout, ProducerID: p.id, ProducerEpoch: p.producerEpoch,
		})
		if err != nil {
			return err
		}
		if err := kafkaapi.ErrorOf(r.Err); err != nil {
			return err
		}
		p.id, p.producerEpoch = r.ProducerID, r.ProducerEpoch
		return nil
	})
	if err == nil {
		clear(p.sequences)
		p.responseLost = false
	}
	return err
}

// commit writes an epoch and its offsets in one transaction, and returns the highest offset written to
// each table partition. After an error the outcome is unknown.
func (p *producer) commit(t *transaction, meta *sarama.ConsumerGroupMetadata) (map[topicPartition]int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.cfg.CommitTimeout)
	defer cancel()
	type outcome struct {
		offsets map[topicPartition]int64
		err     error
	}
	done := make(chan outcome, 1)
	go func() {
		offsets, err := p.run(ctx, t, meta)
		done <- outcome{offsets, err}
	}()
	select {
	case o := <-done:
		if o.err != nil && ctx.Err() != nil {
			o.err = fmt.Errorf("%w: %w", errUnknownOutcome, o.err)
		}
		return o.offsets, o.err
	case <-ctx.Done(): // a request may wait longer for its response
		return nil, fmt.Errorf("%w: no response in %v", errUnknownOutcome, p.cfg.CommitTimeout)
	}
}

func (p *producer) run(ctx context.Context, t *transaction, meta *sarama.ConsumerGroupMetadata) (map[topicPartition]int64, error) {
	p.running.Lock()
	defer p.running.Unlock()
	p.cfg.crash("begun")
	writers, err := p.partitionWriters(t)
	if err != nil {
		return nil, err
	}
	if p.responseLost { // a late EndTxn would commit half of this transaction
		if err := p.init(ctx); err != nil {
			return nil, fmt.Errorf("beginning an epoch: %w", err)
		}
	}
	p.open = true
	start := p.cfg.Now()
	// The coordinator logs all partitions of the transaction at each step, so the long list is added last.
	if err := p.renewing(ctx, func() error { return p.addGroup(ctx, meta.GroupID) }); err != nil {
		return nil, fmt.Errorf("adding the consumer group: %w", err)
	}
	if err := p.addPartitions(ctx, writers); err != nil {
		return nil, fmt.Errorf("adding partitions: %w", err)
	}
	if now := p.cfg.Now(); len(writers) > 0 && p.clock.due(now) {
		p.setClock(ctx, start, now)
	}
	// Records and offsets are sent sequentially, as brokers handle them. A second connection gains nothing measurable.
	offsets, err := p.produce(ctx, writers)
	if err != nil {
		return nil, fmt.Errorf("producing: %w", err)
	}
	p.cfg.crash("produced")
	if err := p.commitOffsets(ctx, t, meta); err != nil {
		return nil, fmt.Errorf("committing offsets: %w", err)
	}
	p.cfg.crash("before-commit")
	p.open = false
	if err := p.end(ctx, true); err != nil {
		return nil, fmt.Errorf("committing: %w", err)
	}
	p.cfg.crash("after-commit")
	return offsets, nil
}

// renewing runs the first step of a transaction, and repeats it with a new producer ID if the
// coordinator has expired the idle transactional ID (transactional.id.expiration.ms). Later steps
// must not use it, because a new ID abandons what was written. init presents the old ID, so it
// fails instead of fencing another process that has taken the name meanwhile.
func (p *producer) renewing(ctx context.Context, first func() error) error {
	err := first()
	if !errors.Is(err, sarama.ErrInvalidProducerIDMapping) {
		return err
	}
	if err := p.init(ctx); err != nil {
		return fmt.Errorf("renewing the expired transactional ID %s: %w", p.txn, err)
	}
	p.cfg.Logger.Info("renewed an expired transactional ID", "transactional_id", p.txn)
	return first()
}

func (p *producer) addPartitions(ctx context.Context, writers []*partitionWriter) error {
	if len(writers) == 0 {
		return nil
	}
	partitions := map[string][]int32{}
	for _, w := range writers {
		partitions[w.topic] = append(partitions[w.topic], w.partition)
	}
	return p.coordinate(ctx, func(b *sarama.Broker) error {
		r, err := b.AddPartitionsToTxn(&sarama.AddPartitionsToTxnRequest{
			Version: 3, TransactionalID: p.txn, ProducerID: p.id, ProducerEpoch: p.producerEpoch, TopicPartitions: partitions,
		})
		if err != nil {
			return err
		}
		for topic, results := range r.Errors {
			for _, result := range results {
				// ErrOperationNotAttempted only reflects another partition's error.
				if err := kafkaapi.ErrorOf(result.Err); err != nil && !errors.Is(err, sarama.ErrOperationNotAttempted) {
					return fmt.Errorf("%s/%d: %w", topic, result.Partition, err)
				}
			}
		}
		return nil
	})
}

// addGroup adds the group's partition of __consumer_offsets to the transaction.
func (p *producer) addGroup(ctx context.Context, group string) error {
	return p.coordinate(ctx, func(b *sarama.Broker) error {
		r, err := b.AddOffsetsToTxn(&sarama.AddOffsetsToTxnRequest{
			Version: 3, TransactionalID: p.txn, ProducerID: p.id, ProducerEpoch: p.producerEpoch, GroupID: group,
		})
		if err != nil {
			return err
		}
		return kafkaapi.ErrorOf(r.Err)
	})
}

// commitOffsets adds the consumed offsets to the transaction. Here a member of an old generation is rejected.
func (p *producer) commitOffsets(ctx context.Context, t *transaction, meta *sarama.ConsumerGroupMetadata) error {
	request := &sarama.TxnOffsetCommitRequest{
		Version: 3, TransactionalID: p.txn, ProducerID: p.id, ProducerEpoch: p.producerEpoch, Topics: t.offsets(),
		GroupID: meta.GroupID, GenerationID: meta.GenerationID, MemberID: meta.MemberID, GroupInstanceID: meta.GroupInstanceID,
	}
	coordinator := func() (*sarama.Broker, error) { return p.control().Coordinator(meta.GroupID) }
	return p.retry(ctx, coordinator, func() { _ = p.control().RefreshCoordinator(meta.GroupID) }, func(b *sarama.Broker) error {
		r, err := b.TxnOffsetCommit(request)
		if err != nil {
			return err
		}
		for topic, results := range r.Topics {
			for _, result := range results {
				if err := kafkaapi.ErrorOf(result.Err); err != nil {
					return fmt.Errorf("%s/%d: %w", topic, result.Partition, err)
				}
			}
		}
		return nil
	})
}

func (p *producer) end(ctx context.Context, commit bool) error {
	return p.coordinate(ctx, func(b *sarama.Broker) error {
		r, err := b.EndTxn(&sarama.EndTxnRequest{
			Version: 3, TransactionalID: p.txn, ProducerID: p.id, ProducerEpoch: p.producerEpoch, TransactionResult: commit,
		})
		if err != nil {
			return err
		}
		return kafkaapi.ErrorOf(r.Err)
	})
}

// control returns the client for the coordinators. A write quota pauses the connections of client,
// and a transaction that stayed open meanwhile would block readers, and might time out.
func (p *producer) control() sarama.Client {
	if p.cfg.pacer.wasThrottled() {
		return p.spare
	}
	return p.client
}

// coordinate sends a request to the transaction coordinator.
func (p *producer) coordinate(ctx context.Context, request func(*sarama.Broker) error) error {
	coordinator := func() (*sarama.Broker, error) { return p.control().TransactionCoordinator(p.txn) }
	return p.retry(ctx, coordinator, func() { _ = p.control().RefreshTransactionCoordinator(p.txn) }, request)
}

// retry repeats a request until it succeeds, fails with a non-retriable error, or ctx ends.
func (p *producer) retry(ctx context.Context, find func() (*sarama.Broker, error), moved func(), request func(*sarama.Broker) error) error {
	retry := backoff.Exponential{Min: 2 * time.Millisecond, Max: 500 * time.Millisecond}
	for {
		broker, err := find()
		if err == nil {
			if err = request(broker); err != nil && !errors.As(err, new(sarama.KError)) {
				p.dropConnection(broker)
			}
		}
		if err == nil || !kafkaapi.Retriable(err) {
			return err
		}
		if kafka.Pause(ctx, retry.Next()) != nil {
			return fmt.Errorf("retries timed out: %w", err)
		}
		if !errors.Is(err, sarama.ErrConcurrentTransactions) { // the previous transaction is still completing
			moved()
		}
	}
}

// dropConnection closes a connection that has lost a response. Sarama would keep it, but never read from it again.
func (p *producer) dropConnection(b *sarama.Broker) {
	p.responseLost = true
	_ = b.Close() // reconnecting reports any lasting error
}

// next advances the sequence number of a partition by n records, wrapping to 0.
func (p *producer) next(at topicPartition, n int) (first int32) {
	first = p.sequences[at]
	p.sequences[at] = int32((int64(first) + int64(n)) & math.MaxInt32)
	return first
}

// discard closes the producer. It first aborts an open transaction, so that consumers need not wait for its
// timeout, unless a request is in flight: then only the next InitProducerID can determine the outcome.
func (p *producer) discard(cause error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		if p.running.TryLock() {
			defer p.running.Unlock()
			if p.open && !p.responseLost && !errors.Is(cause, errUnknownOutcome) {
				ctx, cancel := context.WithTimeout(context.Background(), time.Second)
				defer cancel()
				if err := p.end(ctx, false); err != nil {
					p.cfg.Logger.Info("failed to abort the transaction of a failed attempt", "err", err)
				}
			}
		}
		if err := errors.Join(p.spare.Close(), p.client.Close()); err != nil {
			p.cfg.Logger.Debug("failed to close producer", "err", err)
		}
	}()
	select {
	case <-done:
	case <-time.After(3 * time.Second): // it ends in the background; the next producer fences it
	}
}
