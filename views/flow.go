package views

import (
	"context"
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

// partitionSnapshot is the rows of a partition at one checkpoint row.
type partitionSnapshot struct {
	rows   iter.Seq2[string, []byte]
	failed func() error
}

// Flow scans all rows for the stays that touch a period. A From of model.None stands for length before the end of the period,
// or before the newest event, but not before [Deliveries.KeptSince].
//
// It returns [model.ErrNotReady] while a partition is unavailable, and a [*model.PeriodNotKeptError] if the table lacks
// closed deliveries of the period. Any other error is that of ctx, or of a row that cannot be decoded.
//
// The scan reads snapshots of the state stores. The index would allow it to skip rows, but no batch is published while
// the index is locked.
func (d *Deliveries) Flow(ctx context.Context, period model.Period, length time.Duration) (model.Flow, error) {
	if d.table.Partitions() <= 0 || !d.table.Recovered() {
		return model.Flow{}, model.ErrNotReady
	}
	snapshots, checkpoints := d.snapshots()
	at, ready := joinCheckpoints(checkpoints)
	if !ready || slices.Contains(checkpoints, nil) {
		release(snapshots)
		return model.Flow{}, model.ErrNotReady
	}
	since := d.keptSince(checkpoints, at.EventTime)
	result := model.Flow{At: at, Period: withDefaultStart(period, length, at.EventTime, since), KeptSince: since}
	if result.Period.From < since || result.Period.From >= result.Period.To {
		release(snapshots)
		return model.Flow{}, &model.PeriodNotKeptError{KeptSince: since}
	}
	observed := model.Period{From: result.Period.From, To: min(result.Period.To, at.EventTime)}
	scanned := flow.NewScan(len(snapshots), d.cfg.Settings.Lifecycle.Len(), observed)
	begins := slices.Repeat([]int64{recordsFrom(checkpoints)}, len(snapshots))
	var group errgroup.Group
	group.SetLimit(max(1, runtime.GOMAXPROCS(0)/2)) // the other cores process events and answer requests
	for i, snapshot := range snapshots {
		group.Go(func() (err error) {
			begins[i], err = d.scanFlow(ctx, snapshot, counting.StreamTimeOf(checkpoints[i]), result.Period, begins[i], scanned.Partition(i))
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return model.Flow{}, err
	}
	result.Groups = scanned.Groups
	if dataFrom := slices.Min(begins); at.EventTime != model.None && result.Period.From < dataFrom {
		result.DataFrom = dataFrom
	}
	return result, nil
}

// recordsFrom returns the time from which the table has read records of all partitions that have any, or model.None.
func recordsFrom(checkpoints []*model.CheckpointRow) int64 {
	from := int64(model.None)
	for _, checkpoint := range checkpoints {
		from = max(from, checkpoint.FirstRecord)
	}
	return from
}

// withDefaultStart sets the start of a period that has none. Before the first event, the period may still lack one.
func withDefaultStart(period model.Period, length time.Duration, eventTime, keptSince int64) model.Period {
	if period.From != model.None {
		return period
	}
	end := period.To
	if end == model.Unbounded {
		end = eventTime
	}
	if end != model.None {
		period.From = max(end-int64(length), keptSince)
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

// scanFlow adds the stays of a partition to out. It returns dataFrom, or an earlier closing that shows that the data begins
// earlier, as after an import. That result is the oldest closing only if it is after the start of the period.
func (d *Deliveries) scanFlow(
	ctx context.Context, snapshot partitionSnapshot, at counting.StreamTime, period model.Period, dataFrom int64, out *flow.Partition,
) (int64, error) {
	var buffer stored.RowBuffer
	reader, add := d.cfg.Settings.NewFlowReader(period), out.Add
	for id, value := range snapshot.rows {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		if id == model.CheckpointRowKey || dataFrom <= period.From && stored.ClosedBefore(d.cfg.Settings.Lifecycle, value, period.From) {
			continue
		}
		row, err := d.cfg.Settings.ReadRow(&buffer, value)
		if err != nil {
			return 0, fmt.Errorf("decoding a row: %w", err)
		}
		reader.Read(row, at, add)
		dataFrom = min(dataFrom, reader.OldestClosing())
	}
	if err := snapshot.failed(); err != nil { // a closed or damaged store is restored from its topic
		d.cfg.Logger.Error("failed to read the delivery table", "err", err)
		return 0, model.ErrNotReady
	}
	return dataFrom, nil
}
