package tablestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"time"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
)

// FollowerConfig describes what a Follower keeps up to date.
type FollowerConfig struct {
	Client kafka.ClientConfig
	Stores *Stores
	Table  string // table topic
	// Boundary is the key of the row that ends each epoch; for readers.
	Boundary string
	// StallAfter is how long a readable record may stay unread before the partition restarts; default 30s.
	StallAfter time.Duration
	Logger     *slog.Logger
}

// Follower updates the state stores of a table's partitions that no session of this process owns, for
// readers and for a fast failover. A session acquires a partition immediately; after its release, the
// follower resumes. Goka's hot standby would make every assignment wait for all standbys.
//
// It catches up like a recovery, and then reads all partitions with one consumer. After an error it
// validates the store again, and publishes nothing new until it has passed a freshly fetched end offset.
type Follower struct {
	cfg FollowerConfig

	mu     sync.RWMutex
	copies []*Copy // nil until the table is known
}

// NewFollower prepares a follower.
func NewFollower(cfg FollowerConfig) (*Follower, error) {
	cfg.StallAfter = cmp.Or(cfg.StallAfter, 30*time.Second)
	if cfg.Logger == nil || cfg.Stores == nil || cfg.Table == "" || len(cfg.Client.Brokers) == 0 {
		return nil, fmt.Errorf("following table %s: FollowerConfig is incomplete", cfg.Table)
	}
	cfg.Logger = cfg.Logger.With("topic", cfg.Table)
	cfg.Stores.setFollowed(cfg.Table)
	return &Follower{cfg: cfg}, nil
}

// SendTo sets the sink of the table. Call it once, before any of its state stores is used.
func (f *Follower) SendTo(sink Sink) {
	f.cfg.Stores.setSink(f.cfg.Table, f.cfg.Boundary, sink)
}

// Run follows the table until ctx ends. It retries after every Kafka or disk error.
func (f *Follower) Run(ctx context.Context) error {
	repeat(ctx, f.cfg.Logger, nil, f.follow)
	return nil
}

// repeat calls do until ctx ends, with exponential backoff unless interrupted (if not nil) returns true.
func repeat(ctx context.Context, log *slog.Logger, interrupted func() bool, do func(context.Context) error) {
	retry := backoff.Exponential{Min: 100 * time.Millisecond, Max: 3 * time.Second}
	for ctx.Err() == nil {
		start := time.Now()
		err := do(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case interrupted != nil && interrupted():
			retry.Reset()
			continue
		case time.Since(start) > 30*time.Second:
			retry.Reset()
		}
		delay := retry.Next()
		log.Warn("failed to consume table; restarting", "err", err, "pause", delay)
		_ = backoff.Pause(ctx, delay) // the loop sees that ctx has ended
	}
}

// checksPerTimeout is the number of stall checks within FollowerConfig.StallAfter.
const checksPerTimeout = 6

// follow runs until an error, or until the table topic is recreated or restored from an older copy.
func (f *Follower) follow(parent context.Context) error {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	cluster, err := kafka.NewCluster(f.cfg.Client.Until(ctx), f.cfg.Table)
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Close() }() // it only reads
	copies, err := f.prepare(cluster)
	if err != nil {
		return err
	}
	consumer := &sharedConsumer{ctx: ctx, client: f.cfg.Client, lookups: cluster, table: f.cfg.Table, wait: longWait}
	if len(copies) > 1 && f.cfg.Stores.HasReaders(f.cfg.Table) {
		consumer.wait = waitOfSeveralPartitions
	}
	var partitions sync.WaitGroup
	defer partitions.Wait()
	defer cancel()
	readers := make(Readers, 4) // fewer than a session has, whose recovery matters more
	for p, c := range copies {
		k := &partitionFollower{f: f, partition: int32(p), copy: c, cluster: cluster, consumer: consumer, readers: readers}
		partitions.Go(func() { k.run(ctx) })
	}
	leaders := leaderCheck{table: f.cfg.Table, copies: copies}
	for backoff.Tick(ctx, f.cfg.StallAfter/checksPerTimeout) == nil {
		if _, err := cluster.CompareTopics(f.cfg.Table); err != nil {
			return err
		}
		if err := leaders.run(consumer.clients()...); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// prepare returns the state stores of all partitions, which it looks up only once.
func (f *Follower) prepare(cluster *kafka.Cluster) ([]*Copy, error) {
	topic, err := cluster.Topic(f.cfg.Table)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.copies == nil {
		f.copies = make([]*Copy, topic.Partitions)
		for p := range f.copies {
			f.copies[p] = f.cfg.Stores.Get(f.cfg.Table, int32(p))
		}
	}
	if len(f.copies) != topic.Partitions {
		return nil, fmt.Errorf("topic %s has %d partitions, had %d", f.cfg.Table, topic.Partitions, len(f.copies))
	}
	return f.copies, nil
}

// Partitions returns the table's partition count; 0 while it is unknown.
func (f *Follower) Partitions() int32 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return int32(len(f.copies))
}

// Recovered reports whether every partition has reached the visible end once.
func (f *Follower) Recovered() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return len(f.copies) > 0 && !slices.ContainsFunc(f.copies, func(c *Copy) bool { return !c.Recovered() })
}

// Remaining returns the number of changelog offsets that partition has left to restore.
func (f *Follower) Remaining(partition int32) int64 {
	c, err := f.copyOf(partition)
	if err != nil {
		return 0
	}
	return max(0, c.Remaining())
}

