package reconcile

import (
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// The likely causes of a difference.
const (
	causeNeverSeen     = "never_seen"
	causeAbandoned     = "abandoned"
	causeMissedEvent   = "missed_event"
	causeDeadLetter    = "dead_letter"
	causeClosedByHand  = "closed_by_hand"
	causeClosedMissing = "closed_as_missing"
	causeRemoved       = "removed"
	causeMarked        = "marked_removed"
	causeNotExported   = "not_exported"
	causeEventTime     = "event_time"
	causeDimensions    = "event_attributes"
	causeSchedule      = "event_schedule"
	causeSince         = "status_time"
	causeNewerEvent    = "newer_event"
	causeFinalStatus   = "final_status"
	causeOverruledScan = "overruled_scan"
	causeUnlisted      = "overruled_status"
	causeUnknownStatus = "unknown_status"
	causeIgnoredStatus = "ignored_status"
)

func isUncorrectable(cause string) bool {
	return cause == causeFinalStatus || cause == causeOverruledScan || cause == causeUnlisted || cause == causeUnknownStatus
}

// cause returns the likely cause of a difference, as far as the table shows.
func (c *comparer) cause(d *delivery, v verdict, st counting.RowState) string {
	closing := v == otherClosing || v == sameCounts
	switch {
	case c.overrulesUnlisted(d):
		return causeUnlisted
	case c.overrulesScan(d):
		return causeOverruledScan
	case c.mayHaveReturned(d, st):
		return causeNewerEvent
	case d.marked != nil:
		return causeMarked
	case c.hasIgnoredStatus(d):
		return causeIgnoredStatus
	case v == closedOnlyHere:
		return causeNotExported
	case d.export == nil:
		return causeMissedEvent
	case v == otherDimensions:
		return causeDimensions
	case v == otherSchedule:
		return causeSchedule
	case v == otherSince:
		return causeSince
	case closing && d.realOther > d.export.OccurredAt+c.tolerance():
		return causeNewerEvent
	case closing:
		return causeEventTime
	case d.export.Status == model.Unknown:
		return causeUnknownStatus
	case st.Evicted && c.abandonedAtOnce(d.export):
		return causeAbandoned
	case st.Evicted:
		return causeNeverSeen
	case d.status == d.export.Status && !st.Removed:
		return causeAbandoned
	case c.overruledByFinal(d), c.replace(d, st, nil) == nil:
		return causeFinalStatus
	// Neither a correction nor a delete counts as a newer event. If the export still has a deleted row, the database
	// has only moved the row, for example to another partition of the database table.
	case d.correctedAsOf == 0 && d.origin != byDelete && c.order(d) > 0 && !c.missedStep(d):
		return causeNewerEvent
	case st.Removed:
		return causeRemoved
	case d.origin == byHand:
		return causeClosedByHand
	case d.origin == byMissing:
		return causeClosedMissing
	case v == missing:
		return causeAbandoned
	}
	return causeMissedEvent
}

// abandonedAtOnce reports whether a delivery with only this row is abandoned, once the other rows are counted too.
func (c *comparer) abandonedAtOnce(row *corrections.Row) bool {
	last := max(row.OccurredAt, scheduleOf(row)[startsAt])
	return !c.settings.Lifecycle.Terminal(row.Status) && c.abandoned(last, max(c.eventTime, c.newest))
}

// abandoned reports whether a live delivery whose last event is at last is abandoned at a time.
func (c *comparer) abandoned(last, at int64) bool {
	return c.settings.AbandonAfter > 0 && last+int64(c.settings.AbandonAfter) < at
}

// advice returns what a cause means.
func advice(cause string) string {
	return map[string]string{
		causeNeverSeen:     "no event of the delivery is counted",
		causeAbandoned:     "no event within --abandon-after, although the database has the delivery as live",
		causeMissedEvent:   "no counted event has the exported status, or ends a delivery that the export lacks",
		causeDeadLetter:    "an event was rejected; see deliverystat dead-letters list",
		causeClosedByHand:  "closed by hand, but not in the database",
		causeClosedMissing: "closed by an earlier run of reconcile, for example with --close-missing",
		causeRemoved:       "removed in deliverystat, but not in the database",
		causeMarked:        "the export marks the row as removed",
		causeNotExported:   "closed in deliverystat, but not in the export; the row is deleted, or the query leaves it out",
		causeEventTime:     "the closing has another time in deliverystat",
		causeDimensions:    "the events lack the exported value, or have another",
		causeSchedule:      "the events lack the exported promised or start time, or have another",
		causeSince:         "the status began at another time in deliverystat",
		causeNewerEvent:    "an event that is dated after the row contradicts it",
		causeFinalStatus:   "the profile declares deliverystat's status final, so no correction can replace it now",
		causeOverruledScan: "the row follows a live event after an outcome that the profile protects or declares final",
		causeUnlisted:      "the exported status is not in the lifecycle, and follows an outcome, which overrules it",
		causeUnknownStatus: "the exported status is not in the lifecycle, so it is not applied; add an alias to the profile",
		causeIgnoredStatus: "a filter of the profile ignores the exported status, so the row is treated as missing",
	}[cause]
}
