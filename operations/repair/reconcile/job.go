package reconcile

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

// limitJob leaves the differences that exceed the [comparison.Limit] of a scheduled repair. It also leaves those that
// the previous run has not found, because a single run finds events that are merely late. previous may be nil.
func (c *comparer) limitJob(r *Report, previous *comparison.Record) {
	differences, changes := c.judge(r, previous)
	c.leaveNewRevivals(r, previous)
	r.describeBatches(differences, changes)
	for i, d := range differences {
		switch {
		case changes[i].Refused:
			d.left = leftLargeShare
		case !changes[i].Confirmed:
			d.left = leftUnconfirmed
		}
	}
	r.dated = datedRows(differences, changes)
}

// leaveNewRevivals leaves the revivals that the previous run has not found. No limit applies to a revival: it shows no
// lost step, and only withdraws the guess that a silent delivery has ended.
func (c *comparer) leaveNewRevivals(r *Report, previous *comparison.Record) {
	run := r.verdict()
	for d := range r.correctable() {
		if !d.revives {
			continue
		}
		abandonedAt := c.state(new(c.lookup(d.ID).tableRow)).ClosedAt
		if !previous.Confirms(run, d.key(), time.Unix(0, abandonedAt)) {
			d.left = leftUnconfirmed
		}
	}
}

// datedRows returns [comparison.Run.Dated].
func datedRows(differences []*Difference, changes []comparison.Change) []uint32 {
	var dated []int
	for i, d := range differences {
		if d.left != "" && !changes[i].MayBeTouched {
			dated = append(dated, i)
		}
	}
	slices.SortFunc(dated, func(a, b int) int { return changes[b].RowAt().Compare(changes[a].RowAt()) })
	keys := make([]uint32, len(dated))
	for n, i := range dated {
		keys[n] = rowKey(differences[i], &changes[i])
	}
	return keys
}

// judge applies the limit to the correctable differences except revivals, and returns the result for each.
func (c *comparer) judge(r *Report, previous *comparison.Record) ([]*Difference, []comparison.Change) {
	run := r.verdict()
	limit := comparison.Limit{
		ComparedAt: run.ComparedAt, Live: run.Live, ClosedPerDay: c.closedPerDay(), Pace: c.pace(), Precision: c.precision,
	}
	if previous != nil && !previous.ComparedAt.IsZero() {
		limit.PreviousAt = previous.ComparedAt.Add(time.Duration(c.tolerance()))
		limit.RefusedBefore = previous.Suspect
	}
	c.addUncorrectable(&limit, r)
	differences := slices.DeleteFunc(slices.Collect(r.correctable()), func(d *Difference) bool { return d.revives })
	changes := make([]comparison.Change, len(differences))
	for i, d := range differences {
		change := c.changeOf(d)
		since := change.StepAt
		if change.LacksStart {
			since = change.EventAt
		}
		change.Confirmed = previous.Confirms(run, d.key(), since)
		change.AgreedAt, change.IsDated = previous.AgreedAt(d.ID), previous.Dates(rowKey(d, &change))
		changes[i] = change
	}
	r.ofOtherDatabase = limit.Apply(changes)
	return differences, changes
}

// rowKey identifies a difference until its row is updated again.
func rowKey(d *Difference, change *comparison.Change) uint32 {
	return d.key() + uint32(change.RowAt().Unix())
}

// addUncorrectable tells a limit of the differences that stay wrong. Those of closed deliveries add up for as long as
// the export has their rows, and so are counted by day.
func (c *comparer) addUncorrectable(limit *comparison.Limit, r *Report) {
	relabeledClosings := comparison.Days{End: limit.ComparedAt}
	for i := range r.Differences {
		d := &r.Differences[i]
		if d.left == "" || d.intended || d.revives {
			continue
		}
		at := time.Unix(0, max(d.tableTime, d.exportTime))
		limit.Uncorrectable = append(limit.Uncorrectable, at)
		switch {
		case d.kind != otherStatus, !c.near(d.exportTime, d.tableTime):
		case d.live:
			limit.Relabeled++
		default:
			relabeledClosings.Add(at)
		}
	}
	limit.Relabeled += relabeledClosings.Busiest()
}

// closedPerDay returns the most closings of one day on which both sides agree.
func (c *comparer) closedPerDay() int64 {
	days := comparison.Days{End: time.Unix(0, c.asOf)}
	for i := range c.tableRow {
		stored := &c.tableRow[i]
		if stored.present && stored.status == c.exported[i].Status && c.settings.Lifecycle.Terminal(stored.status) {
			days.Add(time.Unix(0, stored.closedAt))
		}
	}
	return days.Busiest()
}

// pace returns the pace of the events in the table. Corrections are left out, so that one batch excuses no other.
func (c *comparer) pace() (p comparison.Pace) {
	l := c.settings.Lifecycle
	for d := range c.all() {
		if !d.present || !d.isReported() {
			continue
		}
		p.AddStep(l.Name(d.status), l.Terminal(d.status), time.Unix(0, d.since))
		if d.opened != 0 {
			p.AddOpening(time.Unix(0, d.opened))
		}
	}
	return p
}

func (c *comparer) changeOf(difference *Difference) comparison.Change {
	d := c.lookup(difference.ID)
	change := comparison.Change{From: difference.tableStatus, To: difference.exportStatus}
	change.Closes = d.export == nil || c.settings.Lifecycle.Terminal(d.export.Status)
	if d.present {
		change.EventAt = time.Unix(0, d.occurredAt)
	}
	row := cmp.Or(d.export, d.marked)
	if row != nil && row.ClosedAt != 0 {
		change.WrittenAt = time.Unix(0, row.OccurredAt)
	}
	switch {
	case row == nil:
	case difference.kind == otherDimensions, difference.kind == otherSchedule:
		change.LacksStart = d.opened == 0 && c.onlyAddsValues(&d)
		if change.LacksStart && row.OccurredAt > d.occurredAt+c.tolerance() { // a statement may have added the values
			change.StepAt = time.Unix(0, row.OccurredAt)
		}
	case difference.kind > otherStatus:
	case !d.present, exportedClosing(row) > d.occurredAt+c.tolerance():
		change.StepAt = time.Unix(0, exportedClosing(row))
	case exportedClosing(row) > d.occurredAt:
		change.UpdatedAt = time.Unix(0, exportedClosing(row))
	}
	return change
}

// onlyAddsValues reports whether the table has no value for any of the dimensions and times that differ.
func (c *comparer) onlyAddsValues(d *delivery) bool {
	hasDimension := func(a model.Dimension) bool { return d.dimensions[a] != "" }
	hasTime := func(i int) bool { return d.schedule[i] != 0 }
	return !slices.ContainsFunc(c.otherDimensions(d), hasDimension) && !slices.ContainsFunc(c.otherSchedule(d), hasTime)
}
