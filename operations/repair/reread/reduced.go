package reread

import (
	"math"
	"slices"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
)

// A reduced ending, as release 0.12.0 has left it, does not show what its summary says. That summary may lack a late event,
// or have a misread attribute. So a run writes the ending and the summary anew if it has all events of the delivery, and
// otherwise leaves the summary.

// noteRetained must be called for each record of the input, in their order.
func (c *collection) noteRetained(r *kafka.Record) {
	switch cutAt := &c.cutAt[r.Partition]; {
	case r.Offset == 0:
		*cutAt = model.None
	case *cutAt == math.MaxInt64:
		*cutAt = r.Timestamp.UnixNano()
	}
}

// decideOnReduced completes the decision on an ID with a partial delivery. row or ending may be nil.
func (c *collection) decideOnReduced(x *decision, d *delivery, s *scope, row, ending *model.Row) {
	known := c.settings.Recall(row, ending)
	closingOf := func(row *model.Row) model.Closing {
		return model.Closing{Status: row.Latest.Status, ClosedAt: c.settings.ClosedAt(row)}
	}
	keepsSummary := counting.IsReduced(known) && c.settings.SameClosing(closingOf(known), closingOf(x.after))
	if isEarlier := !known.Partial(); x.Summarize || !keepsSummary && !isEarlier {
		x.staleSummary = false // the summary is replaced in any case, or has lost nothing
		return
	}
	isComplete, isMisread := x.after.PartialUntil == 0, len(x.Retract) > 0
	switch {
	case isComplete && (isMisread || c.retainsAll(x, d, s)):
		x.completes, x.staleSummary = x.changed && !isMisread, false
		return
	case isMisread:
		x.staleSummary = x.staleSummary || x.changed && keepsSummary
		return
	case keepsSummary:
		x.after, x.changed = x.before, false
	case isComplete: // the earlier delivery stays partial if the replacement lacks one of its known events
		for i := len(x.Add) - 1; i >= 0; i-- {
			if x.Add[i].OccurredAt == known.PartialUntil {
				x.Add, x.Origins = slices.Delete(x.Add, i, i+1), slices.Delete(x.Origins, i, i+1)
			}
		}
		x.after, x.changed = c.settings.Replace(row, ending, &x.Replacement, counting.StreamTimeOf(c.rows[d.partition]))
	}
	x.staleSummary = x.staleSummary || c.mayHaveLateCopy(d) || keepsSummary && c.readsOtherValues(x, d, s)
}

// retainsAll reports whether a replacement that has all known events also has those that a reduced ending lacks. Kafka may
// have deleted one of those, unless the first delivery has begun after the cut of the input.
func (c *collection) retainsAll(x *decision, d *delivery, s *scope) bool {
	if !s.whole || len(x.Add) == 0 {
		return false
	}
	first, cutAt := &x.Add[0], c.cutAt[d.partition]
	hasOpening := first.Status == c.settings.Lifecycle.First() || first.OccurredAt >= x.before.OpenedAt()
	return cutAt == model.None || hasOpening && counting.AddDuration(cutAt, c.settings.MaxFuture) < first.OccurredAt
}

// readsOtherValues reports whether the current profile finds other attributes in the events than the processors have.
func (c *collection) readsOtherValues(x *decision, d *delivery, s *scope) bool {
	old, fresh := d.readingsOf(s, x.Add)
	return len(d.old) > 0 && len(changedNames(c.settings.AttributesOf(nil, old), c.settings.AttributesOf(nil, fresh))) > 0
}

// mayHaveLateCopy reports whether d has an event within the offsets of the warning summaries_incomplete.
func (c *collection) mayHaveLateCopy(d *delivery) bool {
	incidents := c.rows[d.partition].Incidents
	i := slices.IndexFunc(incidents, func(in model.Incident) bool { return in.Cause == model.CauseLateCopy })
	return i >= 0 && slices.ContainsFunc(d.fresh, func(e tracedEvent) bool {
		return e.origin.partition == d.partition && incidents[i].From <= e.origin.offset && e.origin.offset < incidents[i].To
	})
}
