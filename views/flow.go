package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/views/internal/flow"
)

// defaultFlowPeriod is the length of a period without a start.
const defaultFlowPeriod = time.Hour

// partitionSnapshot is the rows of a partition at one checkpoint row.
type partitionSnapshot struct {
	rows   iter.Seq2[string, []byte]
	failed func() error
}

// Flow scans all rows for the stays that touch a period. A From of model.None stands for an hour before the end of the period,
// or before the newest event, but not before the window of closed deliveries. Ready is false when it is for Get, and if ctx ends.
//
// The scan reads snapshots of the state stores. The index would allow it to skip rows, but no batch is published while
// the index is locked.
func (d *Deliveries) Flow(ctx context.Context, period model.Period) (result model.Flow, ready bool) {
	if d.table.Partitions() <= 0 || !d.table.Recovered() {
		return model.Flow{}, false
	}
	snapshots, checkpoints := d.snapshots()
	at, ready := joinCheckpoints(checkpoints)
	if !ready || slices.Contains(checkpoints, nil) {
		release(snapshots)
		return model.Flow{}, false
	}
	_, since := d.closedWindow(checkpoints, at.EventTime)
	result = model.Flow{At: at, Period: withDefaultStart(period, at.EventTime, since), WindowSince: since}
	if result.Period.From < since || result.Period.From >= result.Period.To {
		release(snapshots)
		return result, true
	}
	scanned := flow.NewScan(len(snapshots), d.cfg.Settings.Lifecycle.Len())
	var group errgroup.Group
	group.SetLimit(max(1, runtime.GOMAXPROCS(0)/2)) // the other cores process events and answer requests
	for i, snapshot := range snapshots {
		group.Go(func() error {
			return d.scanFlow(ctx, snapshot, counting.StreamTimeOf(checkpoints[i]), result.Period, scanned.Partition(i))
		})
	}
	if err := group.Wait(); err != nil {
		if !errors.Is(err, ctx.Err()) {
			d.cfg.Logger.Error("failed to scan deliveries for the flow", "err", err)
		}
		return model.Flow{}, false
	}
	result.Groups = scanned.Groups
	return result, true
}

// withDefaultStart sets the start of a period that has none. Before the first event, the period may still lack one.
func withDefaultStart(period model.Period, eventTime, windowSince int64) model.Period {
	if period.From != model.None {
		return period
	}
	end := period.To
	if end == model.Unbounded {
		end = eventTime
	}
	if end != model.None {
		period.From = max(end-int64(defaultFlowPeriod), windowSince)
	}
	return period
}

// snapshots returns the rows and the checkpoint row of each partition. The checkpoint row is nil if the partition is unavailable.
// Each snapshot must be iterated or released.
func (d *Deliveries) snapshots() ([]partitionSnapshot, []*model.CheckpointRow) {
	n := d.table.Partitions()
	snapshots, checkpoints := make([]partitionSnapshot, n), make([]*model.CheckpointRow, n)
	for p := range n {
		_, snapshots[p].rows, snapshots[p].failed = d.table.Rows(p, func() {
			_, checkpoints[p], _ = d.read(p, "") // nil after an error
		})
	}
	return snapshots, checkpoints
}

// release frees snapshots, which only an iteration does.
func release(snapshots []partitionSnapshot) {
	for _, snapshot := range snapshots {
		snapshot.rows(func(string, []byte) bool { return false })
	}
}

func (d *Deliveries) scanFlow(ctx context.Context, snapshot partitionSnapshot, at counting.StreamTime, period model.Period, out *flow.Partition) error {
	var buffer stored.RowBuffer
	reader := d.cfg.Settings.NewFlowReader(period)
	for id, value := range snapshot.rows {
		if ctx.Err() != nil {
			break
		}
		if id == model.CheckpointRowKey {
			continue
		}
		row, err := d.cfg.Settings.ReadRow(&buffer, value)
		if err != nil {
			return fmt.Errorf("decoding a row: %w", err)
		}
		stays := reader.Stays(row, at)
		out.Add(row, stays, reader.Partial())
	}
	return cmp.Or(ctx.Err(), snapshot.failed())
}
