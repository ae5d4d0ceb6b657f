package views

import (
	"slices"

	"deliverystat/counting/closings"
	"deliverystat/model"
)

// closedWindow returns the window of closed deliveries at the checkpoint rows of all partitions, and its start.
func (d *Deliveries) closedWindow(checkpoints []*model.CheckpointRow, eventTime int64) (layout *closings.Layout, since int64) {
	s, watermark := d.cfg.Settings, int64(model.None)
	for _, checkpoint := range checkpoints {
		watermark = max(watermark, s.WindowWatermarkAt(checkpoint))
	}
	layout = closings.NewLayout(s.Lifecycle, s.Lateness, s.TerminalSkew)
	return layout, layout.Since(eventTime, watermark)
}

// keptSince returns the time from which all closed deliveries have a row. It has the steps of the window, so that both
// begin together by default.
func (d *Deliveries) keptSince(checkpoints []*model.CheckpointRow, eventTime int64) int64 {
	if eventTime == model.None {
		return model.None
	}
	s := d.cfg.Settings
	_, since := d.closedWindow(checkpoints, eventTime-int64(s.KeepsClosed()-s.Lateness))
	return since
}

// KeptSince returns the event time from which all closed deliveries can be looked up. It is model.None before the first
// event, and when Get is not ready.
func (d *Deliveries) KeptSince() int64 {
	if !d.table.Recovered() {
		return model.None
	}
	checkpoints := make([]*model.CheckpointRow, max(0, d.table.Partitions()))
	for p := range checkpoints {
		_, checkpoints[p], _ = d.read(int32(p), "") // nil after an error
	}
	at, ready := joinCheckpoints(checkpoints)
	if !ready || slices.Contains(checkpoints, nil) {
		return model.None
	}
	return d.keptSince(checkpoints, at.EventTime)
}

// withDefaultSince limits a list of late deliveries without a start to the window, in which they are counted.
func (d *Deliveries) withDefaultSince(q *model.LiveQuery, locked *lockedIndex) *model.LiveQuery {
	if !q.Late || q.ClosedSince != 0 {
		return q
	}
	q = new(*q)
	_, q.ClosedSince = d.closedWindow(locked.decoded, locked.at.EventTime)
	return q
}
