package reconcile

import (
	"cmp"
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// This file decides whether an exported row or the table has the later state of a delivery. The time of a row cannot
// decide that alone, because an UPDATE may leave the time as it was, and a producer may resend an old event with a
// new time. --as-of cannot either, because a replica may have stopped long before the query. But the database was
// certainly read after its newest row was written, so the export reflects every change well before that row.

// movesBackwards reports whether the exported row is an earlier stage than the one in the table.
func (c *comparer) movesBackwards(d *delivery) bool {
	l := c.settings.Lifecycle
	switch {
	case d.export == nil || !d.present:
		return false
	case c.usedAgain(d):
		return true
	case l.Terminal(d.export.Status), d.status == d.export.Status:
		return false
	case l.Terminal(d.status):
		return !c.reusesID(d)
	case d.status == model.Unknown: // which has no place in the lifecycle
		return c.order(d) > 0
	}
	return d.export.Status < d.status
}

// exportLags reports whether events went on after the export's newest row, and before --as-of.
func (c *comparer) exportLags() bool { return min(c.eventTime, c.asOf) > c.newest+c.tolerance() }

// laterEventsMayBeNews reports whether an event that arrived after the export's newest row may be news to the export. That
// is not so if the whole input was filled afterwards, as by a copy of a topic, and has no later events.
func (c *comparer) laterEventsMayBeNews() bool {
	hadRecords := slices.ContainsFunc(c.times, func(at counting.StreamTime) bool {
		return at.FirstRecord != model.None && at.FirstRecord <= c.newest
	})
	return c.newest != model.None && (hadRecords || c.exportLags())
}

// overridden reports whether the operator has switched a guard off.
func (c *comparer) overridden(guard corrections.Guard) bool {
	return slices.Contains(c.overrides, guard)
}

// missedStep reports whether the exported row is a step forward that no event has reported, although the table's latest
// event is dated after the row.
//
// Example: SQL cancels a delivery, and leaves updated_at at 10:00:00.121. ASSIGNED was stamped 10:00:00.125.
// Example: the cancellation at 11:00 is lost, and a tracker keeps repeating DELIVERING.
func (c *comparer) missedStep(d *delivery) bool {
	if d.hadExported || c.movesBackwards(d) || c.contradictedAfterExport(d) {
		return false
	}
	beganBeforeRow := d.since <= d.export.OccurredAt+c.tolerance()
	// A single repeat may be a second attempt, which an outdated export lacks.
	onlyRepeats := beganBeforeRow && (d.tracked || !c.exportLags())
	return onlyRepeats || c.near(d.export.OccurredAt, d.contradictedAt)
}

func (c *comparer) contradictedAfterExport(d *delivery) bool {
	return d.contradictedAt > c.asOf || c.afterExport.Include(d.id, d.contradictedAt)
}

// whyEventWins returns why a difference with the cause newer_event is not corrected, or "" if the row wins.
func (c *comparer) whyEventWins(d *delivery, st counting.RowState) reason {
	if c.mayHaveReturned(d, st) {
		return leftRepeating
	}
	at := d.contradictedAt
	if c.movesBackwards(d) {
		if !c.overridden(corrections.GuardBackwards) {
			return leftBackwards
		}
		at = d.occurredAt // a transaction that was rolled back may have succeeded since
	}
	wellBeforeNewestRow := at+c.tolerance() < c.newest && !c.afterNewest.Include(d.id, at)
	if !wellBeforeNewestRow && !c.overridden(corrections.GuardAge) {
		return leftOutdated
	}
	repairsByHand := c.repairs && !c.scheduled
	trustsExport := repairsByHand || c.overridden(corrections.GuardBackwards) || c.overridden(corrections.GuardAge)
	if !trustsExport && c.rowMayTrail(d) {
		return leftTrailing
	}
	return ""
}

// rowMayTrail reports whether the events have left the status of an older row. The newest row does not vouch for such
// a row, because one producer may reach the database later than the others. An old event that was resent with a new
// time looks the same, unless it has kept its sequence number.
func (c *comparer) rowMayTrail(d *delivery) bool {
	// The timeline of a new delivery lacks the outcome of the previous one, and its sequence numbers may begin again.
	if d.beganAfterRow && c.settings.Lifecycle.Terminal(d.export.Status) {
		return true
	}
	isResent := d.sequenced && d.export.Sequenced && d.sequence < d.export.Sequence
	return d.hadExported && !isResent
}

// overruledByFinal reports whether the profile tells the table to ignore the exported outcome, such as a return after
// a final DELIVERED. An outcome that does not follow the closing may be wrongly mapped, so it remains a difference
// while the closing is counted.
func (c *comparer) overruledByFinal(d *delivery) bool {
	l := c.settings.Lifecycle
	isFinal := d.present && !d.removed && l.Final(d.status)
	exportsWeakerOutcome := d.export != nil && l.Terminal(d.export.Status) && !l.Final(d.export.Status)
	if !isFinal || !d.isReported() || !exportsWeakerOutcome {
		return false
	}
	// If the table knows no event with that outcome, the ID may have been reused. Only --apply assumes so.
	if !c.keepsFinal && !d.hadExported {
		return false
	}
	followsClosing := d.export.OccurredAt > d.closedAt+c.tolerance() || d.hadExported && d.realOther >= d.closedAt
	return followsClosing || !c.counts(d.closedAt)
}

// overrulesUnlisted reports whether the database has an unlisted status, such as a rating, that follows the table's outcome.
func (c *comparer) overrulesUnlisted(d *delivery) bool {
	return d.export != nil && d.overruling == counting.AsUnlisted && !d.removed && c.settings.Lifecycle.Terminal(d.status)
}

// overrulesScan reports whether the database has followed a live event after an outcome, which the profile tells the
// table to ignore. Under a final status, only an event that the table has seen proves that.
func (c *comparer) overrulesScan(d *delivery) bool {
	l := c.settings.Lifecycle
	if d.export == nil || !d.present || d.removed || !l.Terminal(d.status) || l.Terminal(d.export.Status) {
		return false
	}
	hadScan := d.hadExported && d.isReported() && d.realOther >= d.closedAt && d.export.OccurredAt > d.closedAt
	return d.overruling == counting.ByProtection || l.Final(d.status) && hadScan && !c.reusesID(d) && d.export.OccurredAt <= d.realOther+c.tolerance()
}

// mayHaveReturned reports whether an event has repeated the table's status after the export, so that the database may
// have that status by now. That is ruled out only if the database has moved on, and has ignored an earlier repeat.
func (c *comparer) mayHaveReturned(d *delivery, st counting.RowState) bool {
	if st.Evicted || c.laterChange(d, st) == equal {
		return false
	}
	return d.export == nil || c.movesBackwards(d) || c.order(d) <= 0 || c.contradictedAfterExport(d)
}

// mayBeOutdated reports whether a difference could stem from a change after the export's newest row. The table would
// then be right if the export is older than --as-of says.
func (c *comparer) mayBeOutdated(d *delivery, st counting.RowState) bool {
	l := c.settings.Lifecycle
	row := cmp.Or(d.export, d.marked)
	isRecent := func(at int64) bool { return at+int64(c.inFlight) > c.newest }
	_, arrivedLater := c.afterNewest[d.id]
	switch {
	case st.Evicted: // it may have ended since
		return c.exportLags() && !c.known(c.newest)
	case row == nil: // it may have begun since
		return c.exportLags() && (d.occurredAt > c.newest || arrivedLater)
	case d.origin == byDelete || d.deleted && st.Removed:
		onlyMoved := c.near(row.OccurredAt, d.removedAt) && !c.exportLags()
		return !onlyMoved && (isRecent(d.removedAt) || arrivedLater)
	case d.correctedAsOf != 0:
		fromRow := !st.Removed && (d.origin == byExport || d.origin == byUndatedExport)
		fromLaterRow := fromRow && d.occurredAt > c.newest
		fromLaterExport := c.exportLags() && d.correctedAsOf > c.newest
		return fromLaterRow || fromLaterExport
	}
	lostStep := d.export != nil && !d.hadExported && !l.Terminal(d.status) && !c.movesBackwards(d)
	eventOfRow := d.status == row.Status && !d.repeated && d.occurredAt <= row.OccurredAt+c.tolerance()
	if lostStep || eventOfRow {
		return false
	}
	return arrivedLater || d.occurredAt > row.OccurredAt && isRecent(d.occurredAt)
}
