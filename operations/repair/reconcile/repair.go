package reconcile

import (
	"deliverystat/counting"
	"deliverystat/health/warnings"
	"deliverystat/operations/repair/corrections"
)

// reason says why a run leaves a difference as it is. It is "" for a difference that may be corrected.
type reason string

// The first five reasons also apply to --apply, and the last four only to --repair with --record.
const (
	leftBackwards     reason = "backwards"
	leftOutdated      reason = "after_newest_row"
	leftRepeating     reason = "still_repeated"
	leftTrailing      reason = "database_may_trail"
	leftFinal         reason = "final"
	leftUnlisted      reason = "overruled_status"
	leftDesk          reason = "by_hand"
	leftAbandoned     reason = "abandoned"
	leftChanged       reason = "changed_since"
	leftAbsent        reason = "not_exported"
	leftIgnored       reason = "ignored_status"
	leftUncorrectable reason = "not_correctable"
	leftForPerson     reason = "needs_a_person"
	leftUnconfirmed   reason = "first_seen"
	leftLargeShare    reason = "large_share"
	leftByGuard       reason = "guard"
)

// isOverruled reports whether the counting rules overrule the exported status, so that no run has to correct it.
func (why reason) isOverruled() bool { return why == leftFinal || why == leftUnlisted }

// advice says what a reason means, and which flag corrects such differences on what condition.
func (why reason) advice() string {
	const restore = "export only those rows, and pass --apply --partial in place of --repair and --record"
	return map[reason]string{
		leftBackwards: "they would move backwards against a newer event; " +
			"if the database is right, as after a rolled back transaction, add --override=backwards",
		leftOutdated: "they changed about when the export's newest row did, or later, so a later export decides; " +
			"if this export is current, and not from a replica that lags, add --override=age",
		leftRepeating: "events still repeat their status after the export; " +
			"stop those events, or declare the outcome final in the profile, and take a new export",
		leftTrailing: "newer events have left the exported status; " + warnings.IfDatabaseTrails +
			"if the database is right, as after events that were resent with new times, run " + warnings.RepairCommand,
		leftFinal: "a final status overrules their exported status; to count an exported outcome, add it to final in the profile",
		leftDesk:  "they were closed or removed by hand; if that was a mistake, " + restore,
		leftUnlisted: "their exported status is not in the lifecycle, and follows an outcome, as a rating does; " +
			"if it should reopen a delivery or change its outcome, add it to the profile",
		leftAbandoned: "deliverystat has forgotten or never seen them, and their rows are older than --abandon-after; " +
			"if they are still under way, " + restore,
		leftChanged: "they were closed or removed by hand, but the database has a later change, " +
			"so they count as differences; if the database is right, " + restore,
		leftAbsent: "the export lacks them; look some of them up in the database, " +
			"and only if their rows were deleted or never existed, add --remove-missing",
		leftIgnored: "the profile ignores their exported status; " + countIgnoredStatus + "; " +
			"only if deliveries in that status must not be counted, add --remove-missing",
		leftUncorrectable: "no flag corrects them now; see their causes and the notes below",
		leftForPerson:     "they would move backwards, return, or leave a final status; if the database is right, run --repair without --record",
		leftUnconfirmed:   "the next run corrects them if it finds them too",
		leftLargeShare: "many deliveries differ, and the job cannot tell lost events from a mistaken update or a faulty query; " +
			"look some of these deliveries up, first those marked as suspect, and if their rows are right, run --repair without --record",
		leftByGuard: "a guard has refused the corrections; if the export is right, run --repair without --record",
	}[why]
}

// whyLeft returns why a difference must not be corrected.
func (c *comparer) whyLeft(d *delivery, v verdict, st counting.RowState, cause string) reason {
	endedByHand := d.origin == byHand || d.removedByHand
	switch {
	case cause == causeUnlisted:
		return leftUnlisted
	case c.overruledByFinal(d), cause == causeOverruledScan:
		return leftFinal
	case !c.repairs && cause == causeNewerEvent:
		return c.whyEventWins(d, st)
	case !c.repairs:
		return ""
	case isUncorrectable(cause) && !c.intended(d, cause, st):
		return leftUncorrectable
	case endedByHand && !c.intended(d, cause, st):
		return leftChanged
	case endedByHand:
		return leftDesk
	case isForgottenAndSilent(cause, st):
		return leftAbandoned
	case c.scheduled && (st.Removed || c.movesBackwards(d) || c.contradictsFinalCorrection(d) && !c.reusesID(d)):
		return leftForPerson
	// The next repeat would undo the correction, and the job would hide that fault in every second run.
	case c.scheduled && !st.Evicted && c.laterChange(d, st) != equal:
		return leftRepeating
	case cause == causeNewerEvent:
		return c.whyEventWins(d, st)
	case cause == causeIgnoredStatus && !c.endsAbsent(v):
		return leftIgnored
	case d.export == nil && d.marked == nil && !c.endsAbsent(v):
		return leftAbsent
	case c.mayBeOutdated(d, st) && !c.overridden(corrections.GuardAge):
		return leftOutdated
	}
	return ""
}

// endsAbsent reports whether a flag corrects this kind of delivery that the export lacks.
func (c *comparer) endsAbsent(v verdict) bool {
	return c.removeMissing || c.closeMissing && v == liveOnlyHere
}

func (r *Report) leaveAll(why reason) {
	for d := range r.correctable() {
		d.left = why
	}
}

// admit decides which differences of a report are corrected, and returns the refusal of a guard. A job that a guard
// refuses corrects nothing, but still records its verdict, so that the warning calls a person.
func (c *comparer) admit(r *Report, o *Options) error {
	if c.scheduled {
		c.limitJob(r, o.Previous)
	}
	// The age is checked again, because the wait for events in flight may have been long.
	refusals := append([]*corrections.Refusal{c.checkAge(!o.AsOf.IsZero())}, c.checkCorrections(r, o)...)
	err := o.Overrides.Check(refusals...)
	if err == nil || !c.scheduled {
		return err
	}
	r.leaveAll(leftByGuard)
	r.refused = true
	r.Notes = append(r.Notes, err.Error())
	return nil
}
