package index

import (
	"math"
	"slices"
	"time"

	"deliverystat/codecs"
)

type attributes = [codecs.NumAttributes]string

// judge applies the desk's rules to the live rows of a partition at one time. Each rule becomes a cutoff for each
// status and group, so that a row costs a comparison instead of a search in thresholds and calendars.
type judge struct {
	rows *liveRows
	now  int64

	status, silence []statusCutoffs // by status; a row is stuck if its clock has started before either
	atRisk          []statusCutoffs // of the promise
}

func newJudge(rows *liveRows, limits *codecs.Limits, now int64) *judge {
	calendarsDiffer := slices.ContainsFunc(limits.Calendars, func(c codecs.ValueCalendar) bool { return c.Where != nil })
	before := func(threshold time.Duration, values *attributes) int64 {
		return limits.CalendarOf(values).Sub(now, threshold)
	}
	j := &judge{rows: rows, now: now, status: rows.cutoffs(limits, calendarsDiffer, before), silence: rows.cutoffs(limits.Silence, calendarsDiffer, before)}
	if rows.plans != nil {
		j.atRisk = rows.cutoffs(limits.AtRisk, false, func(margin time.Duration, _ *attributes) int64 { return now + int64(margin) + 1 })
	}
	return j
}

// cutoffs returns the cutoff of each threshold, by status. byGroup says that cutoff depends on the values.
func (t *liveRows) cutoffs(limits *codecs.Limits, byGroup bool, cutoff func(threshold time.Duration, values *attributes) int64) []statusCutoffs {
	all := make([]statusCutoffs, len(t.spans))
	for i := range all {
		status, u := codecs.Status(i), &all[i]
		u.latest = math.MinInt64
		switch least, same := limits.Least(status); {
		case least == 0:
		case same && !byGroup:
			u.latest = cutoff(least, &attributes{})
		default:
			u.by, u.distinct = make([]int64, t.groups.End()), true
			var values attributes
			for g := range uint32(len(u.by)) {
				u.by[g], values = math.MinInt64, t.values(g)
				if threshold := limits.Of(status, &values); threshold > 0 {
					u.by[g] = cutoff(threshold, &values)
					u.latest = max(u.latest, u.by[g])
				}
			}
		}
	}
	return all
}

// needsRows reports whether being stuck depends on more than the status, group and time that spans have.
func (j *judge) needsRows() bool {
	return j.rows.deferred > 0 || slices.ContainsFunc(j.silence, func(u statusCutoffs) bool { return u.latest != math.MinInt64 })
}

func (j *judge) stuck(n uint32) bool {
	r := &j.rows.rows[n]
	return j.rows.waitingSince(n) < j.status[r.status].of(r.group) || j.rows.silentSince(n) < j.silence[r.status].of(r.group)
}

func (j *judge) punctuality(n uint32) codecs.Punctuality {
	switch r, promise := &j.rows.rows[n], j.rows.plan(n).promise; {
	case promise == 0:
	case promise < j.now:
		return codecs.Overdue
	case promise < j.atRisk[r.status].of(r.group):
		return codecs.AtRisk
	}
	return codecs.NotJudged
}

// Attention yields the live rows that are stuck, at risk or overdue at now.
func (l *Locked) Attention(limits *codecs.Limits, now int64, yield func(id []byte, status codecs.Status, stuck bool, promise codecs.Punctuality)) {
	for _, p := range l.partitions {
		j := newJudge(p.rows, limits, now)
		for n := range uint32(len(p.rows.rows)) {
			r := &p.rows.rows[n]
			if r.text == 0 {
				continue
			}
			if stuck, promise := j.stuck(n), j.punctuality(n); stuck || promise != codecs.NotJudged {
				yield(p.rows.id(n), r.status, stuck, promise)
			}
		}
	}
}
