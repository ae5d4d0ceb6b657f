package reconcile

import (
	"cmp"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// minLacking is how many status changes an export must lack to be stalled. Fewer differences raise no warning.
const minLacking = 3

// stall returns nil unless an export that is to be recorded is older than the run claims. An old newest row does not
// show that, because the night may be quiet. Later events do not either, because they may only repeat a status.
//
// Example: an export as of 13:00 has no row after 12:00, and lacks the pickups of 12:10, 12:20 and 12:40.
func (c *comparer) stall(o *Options) *comparison.Stall {
	if !o.Records || c.newest == model.None || c.overridden(corrections.GuardAge) {
		return nil
	}
	began := c.snapshot
	if o.AsOf.IsZero() {
		began = o.Saved.Add(-maxQueryDuration).UnixNano()
	}
	from, to := c.newest+c.tolerance(), began-int64(c.inFlight)
	if from >= to {
		return nil
	}
	var lacking, exported int
	for d := range c.all() {
		changedInBetween := d.present && d.origin <= byDelete && from < d.since && d.since <= to
		switch {
		case !changedInBetween:
		case d.export != nil && d.export.Status == d.status: // an UPDATE may leave the time of its row as it was
			exported++
		case c.difference(&d, c.state(&d.tableRow)).differs():
			lacking++
		}
	}
	if lacking < minLacking || lacking <= exported {
		return nil
	}
	return &comparison.Stall{QueriedAt: cmp.Or(o.AsOf, o.Saved).UTC(), NewestRow: c.newestRow(), Lacking: lacking}
}

// newestRow returns the zero time for an export without rows.
func (l *ledger) newestRow() time.Time {
	if l.newest == model.None {
		return time.Time{}
	}
	return time.Unix(0, l.newest).UTC()
}
