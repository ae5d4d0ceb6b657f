package tablestore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/base/backoff"
	"deliverystat/processors/kafka"
)

// FollowerConfig describes what a Follower keeps up to date.
type FollowerConfig struct {
	Client kafka.ClientConfig
	Stores *Stores
	Table  string // table topic
	// Boundary is the key of the row that ends each epoch; for readers.
	Boundary string
	// StallAfter is how long a partition may leave alone a record that it could
	// read; then following it starts again; default 30s.
	StallAfter time.Duration
	Logger     *slog.Logger
}

// followerWait is how long a broker may keep a fetch of a follower waiting.
const followerWait = 100 * time.Millisecond

// Follower keeps the copies of a table up to date whose partitions nobody in this process
// owns: so they can be read, and a takeover finds them warm. A session that acquires a
// partition gets it at once; when it lets go, the follower goes on from there.
//
// It catches up as a recovery does, and reads on by one consumer for all partitions. After
// each fault of a partition the copy is judged again, and nothing new is shown before it has
// passed an end of the log that was read afterwards: compaction may have removed rows of the
// epochs between, and tombstones.
type Follower struct {
	cfg FollowerConfig

	mu     sync.RWMutex
	copies []*Copy // nil until the table is known
}

// NewFollower prepares a follower.
func NewFollower(cfg FollowerConfig) (*Follower, error) {
	if cfg.StallAfter == 0 {
		cfg.StallAfter = 30 * time.Second
	}
	if cfg.Logger == nil || cfg.Stores == nil || cfg.Table == "" || len(cfg.Client.Brokers) == 0 {
		return nil, fmt.Errorf("following table %s: FollowerConfig is incomplete", cfg.Table)
	}
	cfg.Logger = cfg.Logger.With("topic", cfg.Table)
	cfg.Stores.setFollowed(cfg.Table)
	return &Follower{cfg: cfg}, nil
}

// SendTo names who takes what the copies show, once and before anybody uses them.
func (f *Follower) SendTo(sink Sink) {
	f.cfg.Stores.readBy(f.cfg.Table, f.cfg.Boundary, sink)
}

// Run follows the table until ctx ends. It survives every fault of Kafka and of the disk.
func (f *Follower) Run(ctx context.Context) error {
	repeat(ctx, f.cfg.Logger, nil, f.follow)
	return nil
}

// repeat does something again and again until ctx ends, with longer and longer pauses as long
// as it fails soon. Where interrupted is not nil and returns true, what ended was no fault.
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
		_ = kafka.Pause(ctx, delay) // the loop sees that ctx has ended
	}
}

// looks is how often a follower looks for stalls within FollowerConfig.StallAfter.
const looks = 6

// follow lives as long as the table is the same one.
func (f *Follower) follow(parent context.Context) error {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	client := f.cfg.Client.Until(ctx)
	cluster, err := kafka.NewCluster(client, f.cfg.Table)
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Close() }() // nothing is lost with it
	copies, err := f.prepare(cluster)
	if err != nil {
		return err
	}
	consumer := &sharedConsumer{connect: func() (sarama.Client, error) {
		s := client.Sarama()
		s.Consumer.MaxWaitTime = followerWait
		s.Consumer.Retry.Backoff = 200 * time.Millisecond
		kafka.CloseAfter(ctx, s)
		return kafka.Connect(client.Brokers, s, f.cfg.Table)
	}}
	var partitions sync.WaitGroup
	defer partitions.Wait()
	defer cancel()
	readers := make(Readers, 4) // fewer than a session has, whose recovery matters more
	for p, c := range copies {
		k := &partitionFollower{f: f, partition: int32(p), copy: c, cluster: cluster, consumer: consumer, readers: readers}
		partitions.Go(func() { k.run(ctx) })
	}
	for kafka.Pause(ctx, f.cfg.StallAfter/looks) == nil {
		if _, _, err := cluster.CompareTopic(f.cfg.Table); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// prepare finds the copies of all partitions, once.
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

// Partitions returns the number of partitions of the table, 0 if it is not
// known yet.
func (f *Follower) Partitions() int32 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return int32(len(f.copies))
}

