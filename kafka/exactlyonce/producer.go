package exactlyonce

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/kafka/hanging"
	"deliverystat/kafka/txn"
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
	spare  sarama.Client // see txn.Config.Spare
	txn    *txn.Producer
	clock  brokerClock

	running sync.Mutex // held while a transaction is being written
	failed  bool       // a transaction has failed; guarded by running
	marking hanging.Guard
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
	p := &producer{cfg: cfg, client: client, spare: spare, clock: brokerClock{local: cfg.Now, maxAhead: maxAhead}}
	id := cfg.transactionalID()
	ctx, cancel := context.WithTimeout(ctx, 3*cfg.CommitTimeout)
	defer cancel()
	// As in kafka.Connect, which would first wait for the leaders of a topic.
	bootstrap := client.LeastLoadedBroker()
	if p.txn, err = txn.Open(ctx, p.configOf(id)); err != nil {
		return nil, fmt.Errorf("opening producer %s: %w", id, errors.Join(err, client.Close(), spare.Close()))
	}
	_ = bootstrap.Close() // reopened if it is needed
	return p, nil
}

func (p *producer) configOf(transactionalID string) txn.Config {
	return txn.Config{
		ID: transactionalID, Client: p.client, Spare: p.spare,
		Timeout: p.cfg.CommitTimeout, ReplicationTimeout: p.cfg.CommitTimeout,
		Throttled: p.throttled, Logger: p.cfg.Logger,
	}
}

func (p *producer) throttled(broker int32, pause time.Duration) {
	if p.cfg.pacer.throttle(time.Now(), pause) {
		p.cfg.Logger.Warn(
			"writes are throttled by a Kafka quota; raise producer_byte_rate or request_percentage to catch up faster",
			"client_id", p.cfg.Client.ClientID, "broker", broker, "pause", pause)
	}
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
	if p.failed {
		return nil, errProducerFailed
	}
	p.failed = true // until the commit is acknowledged
	p.cfg.crash("begun")
	writers, err := p.partitionWriters(t)
	if err != nil {
		return nil, err
	}
	start := p.cfg.Now()
	if err := p.txn.Begin(ctx, meta.GroupID, partitionsByTopic(writers)); err != nil {
		return nil, p.noteRefusal(err)
	}
	if now := p.cfg.Now(); len(writers) > 0 && p.clock.due(now) {
		p.setClock(ctx, start, now)
	}
	p.clock.beginTransaction()
	// Records and offsets are sent sequentially, as brokers handle them. A second connection gains nothing measurable.
	offsets, err := p.produce(ctx, writers)
	if err != nil {
		return nil, fmt.Errorf("producing: %w", p.noteRefusal(err))
	}
	p.cfg.crash("produced")
	if err := p.txn.CommitOffsets(ctx, meta, t.offsets()); err != nil {
		return nil, fmt.Errorf("committing offsets: %w", err)
	}
	p.cfg.crash("before-commit")
	if err := p.txn.Commit(ctx); err != nil {
		return nil, fmt.Errorf("committing: %w", err)
	}
	p.failed = false
	p.cfg.crash("after-commit")
	return offsets, nil
}

// endHanging chooses and applies a plan for this producer's ID, between two epochs. After an error in
// writing the markers, the producer is unusable.
func (p *producer) endHanging(ctx context.Context, choose func(*txn.Producer) (hanging.Plan, error)) (hanging.Plan, error) {
	p.running.Lock()
	defer p.running.Unlock()
	if p.failed {
		return hanging.Plan{}, nil // the next attempt ends them
	}
	plan, err := choose(p.txn)
	if err != nil {
		return plan, err
	}
	err = p.writeMarkers(ctx, &plan, p.txn)
	p.failed = err != nil
	return plan, err
}

// writeMarkers applies a plan with a producer that uses the clients of p.
func (p *producer) writeMarkers(ctx context.Context, plan *hanging.Plan, as *txn.Producer) error {
	return p.marking.Run(ctx, p.cfg.CommitTimeout, func(ctx context.Context) error { return plan.Apply(ctx, as) })
}

// noteRefusal calls [Config.Refused] if err is a refusal, and returns err.
func (p *producer) noteRefusal(err error) error {
	if refusal := txn.RefusalIn(err); refusal != nil && p.cfg.Refused != nil {
		p.cfg.Refused(refusal.Topic, refusal.Reason())
	}
	return err
}

// discard closes the producer. It first aborts an open transaction, so that consumers need not wait for its
// timeout, unless a request is in flight: then only the next InitProducerID can determine the outcome.
func (p *producer) discard(cause error) {
	done := make(chan struct{})
	go p.marking.Disconnect(func() {
		defer close(done)
		if p.running.TryLock() {
			defer p.running.Unlock()
			if !errors.Is(cause, errUnknownOutcome) {
				ctx, cancel := context.WithTimeout(context.Background(), time.Second)
				defer cancel()
				if err := p.txn.Abort(ctx); err != nil {
					p.cfg.Logger.Info("failed to abort the transaction of a failed attempt", "err", err)
				}
			}
		}
		if err := errors.Join(p.spare.Close(), p.client.Close()); err != nil {
			p.cfg.Logger.Debug("failed to close producer", "err", err)
		}
	})
	select {
	case <-done:
	case <-time.After(3 * time.Second): // it ends in the background; the next producer fences it
	}
}
