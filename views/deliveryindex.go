package views

import (
	"cmp"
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

// indexPartition returns when a partition is indexed, by its own scan or by that of a recovery.
func (d *Deliveries) indexPartition(ctx context.Context, partition int32) error {
	p := d.live.partition(partition)
	var indexed, scanning bool
	for await(ctx, recoveryPoll, func() bool { indexed, scanning = p.state(); return !scanning }) && !indexed {
		if err := d.scanPartition(ctx, p); err != nil {
			return fmt.Errorf("indexing partition %d of the state store: %w", partition, err)
		}
		if !d.table.Recovered() { // it is being refilled, and is indexed again after that
			break
		}
	}
	return ctx.Err()
}

func (d *Deliveries) scanPartition(ctx context.Context, p *livePartition) error {
	scan := &indexScan{d: d, p: p}
	n, rows, failed := d.table.Rows(p.number, func() { scan.index = p.begin(&d.cfg) })
	scan.size = n
	wanted := scan.index != nil
	for id, value := range rows { // also if they are not wanted, which releases them
		if wanted = wanted && ctx.Err() == nil && scan.Row(id, value); !wanted {
			break
		}
	}
	if scan.index != nil {
		scan.End(wanted && failed() == nil)
	}
	return cmp.Or(failed(), ctx.Err())
}

// Scan implements tablestore.Scanner.
func (s deliveriesSink) Scan(partition int32, n int) tablestore.Scan {
	if s.d.backlog != nil && s.d.backlog() {
		return nil
	}
	p := s.d.live.partition(partition)
	if indexed, scanning := p.state(); indexed || scanning { // begin would wait for the lists under way
		return nil
	}
	if index := p.begin(&s.d.cfg); index != nil {
		return &indexScan{d: s.d, p: p, index: index, size: n}
	}
	return nil
}

// indexScan fills the index of a partition from all of its rows.
type indexScan struct {
	d      *Deliveries
	p      *livePartition
	index  *liveRows
	size   int // estimated rows
	rows   int // so far
	count  rowCount
	buffer codecs.RowBuffer
}

// After sampleRows rows, room is reserved for the whole table in their proportion of live and closed
// ones. Growing step by step would leave four times the index as garbage.
const sampleRows = 1000

// Row implements tablestore.Scan.
func (s *indexScan) Row(id string, value []byte) bool {
	if s.count.add(id, value); id == codecs.ProgressKey {
		return true
	}
	row, err := s.buffer.Read(s.d.cfg.Settings.Lifecycle, value)
	if err != nil {
		s.d.unreadable(s.p.number, err)
		return true
	}
	if s.rows++; s.rows == sampleRows {
		s.p.reserve(s.index, s.size)
	}
	return s.p.add(s.index, id, row)
}

// End implements tablestore.Scan.
func (s *indexScan) End(complete bool) {
	if complete {
		s.d.noteRows(s.p.number, s.count)
	}
	s.p.finish(s.index, complete)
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
	p.rows.link() // a scan may be under way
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