// Recovered reports whether every partition has reached the visible end once.
func (f *Follower) Recovered() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, c := range f.copies {
		if !c.Recovered() {
			return false
		}
	}
	return len(f.copies) > 0
}

// Remaining returns the changelog offsets that partition has left to read
// before it is recovered.
func (f *Follower) Remaining(partition int32) int64 {
	c, err := f.copyOf(partition)
	if err != nil {
		return 0
	}
	return max(0, c.Remaining())
}

// View calls read with a look-up function while partition stands still, so that
// several rows are read as of one boundary. It must be quick.
func (f *Follower) View(partition int32, read func(get func(key string) ([]byte, error)) error) error {
	c, err := f.copyOf(partition)
	if err != nil {
		return err
	}
	return c.View(read)
}

// Rows returns all rows of a partition as of a moment between two batches: see [Copy.Rows].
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

// partitionFollower follows one partition while nobody in this process owns it.
type partitionFollower struct {
	f         *Follower
	partition int32
	copy      *Copy
	cluster   *kafka.Cluster
	consumer  *sharedConsumer
	readers   Readers
}

// isFollowed reports whether a follower writes the copy.
func (c *Copy) isFollowed() bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	_, kept := c.writer.(*partitionFollower)
	return kept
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
		defer cancel()
		stop := make(chan struct{})
		var watching sync.WaitGroup
		watching.Go(func() {
			select {
			case <-changed:
				cancel()
			case <-stop:
			}
		})
		err := k.keep(ctx)
		close(stop)
		watching.Wait()
		yielded = !k.copy.isWriter(k)
		return err
	})
}

// keep brings the copy to the end of the log, and reads on until ctx ends.
func (k *partitionFollower) keep(ctx context.Context) error {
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
		if pos, err = r.some(ctx, changelog, pos, k.readers); err != nil {
			return err
		}
	}
	pos = max(from, end)
	// The rows below the end may lack the rest of their epoch, which the consumer gets.
	if complete, err := k.copy.endsEpoch(); err != nil {
		return err
	} else if complete && r.buffered == nil {
		if err := r.finish(); err != nil {
			return err
		}
	}
	consumer, err := k.consumer.acquire()
	if err != nil {
		return fmt.Errorf("opening the consumer of a follower: %w", err)
	}
	defer k.consumer.release()
	records, err := consumer.ConsumePartition(table, k.partition, pos)
	if err != nil {
		return fmt.Errorf("following partition %d: %w", k.partition, err)
	}
	defer func() { _ = records.Close() }() // nothing is lost with it
	look := time.NewTicker(k.f.cfg.StallAfter / looks)
	defer look.Stop()
	var rows []Change // of an epoch that has not ended
	var stall kafka.StallTimer
	for {
		select {
		case m, ok := <-records.Messages():
			if !ok {
				return errEnded
			}
			rows = append(rows, Change{string(m.Key), m.Value})
			k.copy.next.Store(m.Offset + 1)
			// Without readers rows may go as they come, but not one by one.
			if rows[len(rows)-1].Key != k.copy.boundary && (k.copy.boundary != "" || len(records.Messages()) > 0 && len(rows) < mostAtOnce) {
				continue
			}
			if err := r.take(rows, m.Offset); err != nil {
				return err
			}
			rows = rows[:0]
		case err, ok := <-records.Errors():
			if !ok {
				return errEnded
			}
			return err
		case <-look.C:
			if err := k.look(ctx, &stall); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

var errEnded = errors.New("the consumer stopped unexpectedly")

// look returns why following has to start again, if it has to.
func (k *partitionFollower) look(ctx context.Context, stall *kafka.StallTimer) error {
	// A disk that takes nothing stops no reader; without any, rows need not pile up in memory.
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
	switch _, readable, withheld := k.cluster.Unread(ctx, k.partition, at, k.f.cfg.StallAfter/looks); {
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

// mostAtOnce is how many rows are put at a time where nobody reads, if so many are waiting.
const mostAtOnce = 1000
