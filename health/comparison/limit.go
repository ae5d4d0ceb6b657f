package comparison

import (
	"cmp"
	"slices"
	"time"
)

// This file limits what a scheduled repair changes. A small share of the live deliveries is always corrected. A large
// share stems from lost events or from a faulty export, so only what looks like a loss is corrected then:
//
//   - A burst: most of the missing steps lie within burstLength.
//   - Deliveries whose events have stopped, such as the lost closings that are all that is live at night.
//
// Both are measured against the day's business, which does not depend on the hour. The rows of a batch wait for a
// person (pace.go, batch.go). Nothing is corrected if the export seems to be that of another database.
//
// These rules are frozen; DECISIONS.md says why.

const (
	// burstLength covers a loss of 20 minutes, and the events that were late when the loss began.
	burstLength = 30 * time.Minute
	// burstPercent of the day's business can change in a burst. Twenty minutes of a rush hour exceed largeSharePercent.
	burstPercent = 20
	// stoppedAfter is the time without an event after which the events of a delivery have stopped.
	stoppedAfter = time.Hour

	// A pair of statuses may be wrongly mapped if so many of its changes, and such a share, show a sign of that.
	minSigns, signsPercent = 3, 20
)

// Change is a difference that a scheduled repair could correct.
type Change struct {
	// From is the status in the table, or "". To is the status in the export, or "".
	From, To string
	// Closes means that the change ends the delivery.
	Closes bool
	// EventAt is the time of the delivery's latest event, or zero.
	EventAt time.Time
	// StepAt is the row's time of the step that the table lacks. It is zero if the row shows no such step, as when the
	// row has another status at the very time of the event.
	StepAt time.Time
	// UpdatedAt replaces StepAt if the row's time follows the event too closely to show a step. Such a row can still
	// belong to a batch.
	UpdatedAt time.Time
	// WrittenAt is the last update of a row that StepAt or UpdatedAt dates by its closing time, or zero. A statement can
	// backdate that closing time.
	WrittenAt time.Time
	// LacksStart means that the change only adds values, and that the first event of the delivery is missing.
	LacksStart bool
	// Confirmed means that the previous run has found the difference too.
	Confirmed bool
	// AgreedAt is the time of the newest export that is known to have agreed with the delivery, or zero.
	AgreedAt time.Time
	// IsDated means that the previous run has found this very row, and had no reason to doubt its time.
	IsDated bool

	// The remaining fields are the results of [Limit.Apply].
	Refused bool
	// Batch is nil unless the row may belong to a batch.
	Batch *Batch
	// MayBeTouched means that the row may belong to an earlier batch than its time says.
	MayBeTouched bool
}

// RowAt returns the time by which a row can belong to a batch, or zero.
func (c *Change) RowAt() time.Time { return cmp.Or(c.StepAt, c.UpdatedAt) }

// Limit describes the run whose changes are limited.
type Limit struct {
	// ComparedAt is the time of the export. PreviousAt is that of the previous export, or zero.
	ComparedAt, PreviousAt time.Time
	// Live is the number of live deliveries, and ClosedPerDay that of the closings on which both sides agree.
	Live, ClosedPerDay int64
	// Relabeled counts the further differences, which no job corrects, whose row has another status at the very time
	// of the event. If a query swaps two statuses, those are one half of the fault.
	Relabeled int64
	// Uncorrectable has the time of each further difference that no job corrects, except the intended ones.
	Uncorrectable []time.Time
	// RefusedBefore means that the previous run has left changes to a person.
	RefusedBefore bool

	Pace Pace
	// Precision is the unit to which the export rounds its times.
	Precision time.Duration
}

