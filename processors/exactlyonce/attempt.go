package exactlyonce

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
)

// Attempt is one life of the processor: one transactional producer, and one member
// of the consumer group. Any error of a transaction ends it, because only a new
// InitProducerID, a fresh look at the committed offsets and a recovery from the
// changelog together give a known state again.
type Attempt struct {
	cfg      *Config
	stores   *tablestore.Stores
	cluster  *kafka.Cluster
	producer *producer
	builtFor *atomic.Int64 // of the runtime

	readers tablestore.Readers // of changelogs
	former  formerStates

	ctx      context.Context //nolint:containedctx // the life of the attempt: goka's builder hooks get none
	cancel   context.CancelFunc
	broken   atomic.Pointer[error]
	session  atomic.Pointer[session]
	commits  atomic.Int64
	behindAt atomic.Pointer[time.Time] // of the last commit, if it left a backlog

	warnedOfOldKafka atomic.Bool
	onRecovered      func() // called once a session has recovered
	background       sync.WaitGroup
}

// attempt lives until ctx ends or something fails. last is what ended the one before.
func (r *Runtime) attempt(parent context.Context, last error) (err error) {
	cfg := r.cfg
	cfg.CommitTimeout *= time.Duration(r.timeoutFactor)
	cfg.StallAfter *= time.Duration(r.timeoutFactor)
	cfg.stalls = r.stalls
	a := &Attempt{cfg: &cfg, stores: r.stores, readers: tablestore.NewReaders(), onRecovered: func() { r.fault.Store(nil) }}
	a.builtFor = &r.builtFor
	a.ctx, a.cancel = context.WithCancel(parent)
	cfg.Client = cfg.Client.Until(a.ctx)
	defer func() { r.timeoutFactor = nextTimeoutFactor(r.timeoutFactor, a.commits.Load(), err) }()
	defer a.background.Wait()
	defer a.cancel()
	defer a.giveUp() // whatever way the attempt ends, it commits no more
	topics := graphTopics(cfg.Graph)
	// Inputs come first in a graph, and one of them may be missing.
	if a.cluster, err = kafka.NewCluster(cfg.Client, topics[len(topics)-1]); err != nil {
		return at("broker", err)
	}
	defer func() { _ = a.cluster.Close() }() // nothing is lost with it
	if a.instanceIDIsTaken(last) {
		return fmt.Errorf("%w: %q", ErrFencedInstance, cfg.Instance)
	}
	// The producer comes first: its InitProducerID completes or aborts what the
	// last attempt, or the killed process of the same name, left open, before
	// any offset or row is read.
	if a.producer, err = newProducer(a.ctx, &cfg); err != nil {
		return at("broker", err)
	}
	// A missing topic is known at once: sarama would look for it for as long as for a
	// leader, and then only report that a commit was not answered.
	for _, topic := range topics {
		if _, err := a.cluster.Topic(topic); err != nil {
			a.producer.discard(nil)
			return fmt.Errorf("setting up the processor: %w", err)
		}
	}
	if err := a.checkInputs(); err != nil {
		a.producer.discard(nil)
		return err
	}
	processor, err := newProcessor(a)
	if err != nil {
		a.producer.discard(nil)
		return fmt.Errorf("setting up the processor: %w", err)
	}
	r.current.Store(a)
	defer r.current.Store(nil)
	err = processor.Run(a.ctx)
	a.cancel() // what works beside the processor ends with it
	cause := a.failure()
	a.producer.discard(cause)
	if cause != nil {
		return cause
	}
	return at("group", err)
}

// recover acquires the copy of a partition, and brings it to the end of the changelog: behind
// the last committed record, after every transaction that reaches below the high watermark is
// decided. The former owner's last commit may still be without its marker.
func (a *Attempt) recover(s *session, p *ownedPartition) error {
	ctx := s.Context()
	p.table.Acquire(s)
	from, newest, err := p.table.Open(ctx, s, a.cluster, a.cfg.table)
	if err == nil {
		err = p.table.Fault() // others may have a disk that works
	}
	if err != nil {
		return err
	}
	changelog := kafka.Log{Client: a.cluster, Topic: a.cfg.table, Partition: p.id, AwaitOpen: true}
	end, err := changelog.VisibleEnd(ctx, from, newest)
	if err != nil {
		return err
	}
	p.target.Store(end)
	if err := p.table.Recover(ctx, s, &changelog, from, end, a.readers); err != nil {
		return err
	}
	return p.table.Fault()
}

// giveUp gives up the partitions of a session that has not ended by itself.
func (a *Attempt) giveUp() {
	if s := a.session.Load(); s != nil {
		s.release()
	}
}

// fail ends the attempt. Nothing of the running or committing epoch is kept.
func (a *Attempt) fail(err error) error {
	if a.broken.CompareAndSwap(nil, &err) {
		a.cancel()
	}
	return err
}

func (a *Attempt) failure() error {
	if p := a.broken.Load(); p != nil {
		return *p
	}
	return nil
}

// noteBacklog notes whether a whole epoch waits behind the records of a committed transaction.
func (a *Attempt) noteBacklog(t *transaction) {
	if slices.ContainsFunc(t.epochs, func(p partitionEpoch) bool { return p.events > 0 && p.waiting >= int64(a.cfg.MaxEpochEvents) }) {
		a.behindAt.Store(new(time.Now()))
	} else {
		a.behindAt.Store(nil)
	}
}
