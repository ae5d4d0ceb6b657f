package reconcile

import (
	"cmp"
	"time"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/internal/counting"
)

// This file compares when a delivery closed, and since when a live one has its status. The database and the events may
// both be right and still differ, as when one has the time of a phone and the other that of the commit. So a time is a
// difference only if a count depends on it.

// tolerance is by how much two systems may stamp the same closing differently.
func (c *comparer) tolerance() int64 { return int64(max(time.Minute, c.inFlight) + c.precision) }

// counts reports whether a closing at this time is within the window of closed deliveries.
func (c *comparer) counts(closedAt int64) bool {
	return closedAt+int64(c.settings.Lateness) >= c.eventTime
}

// exportedClosing returns the time of a closed row. Only closed_at is certainly that of the closing.
func exportedClosing(r *corrections.Row) int64 { return cmp.Or(r.ClosedAt, r.OccurredAt) }

// undated reports whether a closed row has only the time of its last update.
func undated(r *corrections.Row) bool { return r.Updated && r.ClosedAt == 0 }

// compareClosing compares the closing times of a delivery that has the same outcome on both sides. Any time of an
// exported row is an upper bound of the closing time. A time after the table's may be that of a rating, even if it is
// exported as occurred_at. So such a time replaces only an estimated closing time.
func (c *comparer) compareClosing(d *delivery) (differs, proved bool) {
	at := exportedClosing(d.export)
	switch {
	case !c.counts(max(at, d.closedAt)):
		return false, true
	case at < d.closedAt-c.tolerance():
		return true, true
	case undated(d.export):
		return false, false
	case at <= d.closedAt+c.tolerance():
		return c.judgesAnew(d), true
	}
	exact := d.export.ClosedAt != 0 || d.origin >= byUndatedExport
	return exact, exact
}

// closingTime returns the closing time that a correction to the exported outcome has. If the export does not have it,
// that is the earliest possible one, so that the delivery is in no count of which that is not certain.
func (c *comparer) closingTime(d *delivery) int64 {
	switch e := d.export; {
	case e.ClosedAt != 0 || !d.present:
	case d.status == e.Status && (e.Updated || d.origin < byUndatedExport):
		return min(d.closedAt, e.OccurredAt)
	case e.Updated && c.settings.Lifecycle.Terminal(d.status):
		return min(d.closedAt, d.realAt, e.OccurredAt)
	case e.Updated || d.realStatus == e.Status:
		return min(d.realAt, e.OccurredAt)
	}
	return exportedClosing(d.export)
}

// near reports whether two systems may have stamped the same change with these times.
func (c *comparer) near(a, b int64) bool { return max(a-b, b-a) <= c.tolerance() }

// closingChangesCounts reports whether the exported closing time puts a delivery into another count: that of the window
// of closed deliveries, of a day, or of those on time.
func (c *comparer) closingChangesCounts(d *delivery) bool {
	at := exportedClosing(d.export)
	day := func(t int64) string { return time.Unix(0, t).In(c.zone).Format(time.DateOnly) }
	promised := d.promise.at != 0 && c.settings.Lifecycle.Successful(d.status)
	movesInTime := c.counts(at) != c.counts(d.closedAt) || day(at) != day(d.closedAt)
	changesPunctuality := promised && (at > d.promise.at) != (d.closedAt > d.promise.at)
	return movesInTime || c.judgesAnew(d) || changesPunctuality
}

// judgesAnew reports whether a delivery is neither on time nor late only because the table lacks its closing time,
// and the export has that time.
func (c *comparer) judgesAnew(d *delivery) bool {
	hasUnjudgedPromise := d.promise.at != 0 && !d.promise.judged
	return d.export.ClosedAt != 0 && hasUnjudgedPromise && c.settings.Lifecycle.Successful(d.status)
}

// sinceVerdict is what an export says about the start of a live status.
type sinceVerdict uint8

const (
	sinceProved   sinceVerdict = iota
	sinceUnknown               // the row's time is not, or need not be, that of its status
	sinceHarmless              // it differs a little, and the delivery is stuck by both times or by neither
	sinceDiffers
)

// isSlight reports whether two times are so many nanoseconds apart as a late phone makes them, and not a wrong zone.
func isSlight(shift int64) bool { return time.Duration(shift).Abs() <= 55*time.Minute }

// compareSince compares the start of a live status that both sides have.
func (c *comparer) compareSince(d *delivery) sinceVerdict {
	at := d.export.OccurredAt
	switch {
	case d.export.Updated:
		return sinceUnknown
	case c.near(at, d.since):
		return sinceProved
	case c.hasLatestTime(d), counting.Legacy(c.settings.Rules): // older semantics versions could not correct it
		return sinceUnknown
	case isSlight(at-d.since) && c.stuck(d, at) == c.stuck(d, d.since): // a larger shift spoils the waiting times, whatever is stuck
		return sinceHarmless
	}
	return sinceDiffers
}

// hasLatestTime reports whether the row has the time of the delivery's latest event, which may only have repeated its
// status.
func (c *comparer) hasLatestTime(d *delivery) bool {
	return c.near(d.export.OccurredAt, d.lastEvent) || c.near(d.export.OccurredAt, d.realAt)
}

// stuck reports whether a delivery whose status began at since had waited too long when the export was taken.
func (c *comparer) stuck(d *delivery, since int64) bool {
	attributes := d.export.Event().Attributes
	return c.limits.StuckAt(d.status, &attributes, max(since, d.schedule[startsAt]), c.asOf) < c.asOf
}

// sinceToState returns the start of the status that a correction to the exported live status must state, or 0.
// occurredAt is the time of the correction.
func (c *comparer) sinceToState(d *delivery, occurredAt int64) int64 {
	e := d.export
	switch {
	case counting.Legacy(c.settings.Rules) || !d.present:
	case d.status == e.Status && c.compareSince(d) == sinceDiffers:
		return e.OccurredAt
	case d.status == e.Status && d.statedSince: // a row keeps only the latest correction of each status
		return d.since
	case d.status == e.Status, e.Updated, d.realStatus == e.Status && c.near(e.OccurredAt, d.realAt):
	case occurredAt != e.OccurredAt || d.correctedAsOf != 0:
		return e.OccurredAt
	}
	return 0
}
