package reconcile

import (
	"cmp"
	"time"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/internal/counting"
	"deliverystat/processors"
)

// verdict is the result of comparing one delivery.
type verdict uint8

const (
	equal          verdict = iota
	notCompared            // too long ago to be known or counted, or absent from an export that need not have it
	undatedClosing         // closed in the export, absent here, and possibly updated long after it ended
	moved                  // changed after the export was taken
	tooRecent              // changed so shortly before or after that the export may not have seen the commit
	sameCounts             // has a closing time that is far off, which --apply corrects although no daily count depends on it
	missing                // the first of the verdicts that are differences
	liveOnlyHere
	closedOnlyHere
	otherStatus
	otherClosing
	otherAttributes
	otherSchedule
	otherSince
)

func (v verdict) differs() bool { return v >= missing }

func (v verdict) correctable() bool { return v >= sameCounts }

// comparer compares deliveries at one position of the table.
type comparer struct {
	*ledger
	times     corrections.StreamTimes
	eventTime int64 // the newest stream time of all partitions
	watermark int64 // the newest eviction watermark
	reach     int64 // the newest reach of the endings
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
	return c.settings.HasEndings() && at > c.reach && at+int64(period)-margin(period) > max(c.eventTime, c.asOf, c.newest)
}

// known reports whether a delivery that ended at this time certainly has a row or an ending, if the table saw its end.
func (c *comparer) known(at int64) bool { return c.retained(at) || c.reaches(at) && at > c.inputStart }

// state returns the state of a delivery in the table. Forgotten is true if it has neither a row nor an ending.
func (c *comparer) state(h *tableRow) processors.RowState {
	if !h.present {
		return processors.RowState{Forgotten: true}
	}
	if h.removed || !counting.Legacy(c.settings.Rules) && c.settings.Lifecycle.Terminal(h.status) {
		return processors.RowState{Status: h.status, Closed: true, ClosedAt: h.closedAt, Removed: h.removed}
	}
	row := codecs.Row{Winner: h.key(), Timeline: []codecs.StatusTimes{{Status: h.status, First: h.newest, Last: h.newest}}}
	if start := h.schedule[startsAt]; start != 0 {
		row.Schedule = codecs.Schedule{{StartsAt: start, OccurredAt: h.occurredAt, Status: h.status}}
	}
	if h.closedAt != 0 && !c.settings.Lifecycle.Terminal(h.status) {
		row.Summarized = codecs.Closing{Status: c.settings.Lifecycle.Abandoned(), ClosedAt: h.closedAt}
	}
	return c.settings.RowState(&row, c.times[h.partition])
}

// difference compares a delivery, regardless of when it has changed.
func (c *comparer) difference(d *delivery, st processors.RowState) verdict {
	lifecycle, e := c.settings.Lifecycle, d.export
	switch {
	case e == nil:
		return c.absence(d, st)
	case st.Forgotten && lifecycle.Terminal(e.Status) && !c.known(exportedClosing(e)):
		return notCompared
	case st.Forgotten && lifecycle.Terminal(e.Status) && undated(e):
		return undatedClosing
	case st.Forgotten, st.Removed, st.Status == lifecycle.Abandoned() && !lifecycle.Terminal(e.Status):
		return missing
	case st.Status != e.Status || st.Status == codecs.Unknown && d.rawStatus != checksum(e.Event().RawStatus):
		return otherStatus
	}
	var closing bool
	if st.Closed {
		closing, _ = c.compareClosing(d)
	}
	switch {
	case closing && c.closingChangesCounts(d):
		return otherClosing
	case len(c.otherAttributes(d)) > 0:
		return otherAttributes
	case len(c.otherSchedule(d)) > 0:
		return otherSchedule
	case !st.Closed && c.compareSince(d) == sinceDiffers:
		return otherSince
	case closing && !isSlight(exportedClosing(d.export)-d.closedAt):
		return sameCounts
	}
	return equal
}

// absence is difference for a delivery that the export lacks, or marks as removed.
func (c *comparer) absence(d *delivery, st processors.RowState) verdict {
	switch {
	case st.Forgotten, st.Removed, c.partial && d.marked == nil:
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

func (c *comparer) compare(d *delivery) (verdict, processors.RowState) {
	st := c.state(&d.tableRow)
	difference := c.difference(d, st)
	if !difference.correctable() || st.Forgotten {
		return difference, st
	}
	switch later := c.laterChange(d, st); {
	case later == equal:
		return difference, st
	case difference == sameCounts:
		return equal, st
	default:
		return later, st
	}
}

// laterChange returns moved if the table has a change that the export cannot have, and tooRecent if the table has a
// change that the export may lack. Otherwise it returns equal.
func (c *comparer) laterChange(d *delivery, st processors.RowState) verdict {
	// The time of the delete decides, because a final status hides that the row has changed in between.
	removedByDelete := d.deleted && st.Removed && !c.missedClosing(d)
	deleted := d.origin == byDelete || removedByDelete
	// The query may have read the row before its delete, unless the export has a later change. If only
	// the end of the query is known, the query may have begun at any time since its newest row.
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
	// An event time precedes its commit. Without any later event, nothing was being committed.
	case d.occurredAt > c.snapshot-int64(c.inFlight) && c.eventTime > c.asOf:
		return tooRecent
		// The delivery may have been created while the query ran, however quiet the system is.
	case d.export == nil && c.finished && d.opened > max(c.newest, c.asOf-int64(c.inFlight)):
		return tooRecent
	}
	changedLater := c.changedLater[d.id] && (d.correctedAsOf == 0 || d.deleted)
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

// missedClosing reports whether the export has an outcome that is newer than the table's row. A later delete yields to
// it.
func (c *comparer) missedClosing(d *delivery) bool {
	return d.export != nil && c.settings.Lifecycle.Terminal(d.export.Status) && c.order(d) < 0
}

// order compares the latest event in the table with the exported row: negative if it is older,
// positive if it is newer, and 0 if the export's precision cannot order them.
func (c *comparer) order(d *delivery) int {
	final := c.settings.Lifecycle.Final
	exportIsClosed := c.settings.Lifecycle.Terminal(d.export.Status)
	switch {
	case !counting.Legacy(c.settings.Rules) && exportIsClosed && d.opened > c.reuse.ReusableAfter(d.export.OccurredAt):
		return 1 // the ID was used again
	case c.replacesClosing(d) && d.export.OccurredAt > max(c.reuse.ReusableAfter(d.closedAt), d.occurredAt):
		return -1 // sequences may have begun again
	case final(d.export.Status) && !final(d.status):
		return -1
	}
	ahead := d.occurredAt - d.export.OccurredAt
	hasSequences := d.export.Sequenced && (d.sequenced || !d.ended) // an ending may have lost its sequence
	if c.settings.OrderBy == processors.BySequence && hasSequences && d.sequence != d.export.Sequence {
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

// replacesClosing reports whether a table with endings has an outcome, and the export another status.
func (c *comparer) replacesClosing(d *delivery) bool {
	hasOutcome := d.present && c.settings.Lifecycle.Terminal(d.status)
	return !counting.Legacy(c.settings.Rules) && hasOutcome && d.status != d.export.Status
}

// reusesID reports whether the export has the first status of a new delivery, where the table has a closed one.
func (c *comparer) reusesID(d *delivery) bool {
	l, e := c.settings.Lifecycle, d.export
	return l.Terminal(d.status) && e.Status == l.First() && c.reuse.StartsDelivery(d.status, d.closedAt, e.Status, e.OccurredAt)
}
