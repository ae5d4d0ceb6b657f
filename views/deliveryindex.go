package views

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
)

// indexTimeout is how long the gauges of stuck deliveries wait for a replica that does not
// catch up with its input.
const indexTimeout = time.Minute

// keepIndexed makes the lists, and again those of a partition whose copy was not known to be
// whole. To keep them current costs more than all else that a view does. So a replica that
// still catches up makes them only when somebody asks for one, or after indexTimeout.
func (d *Deliveries) keepIndexed(ctx context.Context) {
	for await(ctx, recoveryPoll, d.table.Recovered) {
		wait, cancel := context.WithTimeout(ctx, indexTimeout)
		await(wait, recoveryPoll, func() bool { return d.waiting.Load() > 0 || d.caughtUp == nil || d.caughtUp() })
		cancel()
		select {
		case <-d.reset: // of a partition that is indexed now
		default:
		}
		began := time.Now()
		if err := d.Index(ctx); err != nil {
			if ctx.Err() != nil {
				return
			}
			d.cfg.Logger.Warn("failed to index live deliveries; retrying", "err", err)
			_ = kafka.Pause(ctx, time.Second) // the loop sees that ctx has ended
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

// awaitIndex has the lists of a replica that still catches up made now, and waits for them.
func (d *Deliveries) awaitIndex(ctx context.Context) {
	if d.caughtUp == nil || d.Indexed() {
		return
	}
	d.waiting.Add(1)
	defer d.waiting.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // enough for some millions of rows
	defer cancel()
	await(ctx, recoveryPoll, func() bool { return d.Indexed() || !d.table.Recovered() })
}

// Indexed reports whether there are lists.
func (d *Deliveries) Indexed() bool {
	_, release, indexed := d.live.hold(d.table.Partitions())
	release()
	return indexed
}

// Index makes the lists of the partitions that have none, from all rows of the table. From
// then on they follow it.
func (d *Deliveries) Index(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	cores := runtime.GOMAXPROCS(0)
	if d.caughtUp != nil && !d.caughtUp() {
		cores = max(1, cores/2) // the others work off the backlog
	}
	group.SetLimit(cores)
	for partition := range d.table.Partitions() {
		group.Go(func() error { return d.indexPartition(ctx, partition) })
	}
	return group.Wait()
}

func (d *Deliveries) indexPartition(ctx context.Context, partition int32) error {
	p := d.live.partition(partition)
	p.mu.RLock()
	begun := p.rows != nil
	p.mu.RUnlock()
	if begun {
		return nil
	}
	var index *liveRows
	n, rows, failed := d.table.Rows(partition, func() { index = p.begin(&d.cfg) })
	if index == nil {
		return nil
	}
	// Partitions are alike. To grow step by step would leave four times the rows as garbage.
	like := int(d.live.lastSize.Load())
	closed := 0
	if like > 0 {
		closed = max(0, n-like-like/16)
	}
	p.reserve(index, min(n, like+like/16), closed)
	var live int64
	defer func() { d.live.lastSize.Store(live) }()
	var buffer codecs.RowBuffer
	for id, value := range rows {
		if ctx.Err() != nil {
			break
		}
		if id == codecs.ProgressKey {
			continue
		}
		row, err := buffer.Read(d.cfg.Settings.Lifecycle, value)
		if err != nil {
			d.unreadable(partition, err)
			continue
		}
		if !d.cfg.Settings.Lifecycle.Terminal(row.Winner.Status) {
			live++
		}
		if !p.add(index, id, row) {
			break
		}
	}
	err := failed()
	if err == nil {
		err = ctx.Err()
	}
	p.finish(index, err == nil)
	if err != nil {
		return fmt.Errorf("indexing partition %d of the state store: %w", partition, err)
	}
	return nil
}

func (d *Deliveries) unreadable(partition int32, err error) {
	d.cfg.Logger.Error("failed to decode row of the delivery table; omitting it from the index", "partition", partition, "err", err)
}

// index takes one batch of a partition, with the row that says where it ends, and what that
// says; nil if the batch has none.
func (d *Deliveries) index(partition int32, rows []tablestore.Change, raw []byte, progress *codecs.Progress) {
	p := d.live.partition(partition)
	p.mu.Lock()
	defer p.mu.Unlock()
	if raw != nil {
		p.progress = raw
	}
	if progress != nil {
		p.at = processors.StreamTimeOf(progress)
	}
	if p.rows == nil {
		return
	}
	var buffer codecs.RowBuffer
	for _, change := range rows {
		if change.Key == codecs.ProgressKey {
			continue
		}
		if p.newer != nil {
			p.newer[change.Key] = struct{}{}
		}
		var row *codecs.Row
		if change.Value != nil {
			var err error
			if row, err = buffer.Read(d.cfg.Settings.Lifecycle, change.Value); err != nil {
				d.unreadable(partition, err)
			}
		}
		p.put(change.Key, row)
	}
	p.rows.expire(p.at.Clock)
}
