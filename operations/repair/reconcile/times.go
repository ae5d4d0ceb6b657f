package reconcile

import (
	"cmp"
	"time"

	"deliverystat/operations/repair/corrections"
)

// This file compares when a delivery closed, and when the status of a live delivery began. The database and the events
// may both be right and still differ: one side may have the time of a courier's phone, and the other side the time of
// the commit. So two times are a difference only if a count depends on which time is used.

// tolerance is by how much two systems may stamp the same closing differently.
func (c *comparer) tolerance() int64 { return int64(max(time.Minute, c.inFlight) + c.precision) }

// counts reports whether a closing at this time is still in the counts of closed deliveries. Those counts cover the
// allowed lateness before the newest event time.
func (c *comparer) counts(closedAt int64) bool {
	return closedAt+int64(c.settings.Lateness) >= c.eventTime
}

// exportedClosing returns the time of a closed row: closed_at if the row has a value, and otherwise the row's time.
// Only closed_at is certainly the time of the closing.
func exportedClosing(r *corrections.Row) int64 { return cmp.Or(r.ClosedAt, r.OccurredAt) }

// undated reports whether a closed row has only the time of its last update.
func undated(r *corrections.Row) bool { return r.Updated && r.ClosedAt == 0 }

// compareClosing compares the closing times of a delivery that has the same terminal status on both sides. proved is
// false if the export can neither confirm nor refute the table's time.
//
// A delivery closed no later than any time in the exported row, so an earlier exported time refutes the table's time. A
// later occurred_at may be the time of an update such as a rating, and replaces only an estimated closing time.
//
// Example: an event has closed the delivery at 10:00. A row with 09:30 in any time column differs, and so does a row
// with closed_at 11:30. A row with closed_at 10:30, or with only occurred_at 11:30, proves nothing.
func (c *comparer) compareClosing(d *delivery) (differs, proved bool) {
	at := exportedClosing(d.export)
	switch {
	case !c.counts(max(at, d.closedAt)):
		return false, true
	case c.closingIsAmbiguous(d):
		return false, false
	case at < d.closedAt-c.tolerance():
		return true, true
	case undated(d.export):
		return false, false
	case at <= d.closedAt+c.tolerance():
		return c.judgesAnew(d), true
	case c.reportedLate(d):
		return false, false
	}
	exact := d.export.ClosedAt != 0 || d.origin >= byUndatedExport
	return exact, exact
}

// reportedLate reports whether closed_at is slightly later than the closing event. The event then has the time of a
// courier's phone, and the database the time at which the report arrived.
func (c *comparer) reportedLate(d *delivery) bool {
	closedByEvent := d.status == d.export.Status && d.realStatus == d.status && d.realAt == d.closedAt
	later := d.export.ClosedAt - d.closedAt
	return closedByEvent && later > 0 && isSlight(later)
}

// closingIsAmbiguous reports whether the row's time may precede the table's closing only because an hour was repeated.
func (c *comparer) closingIsAmbiguous(d *delivery) bool {
	latest := d.export.OccurredAt + c.uncertainty(d.id) + c.tolerance()
	return c.ambiguous[d.id] && d.export.ClosedAt == 0 && d.status == d.export.Status && d.closedAt <= latest
}

