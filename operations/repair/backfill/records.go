package backfill

import (
	"cmp"
	"iter"
	"slices"

	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/repair/corrections"
)

// records returns the records to publish. Their events were not late when the plan was made, and the import's own
// evictions must not make them late. But if the table has the latest event, a delivery that is evicted
// meanwhile must stay evicted.
func (p *plan) records(mark *model.Correction, accept bool) iter.Seq[*corrections.Record] {
	codec := replacement.NewCodec(p.settings.Lifecycle)
	return func(yield func(*corrections.Record) bool) {
		for _, d := range p.deliveries {
			var all []*corrections.Record
			for _, row := range d.rows {
				mayBeLate := p.settings.OrderTime(row.OccurredAt, row.Status) <= d.mayBeLate
				r := &corrections.Record{Event: row.Event(), AcceptLate: accept && mayBeLate && d.hasNewer}
				p.spellings.Restore(&r.Event)
				r.Attributes, r.Correction = attr.Of(p.attributes.Of(&row, p.names)...), mark
				all = append(all, r)
			}
			if d.outlastsEndings && all[0].AcceptLate {
				all = p.joined(codec, all)
			} else if d.newestFirst {
				slices.Reverse(all)
			}
			for _, r := range all {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// joined returns one replacement for each delivery among the events of an ID, which are ordered by time. A delivery that is
// older than --remember-endings is forgotten as soon as it is evicted, so each further record would start another one.
func (p *plan) joined(codec replacement.Codec, events []*corrections.Record) (joined []*corrections.Record) {
	var row *model.Row
	var deliveries [][]model.Event
	for _, r := range events {
		e := r.Event
		e.Hash = p.settings.Lifecycle.HashEvent(&e)
		next := p.settings.Merge(row, &e).Row
		if row == nil || p.settings.Restarts(row, next) && e.Status != model.Unknown { // the next known status may undo that start
			deliveries = append(deliveries, nil)
		}
		row, deliveries[len(deliveries)-1] = next, append(deliveries[len(deliveries)-1], e)
	}
	for _, added := range deliveries {
		slices.SortStableFunc(added, func(a, b model.Event) int { return cmp.Compare(a.OccurredAt, b.OccurredAt) }) // without the terminal skew
		r := &replacement.Record{Replacement: counting.Replacement{DeliveryID: added[0].DeliveryID, Add: added}, Origins: make([]string, len(added))}
		for _, value := range codec.Encode(r) {
			joined = append(joined, &corrections.Record{Event: added[0], Value: value})
		}
	}
	return joined
}
