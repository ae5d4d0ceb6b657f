package processors

import (
	"slices"
	"time"

	"deliverystat/counting"
	"deliverystat/model"
)

// maxPausedRows is how many further closed rows the partitions of a table keep together while evictions are paused.
// With the default memory limit of the chart, they fit beside a million live deliveries.
const maxPausedRows = 1_000_000

// evictionPauses decides when a partition pauses its evictions. Package counting says why.
type evictionPauses struct {
	recorded []model.EvictionPause // for the checkpoint row
	// oldBefore is the event time before which an event is old. A copy of a newer event arrives before any eviction
	// that it concerns, unless the input is read more than half of the allowed lateness behind.
	oldBefore int64
}

// recoverPauses continues the pauses of a checkpoint row, which may be nil.
func (d *deliveryState) recoverPauses(row *model.CheckpointRow, start inputStart) {
	d.setOldBefore(d.cfg.Now())
	if row == nil {
		return
	}
	d.pauses.recorded = slices.Clone(row.Pauses)
	current := row.CurrentPause()
	if start.reason == startTopicRecreated { // their offsets are those of the former topic
		d.pauses.recorded = nil
		if current != nil {
			d.pauses.recorded = []model.EvictionPause{{MaxClosed: current.MaxClosed}}
		}
	}
	if current != nil && d.cfg.Forwarding != nil { // another process may have seen the old events
		d.cfg.Forwarding.ExpectOldCopies()
	}
}

func (d *deliveryState) setOldBefore(now time.Time) {
	d.pauses.oldBefore = now.Add(-d.settings.Lateness / 2).UnixNano()
}

// noteForwarded must be called for each event that is forwarded, and for each copy.
func (d *deliveryState) noteForwarded(e *model.Event) {
	if d.cfg.Forwarding != nil && e.OccurredAt < d.pauses.oldBefore {
		d.cfg.Forwarding.ExpectOldCopies()
	}
}

// pauseIfBehind begins a pause before the current record, if stream time could overtake copies that are on their way.
// The originals may be in any partition.
func (d *deliveryState) pauseIfBehind() {
	isBehind := d.stream.Time < d.pauses.oldBefore
	if !isBehind || d.stream.Paused() || d.cfg.Forwarding == nil || !d.cfg.Forwarding.AwaitsOldCopies() {
		return
	}
	maxClosed := int64(len(d.index.closed) + max(1, d.cfg.PausedRows/int(d.assignment.Partitions)))
	d.pauseEvictions(maxClosed)
	earlier := d.pauses.recorded[max(0, len(d.pauses.recorded)+1-model.MaxEvictionPauses):]
	d.pauses.recorded = append(earlier, model.EvictionPause{From: d.position - 1, MaxClosed: maxClosed})
	d.log.Info("evictions are paused until the forwarded events are counted", "offset", d.position-1)
}

// resumeIfCounted ends a pause whose copies are counted, and reports whether it has.
func (d *deliveryState) resumeIfCounted() (resumed bool, err error) {
	if !d.stream.Paused() || d.cfg.Forwarding != nil && d.cfg.Forwarding.AwaitsOldCopies() {
		return false, nil
	}
	last := &d.pauses.recorded[len(d.pauses.recorded)-1]
	last.To, last.Ended, last.EvictedBefore = d.position, true, d.stream.Pause.EvictedBefore
	d.log.Info("evictions are resumed", "offset", d.position)
	return true, d.resumeEvictions()
}

// pausesForCheckpointRow returns a copy of the pauses.
func (d *deliveryState) pausesForCheckpointRow() []model.EvictionPause {
	all := slices.Clone(d.pauses.recorded)
	if d.stream.Paused() {
		all[len(all)-1].EvictedBefore = d.stream.Pause.EvictedBefore
	}
	return all
}

func (p *partition) pauseEvictions(maxClosed int64) {
	p.stream.Pause = counting.Pause{MaxClosed: maxClosed, EvictedBefore: p.settings.EvictsBefore(p.stream)}
}

func (p *partition) resumeEvictions() error {
	p.stream.Pause = counting.Pause{}
	return p.expire()
}

// shortenPause makes the oldest closed row due if a pause keeps too many, and reports whether it has.
func (p *partition) shortenPause() bool {
	if !p.stream.Paused() || int64(len(p.index.closed)) <= p.stream.Pause.MaxClosed || !p.settings.CanEvict(p.stream) {
		return false
	}
	oldest := p.index.closed.first(p.stream.Time)
	if oldest != nil {
		p.stream.Pause.EvictedBefore = oldest.due + 1
	}
	return oldest != nil
}

// missesItsRow reports whether the event of a copy has come too late for the summary of its delivery, which has no row.
func (p *partition) missesItsRow(msg *eventMessage) (bool, error) {
	if !p.settings.MayHaveEnded(nil, msg.event, &p.stream) {
		return false, nil
	}
	ending, err := p.ending(msg.event.DeliveryID)
	return ending != nil && p.settings.MissedItsRow(ending, msg.event, msg.record.Timestamp, p.stream), err
}
