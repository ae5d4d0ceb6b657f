package exactlyonce

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"deliverystat/internal/backoff"
	"deliverystat/kafka/hanging"
	"deliverystat/kafka/tablestore"
)

// Runtime runs one exactly-once processor, and restarts it after errors.
type Runtime struct {
	cfg           Config
	stores        *tablestore.Stores
	standbys      []*tablestore.Follower
	current       atomic.Pointer[Attempt]
	lastErr       atomic.Pointer[error] // ended the last attempt; nil once another has recovered
	builtFor      atomic.Int64          // partition count of inputs and table when they first agreed, else 0
	timeoutFactor int                   // multiplies Config.CommitTimeout and StallAfter
	stalls        int                   // consecutive attempts that ended in a stall
}

// New prepares a runtime.
func New(cfg Config) (*Runtime, error) {
	if err := cfg.complete(); err != nil {
		return nil, err
	}
	cfg.Logger = cfg.Logger.With("group", cfg.group, "instance_id", cfg.Instance)
	r := &Runtime{cfg: cfg, stores: cfg.Stores, timeoutFactor: 1}
	if r.stores == nil {
		r.stores = tablestore.NewStores(cfg.StateDir, cfg.FlushInterval, cfg.Logger)
	}
	if cfg.SideTable != "" {
		r.stores.SetLarge(cfg.SideTable)
	}
	for _, table := range cfg.tables() {
		if !cfg.Standby || r.stores.HasReaders(table) {
			continue
		}
		standby, err := tablestore.NewFollower(tablestore.FollowerConfig{
			Client: cfg.Client, Stores: r.stores, Table: table, StallAfter: cfg.StallAfter, Logger: cfg.Logger,
		})
		if err != nil {
			return nil, err
		}
		r.standbys = append(r.standbys, standby)
	}
	return r, nil
}

// Run processes until ctx ends, commits the last epoch, closes its own stores and returns nil. After an
// error it starts a new attempt, with a jittered backoff of 0.1 to 3 s. It returns only the errors that a
// retry cannot fix: [ErrFencedInstance], a session timeout that the broker rejects, and [Permanent] ones.
// Call it once.
func (r *Runtime) Run(ctx context.Context) error {
	var standby sync.WaitGroup
	following, end := context.WithCancel(ctx)
	for _, follower := range r.standbys {
		standby.Go(func() { _ = follower.Run(following) }) // it never returns an error
	}
	r.warmUp(ctx)
	err := r.run(ctx)
	end()
	standby.Wait()
	if r.cfg.Stores == nil {
		err = errors.Join(err, r.stores.Close())
	}
	return err
}

func (r *Runtime) run(ctx context.Context) error {
	retry := backoff.Exponential{Min: 100 * time.Millisecond, Max: 3 * time.Second}
	var err error
	for {
		start := time.Now()
		err = r.attempt(ctx, err)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // a requested stop is not an error
		}
		if errors.Is(err, errRestart) {
			err = nil
			continue
		}
		if err == nil {
			err = errors.New("the consumer group stopped unexpectedly")
		}
		lastErr := err // the next attempt overwrites err while others read lastErr
		r.lastErr.Store(&lastErr)
		r.cfg.Observer.AttemptEnded(r.cfg.group, reason(err))
		if r.stalls++; reason(err) != "stalled" {
			r.stalls = 0
		}
		if isPermanent(err) {
			return err
		}
		if time.Since(start) > 30*time.Second {
			retry.Reset()
		}
		delay := retry.Next()
		r.cfg.Logger.Warn("processor failed; restarting", "err", err, "reason", reason(err),
			"duration", time.Since(start).Round(time.Millisecond), "pause", delay)
		if errors.Is(err, errStaleAssignment) {
			if err := r.leave(ctx); err != nil { // the next attempt finds the same assignment
				r.cfg.Logger.Warn("failed to leave the group", "err", err)
			}
		}
		if r.cfg.hasTable {
			r.yieldPartitions(ctx)
		}
		_ = backoff.Pause(ctx, delay/2+rand.N(delay)) // the next attempt sees that ctx has ended
	}
}

// Restart commits the last epoch and recovers all partitions of this process from their tables, in the background.
// The process is a static member, so it keeps its partitions without a rebalance.
func (r *Runtime) Restart() {
	if a := r.current.Load(); a != nil {
		a.restart.Store(true)
		a.cancel()
	}
}

// fetchWait returns how long a broker may delay a fetch of the consumer after some attempts have
// stalled in a row. Kafka 3.6 and 3.7 cancel a read from tiered storage when that time ends. It
// starts short because a rebalance waits for the fetch.
func fetchWait(first time.Duration, stalls int) time.Duration {
	wait := backoff.Exponential{Min: first, Max: max(first, 4*time.Second)}
	return wait.Delay(2 * stalls)
}

// Fault returns the error that ended the last attempt, or nil once another has recovered its partitions.
func (r *Runtime) Fault() error {
	if p := r.lastErr.Load(); p != nil {
		return *p
	}
	return nil
}

// Hanging returns the transactions whose markers the brokers have lost, and that no member has ended for five times
// [Config.FenceAfter].
func (r *Runtime) Hanging() []hanging.Report {
	if a := r.current.Load(); a != nil {
		if reports := a.hanging.Load(); reports != nil {
			return *reports
		}
	}
	return nil
}

// Behind reports whether this process is consuming a backlog. Blocked input, as behind an open transaction, is none.
func (r *Runtime) Behind() bool {
	a := r.current.Load()
	if a == nil {
		return false
	}
	at := a.behindAt.Load()
	return at != nil && time.Since(*at) < 2*maxCatchUpAgeWithoutTable // the next epoch, and its commit
}

// PartitionStatus is what Status reports of one assigned partition.
type PartitionStatus struct {
	Partition int32
	State     string // "recovering" or "running"; "standby" if another member owns it
	Next      int64  // committed next offset of the input
	Remaining int64  // offsets left to recover, of the table and the side table
}

// Status reports the partitions that this process owns now.
func (r *Runtime) Status() []PartitionStatus {
	a := r.current.Load()
	if a == nil {
		return nil
	}
	s := a.session.Load()
	if s == nil {
		return nil
	}
	var all []PartitionStatus
	for _, op := range s.owned() {
		st := PartitionStatus{Partition: op.id, State: "recovering", Next: op.next.Load()}
		if op.running.Load() {
			st.State = "running"
		} else {
			st.Remaining = op.table.remaining() + op.side.remaining()
		}
		all = append(all, st)
	}
	return all
}

// Standby reports the partitions of other members that any follower of this process stores. Remaining
// counts up to the end offset at which following began; -1 if that is unknown.
func (r *Runtime) Standby() []PartitionStatus {
	var all []PartitionStatus
	side := r.stores.Kept(r.cfg.SideTable) // nil unless it is followed
	for p, remaining := range r.stores.Kept(r.cfg.table) {
		if more, known := side[p]; known && min(remaining, more) >= 0 {
			remaining += more
		} else if side != nil {
			remaining = -1
		}
		all = append(all, PartitionStatus{Partition: p, State: "standby", Remaining: remaining})
	}
	slices.SortFunc(all, func(a, b PartitionStatus) int { return cmp.Compare(a.Partition, b.Partition) })
	return all
}
