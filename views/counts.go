package views

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// Counts is the view of the table count-per-status: one immutable snapshot of all scopes at one position,
// replaced when a checkpoint row arrives.
//
// The first snapshot appears once the table has recovered and every input partition has sent a full tally
// since its last gap. While the table recovers again, is incomplete or changes its settings, the previous snapshot stays.
// Positions are monotonic for one input topic ID, unless Kafka has gone back in time. An earlier ID never returns.
type Counts struct {
	settings uint64 // the hash of the settings
	table    Table
	logger   *slog.Logger
	current  atomic.Pointer[published]
	reset    chan struct{} // signals that the state store was reset

	freshness *Freshness // nil outside a replica

	mu      sync.Mutex
	fold    *CountsFold
	newest  *model.Counts   // of fold, published or not
	broken  bool            // fold lacks a row that could not be read
	retired map[string]bool // earlier IDs of the input topic
}

type published struct {
	counts *model.Counts // nil before the first
	next   chan struct{} // closed when there is a newer one
}

// NewCounts returns the view of a table, and registers it as the table's sink.
func NewCounts(settings *counting.Settings, table Table, logger *slog.Logger) *Counts {
	c := &Counts{
		settings: settings.Hash(),
		logger:   logger,
		reset:    make(chan struct{}, 1),
		retired:  map[string]bool{},
	}
	c.fold = NewCountsFold(c.settings)
	c.current.Store(&published{next: make(chan struct{})})
	c.table = table
	table.SendTo(countsSink{c})
	return c
}

// Remaining returns how many offsets each known partition must read to recover.
func (c *Counts) Remaining() []int64 { return remaining(c.table) }

// Run follows the table until ctx ends.
func (c *Counts) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.table.Run(ctx) })
	group.Go(func() error {
		// The last batch of a recovery arrives before Recovered is true, so it is published here.
		for pollUntil(ctx, recoveryPoll, c.table.Recovered) {
			c.mu.Lock()
			if c.publish(); c.fold.missing > 0 {
				c.logger.Error("the counts table has lost rows; set its cleanup.policy to compact, and restart the processors with an empty --state-dir", "rows", c.fold.missing)
			}
			c.mu.Unlock()
			select {
			case <-ctx.Done():
				return nil
			case <-c.reset:
			}
		}
		return nil
	})
	return group.Wait()
}

// Snapshot returns the newest counts, or nil before the first. It never blocks. The result must not be
// modified.
func (c *Counts) Snapshot() *model.Counts { return c.current.Load().counts }

// Partitions returns the newest state of each input partition, which the snapshot may not reflect. It returns
// nil until the table has recovered. The result must not be modified.
func (c *Counts) Partitions() []model.PartitionCounts {
	if !c.table.Recovered() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fold.partitions
}

// Wait returns the first snapshot that reflects p, or the context's error.
func (c *Counts) Wait(ctx context.Context, p model.Position) (*model.Counts, error) {
	for {
		now := c.current.Load()
		if now.counts != nil && now.counts.Position.Reaches(p) {
			return c.awaitCounted(ctx, p)
		}
		select {
		case <-now.next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (c *Counts) awaitCounted(ctx context.Context, p model.Position) (*model.Counts, error) {
	snapshot := c.Snapshot()
	err := c.freshness.awaitCounted(ctx, p, func() model.Position {
		snapshot = c.Snapshot()
		return snapshot.Position
	})
	if err != nil {
		return nil, err
	}
	return snapshot, nil
}

type countsSink struct{ c *Counts }

// Reset implements tablestore.Sink. The snapshot stays until a newer one replaces it.
func (s countsSink) Reset(int32) (all bool) {
	c := s.c
	c.mu.Lock()
	fold := NewCountsFold(c.settings)
	fold.OmitGroups = c.fold.OmitGroups
	c.fold, c.newest, c.broken = fold, nil, false
	c.mu.Unlock()
	signal(c.reset)
	return true
}

// Applied implements tablestore.Sink.
func (s countsSink) Applied(_ int32, rows []tablestore.Change) {
	c := s.c
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken {
		return
	}
	newest, err := c.fold.Apply(rows)
	if err != nil {
		c.broken = true
		c.logger.Error("failed to decode row of the counts table; keeping previous counts", "err", err)
		return
	}
	c.newest = newest
	c.publish()
}

// publish makes the newest counts the snapshot, if they are complete and not behind it. It requires c.mu.
func (c *Counts) publish() {
	old, next := c.current.Load(), c.newest
	if c.broken || next == nil || !next.Complete || next == old.counts || !c.table.Recovered() {
		return
	}
	if old.counts != nil && !c.follows(old.counts, next) {
		return
	}
	c.current.Store(&published{counts: next, next: make(chan struct{})})
	close(old.next)
}

// follows reports whether a snapshot may replace the current one.
func (c *Counts) follows(current, candidate *model.Counts) bool {
	old, next := current.Position, candidate.Position
	if old.TopicID == next.TopicID {
		return next.Reaches(old) || warnings.RolledBackSince(current.Incidents, candidate.Incidents)
	}
	if c.retired[next.TopicID] {
		return false
	}
	c.retired[old.TopicID] = true
	return true
}
