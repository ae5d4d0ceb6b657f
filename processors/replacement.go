package processors

import (
	"github.com/lovoo/goka"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
)

// replacementMessage is the message of [latestDelivery.onReplace].
type replacementMessage struct {
	*counting.Replacement
	changed bool // set by the callback
}

// onReplace retracts the events that an earlier profile has read, and adds what the current one reads. The result is one
// row or nothing: an ending would bring the retracted events back, so it is deleted, and the row's eviction leaves a new one.
func (l *latestDelivery) onReplace(ctx goka.Context, msg any) {
	in := msg.(*replacementMessage)
	old, _ := ctx.Value().(*delivery)
	ending, _ := ctx.Join(l.endings).(*model.Row)
	var row *model.Row
	if row, in.changed = l.settings.Replace(old.storedRow(), ending, in.Replacement, l.stream); !in.changed {
		return
	}
	if ending != nil {
		ctx.Emit(goka.Stream(l.endings), ctx.Key(), nil)
	}
	change := counting.Change{Ending: ending, Replacement: in.Replacement}
	if row == nil { // only the earlier profile has produced this ID
		l.summarizeChange(ctx, old, nil, change)
		if old != nil {
			l.tally.add(old, -1) // retraction
			ctx.Delete()
		}
		return
	}
	next := l.deliveryOf(row, old)
	l.retractAndAdd(old, next)
	l.summarizeChange(ctx, old, next, change)
	ctx.SetValue(next)
}

// replace is [partition.process] for a replacement. Its key is not checked: it goes to the partition of the row.
func (p *partition) replace(rec *input.Record) (counting.Verdict, error) {
	if replacement.IsRepair(rec.Value) {
		return p.repair(rec)
	}
	r, err := p.replacements.Decode(rec.Value)
	if err != nil {
		return counting.Verdict{Result: counting.Rejected, Reason: model.Unreadable, Detail: err.Error()}, nil //nolint:nilerr // no record may stop the stream
	}
	streamTime := p.stream.Time
	for i := range r.Add {
		// An event that stream time has passed moves nothing, and may have been counted under other settings.
		if e := &r.Add[i]; e.OccurredAt > p.stream.Time {
			if v := p.settings.ValidateTime(e, rec.Timestamp); v.Reason != "" {
				return v, nil
			}
			streamTime = max(streamTime, e.OccurredAt)
		}
	}
	p.stream.Time = streamTime
	if err := p.expire(); err != nil {
		return counting.Verdict{}, err
	}
	key, e, row, err := p.load(r.DeliveryID)
	if err != nil {
		return counting.Verdict{}, err
	}
	msg, durations := &replacementMessage{Replacement: &r.Replacement}, len(p.running.stats.durations)
	if _, err := p.call(p.onReplace, key, e, row, msg); !msg.changed || err != nil {
		return counting.Verdict{Result: counting.Duplicate}, err
	}
	p.running.stats.durations = p.running.stats.durations[:durations] // no status has ended just now
	return counting.Verdict{}, p.expire()
}

// onRepair merges stamped values into the attributes of a row. A closed delivery gets a new summary.
func (l *latestDelivery) onRepair(ctx goka.Context, msg any) {
	old := ctx.Value().(*delivery)
	values, replaced := l.settings.AttributesAfterRepair(old.row, msg.(*replacement.Repair).Values)
	if values == old.row.Attributes && replaced == old.row.ReplacedAttributes {
		return
	}
	l.next = *old // no count changes
	l.next.row = new(*old.row)
	l.next.row.Attributes, l.next.row.ReplacedAttributes = values, replaced
	l.summarizeChange(ctx, old, &l.next, counting.Change{})
	ctx.SetValue(&l.next)
}

// repair is [partition.replace] for a repair of attributes. The verdict and the expiry are those of a replacement
// that changes nothing. reconcile repairs no evicted delivery, so an ending stays as it is.
func (p *partition) repair(rec *input.Record) (counting.Verdict, error) {
	r, err := replacement.DecodeRepair(rec.Value)
	if err != nil {
		return counting.Verdict{Result: counting.Rejected, Reason: model.Unreadable, Detail: err.Error()}, nil //nolint:nilerr // no record may stop the stream
	}
	unchanged := counting.Verdict{Result: counting.Duplicate}
	if err := p.expire(); err != nil {
		return unchanged, err
	}
	e, err := p.find(r.DeliveryID)
	if err != nil || e == nil {
		return unchanged, err
	}
	row, err := p.row(e)
	if err == nil {
		_, err = p.call(p.onRepair, e.key, e, row, r)
	}
	return unchanged, err
}
