package reconcile

import (
	"cmp"
	"time"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// verdict is the result of comparing one delivery in the export (a file from the user's database) with the same
// delivery in the table (deliverystat's state). "Here" in a name means in the table.
type verdict uint8

const (
	equal          verdict = iota
	notCompared            // ended too long ago to be known or counted, or the export may omit the delivery
	undatedClosing         // the table lacks the delivery, and the closed row has only a last-update time
	moved                  // the table's delivery changed after the export was taken
	tooRecent              // the delivery changed so close to the export that the export may lack the change
	sameCounts             // the closing times are far apart, but no count changes; --apply corrects the time
	missing                // the first of the verdicts that are differences
	liveOnlyHere
	closedOnlyHere
	otherStatus
	otherClosing
	otherDimensions
	otherSchedule
	otherSince
)

func (v verdict) differs() bool { return v >= missing }

func (v verdict) correctable() bool { return v >= sameCounts }

// comparer compares deliveries at one position of the table.
//
// The table keeps the row of a closed delivery for the allowed lateness, and then evicts the row. A short record of the
// delivery, called an ending, remains for longer. Stream time is the greatest event time that a partition has seen.
type comparer struct {
	*ledger
	times     corrections.StreamTimes
	eventTime int64 // the newest stream time of all partitions
	watermark int64 // the latest event time among the evicted deliveries
	reach     int64 // how far back the endings go in all partitions
	asOf      int64
	snapshot  int64 // the earliest time at which the export's query may have begun
	inFlight  time.Duration

	filtered     bool   // see filtersOutcomes
	beforeOldest string // see whyAbsent
}

// maxQueryDuration is how long before its file was saved an export may have been taken.
const maxQueryDuration = 15 * time.Minute

func newComparer(l *ledger, times corrections.StreamTimes, asOf int64, inFlight time.Duration) *comparer {
	c := &comparer{ledger: l, times: times, reach: times.Reach(), asOf: asOf, inFlight: inFlight}
	c.eventTime, c.watermark = times.Newest()
	c.snapshot = asOf
	if l.finished && l.newest < asOf && l.newest > asOf-int64(maxQueryDuration) {
		c.snapshot = l.newest
	}
	c.filtered, c.beforeOldest = c.filtersOutcomes(), "up to its oldest closed row ("+corrections.Instant(l.oldestClosed)+")"
	return c
}

// margin keeps decisions away from the end of a period, where clock skew or rounding could tip them.
func margin(period time.Duration) int64 { return int64(min(time.Hour, period/10)) }

// retained reports whether a delivery that ended at this time is certainly still in the table.
func (c *comparer) retained(at int64) bool {
	return at > c.watermark && at+int64(c.settings.Lateness)-margin(c.settings.Lateness) > c.eventTime
}

// reaches reports whether the endings reach back to this time, also after the corrections have advanced stream time.
func (c *comparer) reaches(at int64) bool {
	period := c.settings.RememberEndings
	return at > c.reach && at+int64(period)-margin(period) > max(c.eventTime, c.asOf, c.latest)
}

// known reports whether a delivery that ended at this time certainly has a row or an ending, provided that the closing
// event has arrived. Only then does the absence of the delivery prove that events were lost.
func (c *comparer) known(at int64) bool { return c.retained(at) || c.reaches(at) && at > c.inputStart }

// state returns the state of a delivery in the table. Evicted is true if the delivery has neither a row nor an
// ending.
func (c *comparer) state(stored *tableRow) counting.RowState {
	if !stored.present {
		return counting.RowState{Evicted: true}
	}
	if stored.removed || c.settings.Lifecycle.Terminal(stored.status) {
		return counting.RowState{Status: stored.status, Closed: true, ClosedAt: stored.closedAt, Removed: stored.removed}
	}
	row := model.Row{Latest: stored.key(), Timeline: []model.StatusTimes{{Status: stored.status, First: stored.newest, Last: stored.newest}}}
	if start := stored.schedule[startsAt]; start != 0 {
		row.Schedule = model.Schedule{{StartsAt: start, OccurredAt: stored.occurredAt, Status: stored.status}}
	}
	if stored.closedAt != 0 && !c.settings.Lifecycle.Terminal(stored.status) {
		row.Summarized = model.Closing{Status: c.settings.Lifecycle.Abandoned(), ClosedAt: stored.closedAt}
	}
	return c.settings.RowState(&row, c.times[stored.partition])
}

// difference compares both sides of a delivery. Unlike compare, difference does not ask whether the table has changed
// after the export.
func (c *comparer) difference(d *delivery, st counting.RowState) verdict {
	lifecycle, e := c.settings.Lifecycle, d.export
	switch {
	case e == nil:
		return c.absence(d, st)
	case st.Evicted && lifecycle.Terminal(e.Status) && !c.known(exportedClosing(e)):
		return notCompared
	case st.Evicted && lifecycle.Terminal(e.Status) && undated(e):
		return undatedClosing
	case st.Evicted, st.Removed, st.Status == lifecycle.Abandoned() && !lifecycle.Terminal(e.Status):
		return missing
	case st.Status != e.Status || st.Status == model.Unknown && d.rawStatus != checksum(e.Event().RawStatus):
		return otherStatus
	}
	var closing bool
	if st.Closed {
		closing, _ = c.compareClosing(d)
	}
	switch {
	case closing && c.closingChangesCounts(d):
		return otherClosing
	case len(c.otherDimensions(d)) > 0:
		return otherDimensions
	case len(c.otherSchedule(d)) > 0:
		return otherSchedule
	case !st.Closed && c.compareSince(d) == sinceDiffers:
		return otherSince
	case closing && !isSlight(exportedClosing(d.export)-d.closedAt):
		return sameCounts
	}
	return equal
}

// absence returns the verdict on a delivery that the export lacks, or marks as removed.
//
// A closed delivery is no difference if a change stream has already reported the delete of the database row. That also
// holds for a soft delete, which the export shows as a row marked as removed: deleting a closed row is only a cleanup.
func (c *comparer) absence(d *delivery, st counting.RowState) verdict {
	switch {
	case st.Evicted, st.Removed, c.partial && d.marked == nil:
		return notCompared
	case !st.Closed:
		return liveOnlyHere
	case !c.counts(st.ClosedAt), d.deleted:
		return notCompared
	}
	why, _ := c.whyAbsent(d)
	if d.marked == nil && why != "" {
		return notCompared
	}
	return closedOnlyHere
}

func (c *comparer) compare(d *delivery) (verdict, counting.RowState) {
	st := c.state(&d.tableRow)
	difference := c.difference(d, st)
	if !difference.correctable() || st.Evicted {
		return difference, st
	}
	switch later := c.laterChange(d, st); {
	case later == equal, c.onlyRepeated(d, difference):
		return difference, st
	case difference == sameCounts:
		return equal, st
	default:
		return later, st
	}
}

// onlyRepeated reports whether the table had its differing status before the export, so that the later events have
// only repeated that status, as a tracker does.
func (c *comparer) onlyRepeated(d *delivery, difference verdict) bool {
	concernsStatus := difference == otherStatus || difference == liveOnlyHere
	repeatedByEvent := d.repeated && d.correctedAsOf == 0 && !d.deleted && d.status != model.Unknown
	beganBeforeExport := d.since <= c.snapshot-int64(c.inFlight) && !c.afterExport.Include(d.id, d.since)
	return concernsStatus && repeatedByEvent && beganBeforeExport
}

// laterChange decides whether a recent change in the table explains a difference. The result is moved if the export
// cannot have the change, and tooRecent if the export may lack the change. Otherwise the result is equal, which here
// means that the difference stands.
//
// Example: an export as of 03:00:00 has ASSIGNED at 02:00, and --in-flight is 10s. PICKED_UP at 03:00:05 in the table
// gives moved. PICKED_UP at 02:59:55 gives tooRecent, if the table has any event after 03:00:00.
func (c *comparer) laterChange(d *delivery, st counting.RowState) verdict {
	// For a deleted database row, the time of the delete decides. The time of the table's latest event may be too
	// early, because a final status hides later changes.
	removedByDelete := d.deleted && st.Removed && !c.missedClosing(d)
	deleted := d.origin == byDelete || removedByDelete
	// The query may have read the row before the delete, unless the export has a change that is later than the delete.
	// If only the end of the query is known, the query may have begun at any time since the newest exported row.
	mayPrecedeDelete := d.removedAt > c.newest && (c.finished || d.removedAt > c.asOf-int64(c.inFlight))
	switch {
	case deleted && d.removedAt > c.asOf:
		return moved
	case deleted && mayPrecedeDelete:
		return tooRecent
	case d.export != nil && c.order(d) < 0:
	case d.correctedAsOf != 0:
		if d.correctedAsOf > c.asOf {
			return moved
		}
	case d.occurredAt > c.asOf:
		return moved
	// The database commits a change after the event time, so the query may have missed a slightly earlier event. If the
	// table has no event after the export, the system was idle, and no commit is assumed to have been pending.
	case d.occurredAt > c.snapshot-int64(c.inFlight) && c.eventTime > c.asOf:
		return tooRecent
		// The delivery may have been created while the query ran, however quiet the system is.
	case d.export == nil && c.finished && d.opened > max(c.newest, c.asOf-int64(c.inFlight)):
		return tooRecent
	}
	_, arrivedLater := c.afterExport[d.id]
	changedLater := arrivedLater && (d.correctedAsOf == 0 || d.deleted)
	if changedLater && !c.missedFinal(d) {
		return tooRecent
	}
	return equal
}

// missedFinal reports whether the export has a final status that the table has missed. No later event can leave a
// final status, so a later change in the table does not explain that difference.
func (c *comparer) missedFinal(d *delivery) bool {
	if d.export == nil {
		return false
	}
	l := c.settings.Lifecycle
	return l.Final(d.export.Status) && !l.Terminal(d.status) && c.order(d) < 0
}

// missedClosing reports whether the export has a terminal status that is newer than the table's row. Had that closing
// arrived, a later delete would have been only a cleanup, so the delete does not explain the difference.
func (c *comparer) missedClosing(d *delivery) bool {
	return d.export != nil && c.settings.Lifecycle.Terminal(d.export.Status) && c.order(d) < 0
}

// order compares the latest event in the table with the exported row. The result is negative if the event is older,
// positive if the event is newer, and 0 if the export's times are too coarse to tell.
//
// Example: if all exported times are whole minutes, an event at 10:00:40 and a row at 10:00 give 0.
func (c *comparer) order(d *delivery) int {
	final := c.settings.Lifecycle.Final
	switch {
	case c.usedAgain(d):
		return 1
	case c.replacesClosing(d) && d.export.OccurredAt > max(c.reuse.ReusableAfter(d.closedAt), d.occurredAt):
		return -1 // the row may be a new delivery with the same ID, whose sequence numbers begin again
	case final(d.export.Status) && !final(d.status):
		return -1
	}
	ahead := d.occurredAt - d.export.OccurredAt
	hasSequences := d.export.Sequenced && (d.sequenced || !d.ended) // an ending may have lost its sequence
	if c.settings.OrderBy == counting.BySequence && hasSequences && d.sequence != d.export.Sequence {
		return cmp.Compare(d.sequence, d.export.Sequence)
	}
	switch {
	case ahead >= int64(c.precision):
		return 1
	case ahead <= -int64(c.precision):
		return -1
	}
	return 0
}

// usedAgain reports whether the exported row is closed, and the table has a later delivery with the same ID.
func (c *comparer) usedAgain(d *delivery) bool {
	exportIsClosed := c.settings.Lifecycle.Terminal(d.export.Status)
	return exportIsClosed && d.opened > c.reuse.ReusableAfter(d.export.OccurredAt)
}

// replacesClosing reports whether the table has a terminal status, and the export has another status.
func (c *comparer) replacesClosing(d *delivery) bool {
	hasOutcome := d.present && c.settings.Lifecycle.Terminal(d.status)
	return hasOutcome && d.status != d.export.Status
}

// reusesID reports whether the exported row starts a new delivery under the ID of a delivery that is closed in the
// table. Only a row with the lifecycle's first status shows that.
func (c *comparer) reusesID(d *delivery) bool {
	l, e := c.settings.Lifecycle, d.export
	return l.Terminal(d.status) && e.Status == l.First() && c.reuse.StartsDelivery(d.status, d.closedAt, e.Status, e.OccurredAt)
}
