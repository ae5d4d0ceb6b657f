package exactlyonce

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"deliverystat/kafka"
	"deliverystat/kafka/hanging"
	"deliverystat/kafka/tablestore"
)

// Attempt is one run of the processor: one transactional producer and one group member. Any transaction
// error ends it, because a known state needs a new InitProducerID, freshly fetched offsets and a recovery.
//
// It has three connections per broker: for the group, whose fetches wait; for transactions; and for lookups.
type Attempt struct {
	cfg      *Config
	stores   *tablestore.Stores
	cluster  *kafka.Cluster
	producer *producer
	builtFor *atomic.Int64 // see Runtime.builtFor

	readers tablestore.Readers // bounds concurrent changelog fetches
	former  formerStates

	ctx      context.Context //nolint:containedctx // ends with the attempt; Goka's builder hooks get no context
	cancel   context.CancelFunc
	firstErr atomic.Pointer[error]
	session  atomic.Pointer[session]
	commits  atomic.Int64
	behindAt atomic.Pointer[time.Time] // of the last commit, if it left a backlog

	inheritedEnded chan struct{}                    // closed once no transaction of an earlier attempt hangs
	mayHang        atomic.Bool                      // a marker may have been lost since the last check
	hanging        atomic.Pointer[[]hanging.Report] // see Runtime.Hanging

	restart          atomic.Bool // see Runtime.Restart
	warnedOfOldKafka atomic.Bool
	onRecovered      func() // called once a session has recovered
	background       sync.WaitGroup
}

// attempt runs until ctx ends or an error occurs. last is the error that ended the previous attempt.
func (r *Runtime) attempt(parent context.Context, last error) (err error) {
	cfg := r.cfg
	cfg.CommitTimeout *= time.Duration(r.timeoutFactor)
	cfg.StallAfter *= time.Duration(r.timeoutFactor)
	cfg.stalls = r.stalls
	a := &Attempt{cfg: &cfg, stores: r.stores, readers: tablestore.NewReaders(), onRecovered: func() { r.lastErr.Store(nil) }}
	a.builtFor = &r.builtFor
	a.ctx, a.cancel = context.WithCancel(parent)
	cfg.Client = cfg.Client.Until(a.ctx)
	defer func() { r.timeoutFactor = nextTimeoutFactor(r.timeoutFactor, a.commits.Load(), err) }()
	defer a.background.Wait()
	defer a.cancel()
	defer a.releaseSession() // however the attempt ends, it stores no more rows
	topics := cfg.Graph.AllEdges().Topics()
	// Inputs come first in a graph, and one of them may be missing.
	if a.cluster, err = kafka.NewCluster(cfg.Client, topics[len(topics)-1]); err != nil {
		return at("broker", err)
	}
	defer func() { _ = a.cluster.Close() }() // it only serves lookups
	if a.instanceIDInUse(last) {
		return fmt.Errorf("%w: %q", ErrFencedInstance, cfg.Instance)
	}
	// The producer comes first: before any offset or row is read, its InitProducerID must complete or
	// abort the transaction that the last attempt, or a killed process of the same name, left open.
	if a.producer, err = newProducer(a.ctx, &cfg); err != nil {
		return at("broker", err)
	}
	// Fail fast on a missing topic: Sarama would wait for its leader, and then report only a commit timeout.
	for _, topic := range slices.Concat(topics, cfg.tables()) {
		if _, err := a.cluster.Topic(topic); err != nil {
			a.producer.discard(nil)
			return fmt.Errorf("setting up the processor: %w", err)
		}
	}
	if err := a.checkInputs(); err != nil {
		a.producer.discard(nil)
		return err
	}
	if err := a.checkSideTable(); err != nil {
		a.producer.discard(nil)
		return fmt.Errorf("setting up the processor: %w", err)
	}
	processor, err := newProcessor(a)
	if err != nil {
		a.producer.discard(nil)
		return fmt.Errorf("setting up the processor: %w", err)
	}
	r.current.Store(a)
	defer r.current.Store(nil)
	a.inheritedEnded = make(chan struct{})
	a.background.Go(a.endHangingTransactions) // beside the join, so that it does not prolong a restart
	err = processor.Run(a.ctx)
	a.cancel() // stops the background goroutines
	cause := a.failure()
	a.producer.discard(cause)
	if cause != nil {
		return cause
	}
	if a.restart.Load() {
		return errRestart
	}
	return at("group", err)
}

// releaseSession releases the partitions of a session that has not ended cleanly.
func (a *Attempt) releaseSession() {
	if s := a.session.Load(); s != nil {
		s.release()
	}
}

// fail ends the attempt. Nothing of the running or committing epoch is kept.
func (a *Attempt) fail(err error) error {
	if a.firstErr.CompareAndSwap(nil, &err) {
		a.cancel()
	}
	return err
}

func (a *Attempt) failure() error {
	if p := a.firstErr.Load(); p != nil {
		return *p
	}
	return nil
}

// noteBacklog records whether a partition still lags by a full epoch after a commit.
func (a *Attempt) noteBacklog(t *transaction) {
	if slices.ContainsFunc(t.epochs, func(p partitionEpoch) bool { return p.events > 0 && p.lag >= int64(a.cfg.MaxEpochEvents) }) {
		a.behindAt.Store(new(time.Now()))
	} else {
		a.behindAt.Store(nil)
	}
}
