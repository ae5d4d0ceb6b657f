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

// decideOnReduced completes the decision on a delivery that has only a reduced ending.
func (c *collection) decideOnReduced(x *decision, d *delivery, s *scope) {
	closingOf := func(row *model.Row) model.Closing {
		return model.Closing{Status: row.Latest.Status, ClosedAt: c.settings.ClosedAt(row)}
	}
	staysClosed := x.after != nil && c.settings.Lifecycle.Terminal(x.after.Latest.Status)
	if x.Summarize || !staysClosed || !c.settings.SameClosing(closingOf(x.before), closingOf(x.after)) {
		x.staleSummary = false // the summary is replaced in any case
		return
	}
	// An ending does not know all events. So one that it lacks may have been deleted, unless all were written after the cut.
	retainsAll := s.whole && counting.AddDuration(c.cutAt[d.partition], c.settings.MaxFuture) < x.after.OpenedAt()
	switch isMisread := len(x.Retract) > 0; {
	case !x.after.Partial() && (retainsAll || isMisread):
		x.completes, x.staleSummary = !isMisread, false
	case isMisread:
		x.staleSummary = x.staleSummary || x.changed
	default:
		x.after, x.changed = x.before, false
		x.staleSummary = x.staleSummary || c.mayHaveLateCopy(d) || c.readsOtherValues(x, d, s)
	}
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
