package reconcile

import (
	"cmp"

	"deliverystat/operations/repair/corrections"
)

// checkZone rejects an export whose times are off by a time zone. Recent changes would then seem to have happened after
// the export, and corrections would get wrong times. Each time column is checked separately, because the columns may
// have different database types.
func (c *comparer) checkZone() *corrections.Refusal {
	var rows, closings corrections.Shifts
	var early int // rows that are dated well before their status began
	var schedules [len(scheduleTimes{})]corrections.Shifts
	for i := range c.exported {
		stored, e := &c.tableRow[i], &c.exported[i]
		datedByEvent := stored.present && !stored.ended && stored.correctedAsOf == 0
		if datedByEvent && stored.status == e.Status && !c.ambiguous[e.ID()] {
			rows.Add(e.OccurredAt - stored.occurredAt)
			if e.OccurredAt < stored.since && !isSlight(e.OccurredAt-stored.since) {
				early++
			}
			if e.ClosedAt != 0 {
				closings.Add(e.ClosedAt - stored.closedAt)
			}
			for j, exported := range scheduleOf(e) {
				if exported != 0 && stored.schedule[j] != 0 {
					schedules[j].Add(exported - stored.schedule[j])
				}
			}
		}
	}
	if refusal := cmp.Or(rows.Check(), closings.Check(), schedules[promisedBy].Check(), schedules[startsAt].Check()); refusal != nil {
		return refusal
	}
	// Later updates blur the offset of a wrong zone, and move some rows past their events. But hardly any time agrees.
	manyAreEarly := early >= few && 4*early > rows.Total
	if manyAreEarly && 20*rows.Agreeing() <= early {
		return corrections.GuardZone.Refuse("%d of %d rows precede their own events by about an hour or more: "+
			"check the time zone of the export (--zone), and the zone in the profile", early, rows.Total)
	}
	return nil
}

// checkFuture rejects an export whose rows in the future are too many for a few wrong clocks. They need not be a
// majority, because a wrong zone moves only the rows of the last hours into the future.
func checkFuture(export *corrections.File) *corrections.Refusal {
	const shareOf = 1000
	if export.Future < max(few, len(export.Rows)/shareOf) {
		return nil
	}
	return corrections.GuardZone.Refuse("the times of %d rows are in the future: "+
		"check the time zone of the export (--zone), and the zone in the profile", export.Future)
}

// CheckFuture refuses an export with times in the future, unless that guard is overridden.
func (o *Options) CheckFuture(export *corrections.File) error {
	if err := o.Overrides.Check(checkFuture(export)); err != nil {
		return &refusedError{err, cmp.Or(o.AsOf, o.Saved)}
	}
	return nil
}