// View is [Copy.View] for a partition.
func (f *Follower) View(partition int32, read func(get func(key string) ([]byte, error)) error) error {
	c, err := f.copyOf(partition)
	if err != nil {
		return err
	}
	return c.View(read)
}

// Rows is [Copy.Rows] for a partition.
func (f *Follower) Rows(partition int32, begin func()) (n int, rows iter.Seq2[string, []byte], failed func() error) {
	c, err := f.copyOf(partition)
	if err != nil {
		return 0, func(func(string, []byte) bool) {}, func() error { return err }
	}
	return c.Rows(begin)
}

func (f *Follower) copyOf(p int32) (*Copy, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if p < 0 || int(p) >= len(f.copies) {
		return nil, fmt.Errorf("table %s has no partition %d", f.cfg.Table, p)
	}
	return f.copies[p], nil
}

// partitionFollower follows one partition while no session of this process owns it.
type partitionFollower struct {
	f         *Follower
	partition int32
	copy      *Copy
	cluster   *kafka.Cluster
	consumer  *sharedConsumer
	readers   Readers
}

func (c *Copy) isFollowed() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	_, followed := c.writer.(*partitionFollower)
	return followed
}

func (k *partitionFollower) run(ctx context.Context) {
	yielded := false
	repeat(ctx, k.f.cfg.Logger.With("partition", k.partition), func() bool { return yielded }, func(ctx context.Context) error {
		changed, free := k.copy.tryAcquire(k)
		yielded = !free
		if !free {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			return nil
		}
		defer k.copy.Release(k)
		ctx, cancel := context.WithCancel(ctx)
		var watching sync.WaitGroup
		watching.Go(func() {
			select {
			case <-changed:
				cancel()
			case <-ctx.Done():
			}
		})
		err := k.consume(ctx)
		cancel()
		watching.Wait()
		yielded = !k.copy.isWriter(k)
		return err
	})
}

// consume restores the state store to the end of the log, and then consumes until ctx ends.
func (k *partitionFollower) consume(ctx context.Context) error {
	table := k.f.cfg.Table
	from, newest, err := k.copy.Open(ctx, k, k.cluster, table)
	if err != nil {
		return err
	}
	changelog := &kafka.Log{Client: k.cluster, Topic: table, Partition: k.partition}
	end, err := changelog.VisibleEnd(ctx, from, newest)
	if err != nil {
		return err
	}
	r := newChangelogReader(k.copy, k, end)
	pos := from
	for pos < end {
		if pos, err = r.fetch(ctx, changelog, pos, k.readers); err != nil {
			return err
		}
	}
	pos = max(from, end)
	// The end offset may be inside an epoch, whose remaining rows the consumer receives.
	if complete, err := k.copy.endsEpoch(); err != nil {
		return err
	} else if complete && r.buffered == nil {
		if err := r.finish(); err != nil {
			return err
		}
	}
	records, stop, err := k.consumer.consume(k.partition, pos)
	if err != nil {
		return err
	}
	defer stop()
	untilCheck := func() time.Duration { return backoff.Aligned(time.Now(), k.f.cfg.StallAfter/checksPerTimeout) }
	check := time.NewTimer(untilCheck())
	defer check.Stop()
	var rows []Change // of an epoch that has not ended
	var stall kafka.StallTimer
	for {
		select {
		case m, ok := <-records.Messages():
			if !ok {
				return errConsumerStopped
			}
			rows = append(rows, Change{string(m.Key), m.Value})
			k.copy.next.Store(m.Offset + 1)
			// Without readers there is no boundary to wait for, but rows are still batched.
			if rows[len(rows)-1].Key != k.copy.boundary && (k.copy.boundary != "" || len(records.Messages()) > 0 && len(rows) < maxRowsPerPut) {
				continue
			}
			if err := r.apply(rows, m.Offset); err != nil {
				return err
			}
			rows = rows[:0]
		case err, ok := <-records.Errors():
			if !ok {
				return errConsumerStopped
			}
			return err
		case <-check.C:
			if err := k.checkHealth(ctx, &stall); err != nil {
				return err
			}
			check.Reset(untilCheck())
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

var errConsumerStopped = errors.New("the consumer stopped unexpectedly")

// checkHealth returns an error if the partition must be restarted.
func (k *partitionFollower) checkHealth(ctx context.Context, stall *kafka.StallTimer) error {
	// An unwritable disk blocks no reader; without readers, rows need not pile up in memory.
	if err := k.copy.Fault(); err != nil && (IsUnusable(err) || k.copy.sink == nil) {
		return err
	}
	if k.copy.store.isReadOnly() && k.f.cfg.Stores.Writable() == nil {
		return errors.New("the disk is writable again")
	}
	if k.copy.sink != nil && !k.copy.isPublishing() {
		return errors.New("failed to publish rows to readers")
	}
	at := kafka.ReadPosition{Topic: k.f.cfg.Table, Offset: k.copy.Next()}
	if !stall.Stands(at, time.Now()) {
		return nil
	}
	switch _, readable, withheld := k.cluster.Unread(ctx, k.partition, at, k.f.cfg.StallAfter/checksPerTimeout); {
	case !readable && withheld == nil:
		*stall = kafka.StallTimer{}
	case time.Since(stall.Since) < k.f.cfg.StallAfter:
	case withheld != nil:
		return withheld
	default:
		return fmt.Errorf("partition %d at offset %d: records are available, but none was consumed for %v", k.partition, at.Offset, k.f.cfg.StallAfter)
	}
	return nil
}

// maxRowsPerPut is the batch size for a table without readers.
const maxRowsPerPut = 1000
