package views

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/internal/backoff"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views/internal/index"
)

// indexTimeout is how long the stuck gauges are absent on a replica that does not catch up.
const indexTimeout = time.Minute

// catchUpPoll is how often a replica checks whether it needs the index. Each check reads all checkpoint
// rows, which at recoveryPoll costs 2% of the CPU time of a backlog.
const catchUpPoll = 100 * time.Millisecond

// keepIndexed builds the index, and rebuilds a partition after a reset. Maintaining the index during a
// backlog costs 26% of CPU time while lists are unusable. So a replica that is catching up builds it only
// for a request, or after indexTimeout.
func (d *Deliveries) keepIndexed(ctx context.Context) {
	for pollUntil(ctx, recoveryPoll, d.table.Recovered) {
		wait, cancel := context.WithTimeout(ctx, indexTimeout)
		pollUntil(wait, catchUpPoll, func() bool { return d.waiting.Load() > 0 || d.caughtUp == nil || d.caughtUp() })
		cancel()
		select {
		case <-d.reset: // this build covers that partition
		default:
		}
		began := time.Now()
		if err := d.Index(ctx); err != nil {
			if ctx.Err() != nil {
				return
			}
			d.cfg.Logger.Warn("failed to index live deliveries; retrying", "err", err)
			_ = backoff.Pause(ctx, time.Second) // the loop sees that ctx has ended
			continue
		}
		d.cfg.Logger.Info("indexed live deliveries", "took", time.Since(began))
		select {
		case <-ctx.Done():
			return
		case <-d.reset:
		}
	}
}

// withIndex runs a query once the index is built. It repeats a query that has lost the index, as when a
// partition is restored again.
func withIndex[T any](ctx context.Context, d *Deliveries, query func() (T, bool)) (result T, ready bool) {
	for {
		indexed := d.AwaitIndex(ctx)
		if result, ready = query(); ready || !indexed || d.Indexed() {
			return result, ready
		}
	}
}

// AwaitIndex makes a replica that is catching up build the index now, and waits for it for up to ten seconds.
func (d *Deliveries) AwaitIndex(ctx context.Context) (indexed bool) {
	if indexed = d.Indexed(); indexed || d.caughtUp == nil {
		return indexed
	}
	d.waiting.Add(1)
	defer d.waiting.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // enough for some millions of rows
	defer cancel()
	pollUntil(ctx, recoveryPoll, func() bool { indexed = d.Indexed(); return indexed || !d.table.Recovered() })
	return indexed
}

// Indexed reports whether all partitions are indexed.
func (d *Deliveries) Indexed() bool {
	locked := d.index.Lock(d.table.Partitions())
	if locked != nil {
		locked.Unlock()
	}
	return locked != nil
}

// Index scans the partitions that are not indexed yet. From then on, the index follows the table.
func (d *Deliveries) Index(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	cores := runtime.GOMAXPROCS(0)
	if d.caughtUp != nil && !d.caughtUp() {
		cores = max(1, cores/2) // the other cores process the backlog
	}
	group.SetLimit(cores)
	for partition := range d.table.Partitions() {
		group.Go(func() error { return d.indexPartition(ctx, partition) })
	}
	return group.Wait()
}

// indexPartition returns when a partition is indexed, by its own scan or by that of a recovery.
func (d *Deliveries) indexPartition(ctx context.Context, partition int32) error {
	var indexed, scanning bool
	for pollUntil(ctx, recoveryPoll, func() bool { indexed, scanning = d.index.State(partition); return !scanning }) && !indexed {
		if err := d.scanPartition(ctx, partition); err != nil {
			return fmt.Errorf("indexing partition %d of the state store: %w", partition, err)
		}
		if !d.table.Recovered() { // it is being restored, and is indexed again after that
			break
		}
	}
	return ctx.Err()
}

func (d *Deliveries) scanPartition(ctx context.Context, partition int32) error {
	scan := &indexScan{d: d, partition: partition}
	n, rows, failed := d.table.Rows(partition, func() { scan.builder = d.index.Build(partition) })
	wanted := scan.builder != nil
	if wanted {
		scan.builder.Expected = d.expectedRows(partition, n)
	}
	for id, value := range rows { // even if they are not wanted: the iteration releases them
		if wanted = wanted && ctx.Err() == nil && scan.Row(id, value); !wanted {
			break
		}
	}
	if scan.builder != nil {
		scan.End(wanted && failed() == nil)
	}
	return cmp.Or(failed(), ctx.Err())
}

// Scan implements tablestore.Scanner. Sharing the scan of a recovery delays the first commit after a
// start by about a third, but a replica that has caught up is ready only with its index.
func (s deliveriesSink) Scan(partition int32, n int) tablestore.Scan {
	if s.d.backlog != nil && s.d.backlog() {
		return nil
	}
	if indexed, building := s.d.index.State(partition); indexed || building { // Build would wait for running queries
		return nil
	}
	if builder := s.d.index.Build(partition); builder != nil {
		builder.Expected = s.d.expectedRows(partition, n)
		return &indexScan{d: s.d, partition: partition, builder: builder}
	}
	return nil
}

// expectedRows returns the number of rows in the checkpoint row of a partition. Without that number, it returns
// the estimate from the size on disk, which is several times too high for the large rows of parcels.
func (d *Deliveries) expectedRows(partition int32, estimate int) int {
	var count rowCount
	_ = d.table.View(partition, func(get func(string) ([]byte, error)) error { // the scan reports a read error
		value, err := get(model.CheckpointRowKey)
		count.add(model.CheckpointRowKey, value)
		return err
	})
	return cmp.Or(int(count.committed), estimate)
}

// indexScan is the tablestore.Scan that indexes and counts the rows of a partition.
type indexScan struct {
	d         *Deliveries
	partition int32
	builder   *index.Builder
	count     rowCount
}

func (s *indexScan) Row(id string, value []byte) bool {
	s.count.add(id, value)
	return id == model.CheckpointRowKey || s.builder.Add(id, value)
}

func (s *indexScan) End(complete bool) {
	if complete {
		s.d.noteRows(s.partition, s.count)
	}
	s.builder.End(complete)
}
