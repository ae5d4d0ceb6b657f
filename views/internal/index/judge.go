package index

import (
	"math"
	"slices"
	"time"

	"deliverystat/model"
)

type dimensions = [model.NumDimensions]string

// judge applies the desk's rules to the live rows of a partition at one time. Each rule becomes a cutoff for each
// status and class, so that a row costs a comparison instead of a search in thresholds and calendars.
type judge struct {
	rows    *liveRows
	limits  *model.Limits
	classes *ruleClasses // of limits
	now     int64

	status, silence []statusCutoffs // by status; a row is stuck if its clock has started before either
	atRisk          []statusCutoffs // of the promise
}

// newJudge returns the judge of stuck thresholds and of at-risk margins. Either may be nil.
func newJudge(rows *liveRows, limits, margins *model.Limits, now int64) *judge {
	j := (&judge{rows: rows, limits: limits, classes: rows.stuckClasses.get(rows, limits)}).stuckBy(now)
	if rows.plans == nil {
		return j
	}
	j.atRisk = rows.marginClasses.get(rows, margins).cutoffs(func(c *ruleClass, status int) int64 {
		if c.threshold[status] <= 0 {
			return math.MinInt64
		}
		return now + int64(c.threshold[status]) + 1
	})
	return j
}

// stuckBy returns a judge of the same thresholds at another time. That judge knows nothing of promises.
func (j *judge) stuckBy(now int64) *judge {
	before := func(c *ruleClass, threshold time.Duration) int64 {
		if threshold <= 0 {
			return math.MinInt64
		}
		return j.calendar(c).Sub(now, threshold)
	}
	return &judge{
		rows: j.rows, limits: j.limits, classes: j.classes, now: now,
		status:  j.classes.cutoffs(func(c *ruleClass, status int) int64 { return before(c, c.threshold[status]) }),
		silence: j.classes.cutoffs(func(c *ruleClass, status int) int64 { return before(c, c.silence[status]) }),
	}
}

func (j *judge) calendar(c *ruleClass) *model.Calendar {
	if c.calendar < 0 {
		return nil
	}
	return j.limits.Calendars[c.calendar].Calendar
}

// statusCutoffs has the cutoffs of one status. math.MinInt64 matches no row, math.MaxInt64 every row.
type statusCutoffs struct {
	earliest, latest int64    // of all classes
	byClass          []int64  // only needed if earliest and latest differ
	classOf          []uint32 // by group
}

// precedes reports whether a time is before the cutoff of a group.
func (u *statusCutoffs) precedes(at int64, group uint32) bool {
	return at < u.latest && (at < u.earliest || at < u.byClass[u.classOf[group]])
}

// until returns the cutoffs, with none later than end.
func (u *statusCutoffs) until(end int64) statusCutoffs {
	return statusCutoffs{min(u.earliest, end), min(u.latest, end), u.byClass, u.classOf}
}

// cutoffs returns the cutoffs of all classes, by status.
func (c *ruleClasses) cutoffs(cutoff func(class *ruleClass, status int) int64) []statusCutoffs {
	all, times := make([]statusCutoffs, c.statuses), make([]int64, c.statuses*len(c.all))
	for status := range all {
		byClass := times[status*len(c.all):][:len(c.all)]
		for i := range byClass {
			byClass[i] = cutoff(&c.all[i], status)
		}
		all[status] = statusCutoffs{slices.Min(byClass), slices.Max(byClass), byClass, c.ofGroup}
	}
	return all
}

// needsRows reports whether being stuck depends on more than the status, group and time that spans have.
func (j *judge) needsRows() bool {
	return j.rows.deferred > 0 || slices.ContainsFunc(j.silence, func(u statusCutoffs) bool { return u.latest != math.MinInt64 })
}

func (j *judge) stuck(n uint32) bool {
	r := &j.rows.rows[n]
	return j.status[r.status].precedes(j.rows.waitingSince(n), r.group) ||
		j.silence[r.status].precedes(j.rows.silentSince(n), r.group)
}

// stuckAt is [model.Limits.StuckAt] for a row.
func (j *judge) stuckAt(n uint32) int64 {
	r := &j.rows.rows[n]
	at, class := int64(math.MaxInt64), j.classes.of(r.group)
	if after := class.threshold[r.status]; after > 0 {
		at = j.calendar(class).Add(j.rows.waitingSince(n), after)
	}
	if after := class.silence[r.status]; after > 0 {
		at = min(at, j.calendar(class).Add(j.rows.silentSince(n), after))
	}
	return at
}

func (j *judge) punctuality(n uint32) model.Punctuality {
	switch r, promise := &j.rows.rows[n], j.rows.plan(n).promise; {
	case promise == 0, r.notAwaited:
	case promise < j.now:
		return model.Overdue
	case j.atRisk[r.status].precedes(promise, r.group):
		return model.AtRisk
	}
	return model.NotJudged
}
