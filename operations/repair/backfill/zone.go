package backfill

import (
	"cmp"
	"time"

	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// checkZone refuses a file whose times are off by a time zone from the events that the table has of the same deliveries.
// Its rows would be added beside those events, and no later import could take them back.
func (p *plan) checkZone() *corrections.Refusal {
	var events, promises corrections.Shifts
	for i := range p.deliveries {
		d := &p.deliveries[i]
		known := cmp.Or(d.known, d.ending)
		if known == nil {
			continue
		}
		for _, step := range known.Timeline {
			row := d.nearest(step)
			if row == nil {
				continue
			}
			events.Add(row.OccurredAt - step.Last)
			if exported, stored := row.Event().PromisedBy, known.Schedule.Times().PromisedBy; exported != 0 && stored != 0 {
				promises.Add(exported - stored)
			}
		}
	}
	return cmp.Or(events.Check(), promises.Check())
}

// nearest returns the row with the status of a step that is closest to its last event, or nil.
func (d *delivery) nearest(step model.StatusTimes) (nearest *corrections.Row) {
	distance := func(row *corrections.Row) time.Duration { return time.Duration(row.OccurredAt - step.Last).Abs() }
	for i := range d.rows {
		if row := &d.rows[i]; row.Status == step.Status && (nearest == nil || distance(row) < distance(nearest)) {
			nearest = row
		}
	}
	return nearest
}