// Apply marks the changes that are left to a person. It reports whether the export seems to be that of another database.
func (l *Limit) Apply(changes []Change) (refusesAll bool) {
	count := int64(len(changes))
	areMany := count+l.Relabeled >= minLargeShare && isLargeShare(count+int64(len(l.Uncorrectable)), l.Live)
	// A refused batch shrinks as real events overwrite its rows, and must not pass as a small share then.
	hasBatch := (areMany || l.RefusedBefore) && l.refuseBatches(changes)
	refusesAll = isLargeShare(l.unlikeLossesPerDay(changes), l.business())
	switch {
	case refusesAll:
		for i := range changes {
			changes[i].Refused = true
		}
	case areMany, hasBatch: // the rest of a mistake is no small share
		l.allowOnlyLosses(changes)
	}
	return refusesAll
}

// unlikeLossesPerDay counts the differences that no job corrects, or not in large numbers, because their rows show no
// lost event. With --remove-missing, the deliveries that another database lacks are such differences. An export covers
// about a week, in which known differences add up, so the busiest day counts, as for the business.
func (l *Limit) unlikeLossesPerDay(changes []Change) int64 {
	days := Days{End: l.ComparedAt}
	for _, at := range l.Uncorrectable {
		days.Add(at)
	}
	for i := range changes {
		if changes[i].StepAt.IsZero() && !changes[i].LacksStart {
			days.Add(changes[i].EventAt)
		}
	}
	return days.Busiest()
}

func (l *Limit) business() int64 { return l.Live + l.ClosedPerDay }

func (l *Limit) allowOnlyLosses(changes []Change) {
	rest := outsideBatches(changes)
	suspect := l.suspectMappings(rest)
	var steps, starts []*Change
	for _, c := range rest {
		c.Refused = true
		switch {
		case c.LacksStart:
			starts = append(starts, c)
		case !l.showsStep(c), suspect[c.mapping()]:
		case c.StepAt.After(l.PreviousAt): // it is not confirmed, so the next run decides
			c.Refused = false
		default:
			steps = append(steps, c)
		}
	}
	for _, burst := range [][]*Change{burstOf(steps), starts} {
		if 100*int64(len(burst)) <= burstPercent*l.business() {
			allow(burst)
		}
	}
	stopped := slices.DeleteFunc(steps, func(c *Change) bool { return !c.Refused || !l.hasStopped(c) })
	if !isLargeShare(int64(len(stopped)), l.business()) {
		allow(stopped)
	}
}

func allow(changes []*Change) {
	for _, c := range changes {
		c.Refused = false
	}
}

// showsStep reports whether the row's time can be that of a lost step. The previous export already had a confirmed
// step, so a later time is that of another update. If --as-of was too early, the step only waits for one more run.
func (l *Limit) showsStep(c *Change) bool {
	touchedSince := c.Confirmed && c.StepAt.After(l.PreviousAt)
	return !c.StepAt.IsZero() && !touchedSince
}

func (l *Limit) hasStopped(c *Change) bool {
	return !c.EventAt.IsZero() && l.ComparedAt.Sub(c.EventAt) >= stoppedAfter
}

type mapping struct{ from, to string }

func (c *Change) mapping() mapping { return mapping{c.From, c.To} }

// suspectMappings returns the pairs of statuses that the export may confuse. An unrelated update can make any one row
// look like a lost step, so all changes of a pair are judged together. There are two signs: a row shows no step, or
// the fault goes on although the events arrive.
func (l *Limit) suspectMappings(changes []*Change) map[mapping]bool {
	all, signs := map[mapping]int{}, map[mapping]int{}
	for _, c := range changes {
		all[c.mapping()]++
		goesOn := !l.PreviousAt.IsZero() && c.EventAt.After(l.PreviousAt) && !l.hasStopped(c)
		if goesOn || !l.showsStep(c) {
			signs[c.mapping()]++
		}
	}
	suspect := map[mapping]bool{}
	for m, n := range signs {
		suspect[m] = n >= minSigns && 100*n >= signsPercent*all[m]
	}
	return suspect
}

// burstOf returns the most steps that lie within burstLength, or nil unless those are the majority. It sorts steps.
func burstOf(steps []*Change) []*Change {
	sortByTime(steps)
	burst := densest(steps, burstLength)
	if 2*len(burst) <= len(steps) {
		return nil
	}
	return burst
}