// closingTime returns the closing time for a correction to the exported terminal status. If the export does not tell
// when the delivery closed, the result is the earliest possible time. The delivery then enters no count of recent
// closings to which the delivery may not belong.
//
// Example: the table's last event is PICKED_UP at 10:00, and the export has DELIVERED with only updated_at 12:00. The
// closing time is 10:00.
func (c *comparer) closingTime(d *delivery) int64 {
	switch e := d.export; {
	case c.reportedLate(d), c.closingIsAmbiguous(d):
		return d.closedAt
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

// closingChangesCounts reports whether the exported closing time would change a count: the recently closed deliveries,
// the deliveries closed on a day, or the deliveries on time.
//
// Example: 10:00 and 10:20 give the same counts, unless the promise is between them, or only 10:20 is still recent.
// 23:50 and 00:10 always give different counts.
func (c *comparer) closingChangesCounts(d *delivery) bool {
	at := exportedClosing(d.export)
	day := func(t int64) string { return time.Unix(0, t).In(c.zone).Format(time.DateOnly) }
	movesInTime := c.counts(at) != c.counts(d.closedAt) || day(at) != day(d.closedAt)
	return movesInTime || c.judgesAnew(d) || changesPunctuality(d, d.closedAt, at)
}

// changesPunctuality reports whether a delivery would be judged differently if its current status had begun at the
// exported time, and not at the table's.
func changesPunctuality(d *delivery, table, exported int64) bool {
	return d.promise.byStatus && (exported > d.promise.at) != (table > d.promise.at)
}

// judgesAnew reports whether a delivery is neither on time nor late only because the table lacks the time of its
// arrival, and the export has that time.
func (c *comparer) judgesAnew(d *delivery) bool {
	return d.promise.byStatus && !d.promise.judged && c.datesStatus(d.export)
}

// datesStatus reports whether an exported row certainly has the time at which its status began.
func (c *comparer) datesStatus(r *corrections.Row) bool {
	if c.settings.Lifecycle.Terminal(r.Status) {
		return r.ClosedAt != 0
	}
	return !r.Updated && !c.loneOccurredAt
}

// sinceVerdict is what an export says about the start of a live status.
type sinceVerdict uint8

const (
	sinceProved   sinceVerdict = iota
	sinceUnknown               // the row's time need not be the start of the status
	sinceLater                 // a lone occurred_at is later, and may be the time of any update
	sinceHarmless              // the times differ a little, and the delivery is stuck and on time by both or by neither
	sinceReported              // the row is a little later than the event, as after a late report
	sinceDiffers
)

// isSlight reports whether a difference between two times, in nanoseconds, is small enough to stem from a phone that
// reported late. A wrong time zone usually shifts times by an hour or more.
func isSlight(shift int64) bool { return time.Duration(shift).Abs() <= 55*time.Minute }

// compareSince compares the start of a live status that both sides have.
func (c *comparer) compareSince(d *delivery) sinceVerdict {
	at := d.export.OccurredAt
	switch {
	case d.export.Updated:
		return sinceUnknown
	case c.judgesAnew(d):
		return sinceDiffers
	case c.near(at, d.since):
		return sinceProved
	case c.hasLatestTime(d):
		return sinceUnknown
	case at > d.since && c.loneOccurredAt:
		return sinceLater
	// A larger shift is always a difference, because the waiting times would be wrong even if nothing is stuck.
	case isSlight(at-d.since) && c.stuck(d, at) == c.stuck(d, d.since) && !changesPunctuality(d, d.since, at):
		return sinceHarmless
	// As for a closing, the event decides whether an arrival is on time, and not its report.
	case beganBeforeReport(d) && (c.keepsStarts || changesPunctuality(d, d.since, at)):
		return sinceReported
	}
	return sinceDiffers
}

// beganBeforeReport is reportedLate for the start of a live status. A healthy feed has such rows, and correcting
// them would hide stuck deliveries.
func beganBeforeReport(d *delivery) bool {
	beganByEvent := d.realStatus == d.status && !d.statedSince
	later := d.export.OccurredAt - d.since
	return beganByEvent && later > 0 && isSlight(later)
}

// hasLatestTime reports whether the exported row has the time of the delivery's latest event. That event may only have
// repeated the status, so the row's time need not be the start of the status.
func (c *comparer) hasLatestTime(d *delivery) bool {
	return c.near(d.export.OccurredAt, d.lastEvent) || c.near(d.export.OccurredAt, d.realAt)
}

// stuck reports whether a delivery whose status began at since had waited too long when the export was taken.
func (c *comparer) stuck(d *delivery, since int64) bool {
	dimensions := d.export.Event().Dimensions
	return c.limits.StuckAt(d.status, &dimensions, max(since, d.schedule[startsAt]), c.asOf) < c.asOf
}

// sinceToState returns the start time that a correction to the exported live status must state explicitly. The result
// is 0 if the correction need not state a start. occurredAt is the event time of the correction.
func (c *comparer) sinceToState(d *delivery, occurredAt int64) int64 {
	e := d.export
	hasStatus := d.present && d.status == e.Status
	switch {
	case !hasStatus && c.settings.Lifecycle.Successful(e.Status) && c.datesStatus(e): // or else the arrival is a guess
		return e.OccurredAt
	case !d.present:
	case d.status == e.Status && c.compareSince(d) == sinceDiffers:
		return e.OccurredAt
	case d.status == e.Status && d.statedSince: // a row keeps only the latest correction of each status
		return d.since
	case c.contradictsFinalCorrection(d) && d.realStatus == e.Status: // the new delivery has none of the earlier events
		return min(e.OccurredAt, d.realAt)
	case d.status == e.Status, e.Updated, d.realStatus == e.Status && c.near(e.OccurredAt, d.realAt):
	case occurredAt != e.OccurredAt || d.correctedAsOf != 0:
		return e.OccurredAt
	}
	return 0
}
