package reconcile

import "deliverystat/health/comparison"

// columnEvidence decides whether a column has something else than the events, such as an ID in place of a name.
type columnEvidence struct {
	// Live and closed deliveries are counted apart, or the many closed ones would hide a mistake in all live rows.
	live agreement
	// These have only the values of events, because the values of earlier exports would vouch for their own column.
	liveEvents, closedEvents agreement
	closings                 int // see valueOfClosing
}

// agreement counts the stored values that agree with a column, and those that contradict it.
type agreement struct{ agreeing, contradicting int }

func (a *agreement) add(v valueVerdict) {
	if v == valueEqual {
		a.agreeing++
	} else if v == valueContradicted {
		a.contradicting++
	}
}

func (a *agreement) total() int { return a.agreeing + a.contradicting }

func (a *agreement) isDisputed() bool { return comparison.Disputed(a.contradicting, a.total()) }

func (e *columnEvidence) add(f *finding) {
	if !f.closed {
		e.live.add(f.verdict)
	}
	switch {
	case !f.fromEvent, f.stored.Text == "":
	case f.verdict == valueOfClosing:
		e.closings++
	case f.closed:
		e.closedEvents.add(f.verdict)
	default:
		e.liveEvents.add(f.verdict)
	}
}

// dispute returns the values that speak against the column, and words that say which values those are. A few are
// enough if no event agrees with the column, because the job would otherwise replace them as fast as they arrive.
func (e *columnEvidence) dispute() (values agreement, origin string, disputed bool) {
	const ofEvents = " that events have carried"
	switch {
	case e.live.isDisputed():
		return e.live, "", true
	case e.liveEvents.isDisputed():
		return e.liveEvents, ofEvents, true
	case e.closedEvents.isDisputed():
		return e.closedEvents, " in closed deliveries", true
	}
	values.agreeing = e.liveEvents.agreeing + e.closedEvents.agreeing
	values.contradicting = e.liveEvents.contradicting + e.closedEvents.contradicting + e.closings
	return values, ofEvents, values.agreeing == 0 && values.contradicting > 0
}
