package reconcile

import (
	"cmp"
	"time"

	"deliverystat/operations/repair/corrections"
)

// checkZone rejects an export whose times are off by a time zone. Recent changes would then seem to have happened after
// the export, and corrections would get wrong times. Each time column is checked separately, because the columns may
// have different database types.
func (c *comparer) checkZone() *corrections.Refusal {
	var rows, closings shifts
	var early int // rows that are dated well before their status began
	var schedules [len(scheduleTimes{})]shifts
	for i := range c.exported {
		stored, e := &c.tableRow[i], &c.exported[i]
		datedByEvent := stored.present && !stored.ended && stored.correctedAsOf == 0
		if datedByEvent && stored.status == e.Status && !c.ambiguous[e.ID()] {
			rows.add(e.OccurredAt - stored.occurredAt)
			if e.OccurredAt < stored.since && !isSlight(e.OccurredAt-stored.since) {
				early++
			}
			if e.ClosedAt != 0 {
				closings.add(e.ClosedAt - stored.closedAt)
			}
			for j, exported := range scheduleOf(e) {
				if exported != 0 && stored.schedule[j] != 0 {
					schedules[j].add(exported - stored.schedule[j])
				}
			}
		}
	}
	for _, s := range []shifts{rows, closings, schedules[promisedBy], schedules[startsAt]} {
		if offset, n := s.zone(); n > 0 {
			return corrections.GuardZone.Refuse("the times of %d rows differ from those of their events by %v: check the time zone of the export (--zone), "+
				"and the zone in the profile", n, offset)
		}
	}
	// Later updates blur the offset of a wrong zone, and move some rows past their events. But hardly any time agrees.
	manyAreEarly := early >= few && 4*early > rows.total
	if manyAreEarly && 20*rows.byOffset[0] <= early {
		return corrections.GuardZone.Refuse("%d of %d rows precede their own events by about an hour or more: "+
			"check the time zone of the export (--zone), and the zone in the profile", early, rows.total)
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

// shifts counts the time differences that are close to a zone offset, or to 0.
type shifts struct {
	byOffset map[time.Duration]int
	total    int
}

func (s *shifts) add(nanos int64) {
	const step, tolerance = 15 * time.Minute, time.Minute
	s.total++
	if s.byOffset == nil {
		s.byOffset = map[time.Duration]int{}
	}
	ahead := time.Duration(nanos)
	if offset := ahead.Round(step); offset.Abs() <= 14*time.Hour && (ahead-offset).Abs() <= tolerance {
		s.byOffset[offset]++
	}
}

// zone returns the zone offset by which most times differ, and the number of such times. Both results are 0 if there is
// no such offset, or if more than a tiny share of the times agree. A wrong zone shifts all times, whereas a job that
// updates closed rows after a fixed delay leaves the other rows equal.
func (s *shifts) zone() (time.Duration, int) {
	for offset, n := range s.byOffset {
		isMajority := n >= few && 2*n > s.total
		hardlyAnyAgree := s.byOffset[0] <= n/200
		if offset != 0 && isMajority && hardlyAnyAgree {
			return offset, n
		}
	}
	return 0, 0
}

// CheckFuture refuses an export with times in the future, unless that guard is overridden.
func (o *Options) CheckFuture(export *corrections.File) error {
	if err := o.Overrides.Check(checkFuture(export)); err != nil {
		return &refusedError{err, cmp.Or(o.AsOf, o.Saved)}
	}
	return nil
}
