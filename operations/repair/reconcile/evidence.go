package reconcile

import (
	"slices"

	"deliverystat/model"
)

// This file decides what an export proves about dimensions, and about the deliveries that the export lacks.

// few is how many deliveries can be absent or changed without any suspicion about the export.
const few = 10

// otherDimensions returns the wrong dimensions of a delivery that is still in the counts.
func (c *comparer) otherDimensions(d *delivery) []model.Dimension {
	closedBeforeWindow := c.settings.Lifecycle.Terminal(d.status) && !c.counts(d.closedAt)
	if d.ended || closedBeforeWindow {
		return nil
	}
	return c.wrongDimensions(d)
}

// wrongDimensions returns the dimensions that the export proves wrong. A dimension that no event carries would differ
// in every new delivery. So such a dimension is returned only if deliveries are counted by it.
func (c *comparer) wrongDimensions(d *delivery) (wrong []model.Dimension) {
	if d.dimensions == nil {
		return nil
	}
	for i, value := range d.export.Event().Dimensions {
		if a := model.Dimension(i); contradicts(value, d.dimensions[a]) && (c.carried[a] || slices.Contains(c.settings.Dimensions, a)) {
			wrong = append(wrong, a)
		}
	}
	return wrong
}

// filtersOutcomes reports whether the export's query seems to leave out a terminal status altogether. The evidence is
// that many deliveries in the table have that status, and no exported row has.
//
// Example: the table has 11 recently CANCELLED deliveries, and the export of the same period has only DELIVERED rows.
func (c *comparer) filtersOutcomes() bool {
	absent := make([]int, c.settings.Lifecycle.Len())
	for _, o := range c.others {
		hasReportedOutcome := c.settings.Lifecycle.Terminal(o.status) && !o.removed && o.origin < byMissing
		exportLacksOutcome := !c.outcomes[o.status] && !slices.Contains(c.deleted, o.status)
		inComparedPeriod := o.closedAt >= c.oldestClosed && c.counts(o.closedAt)
		if hasReportedOutcome && exportLacksOutcome && inComparedPeriod {
			absent[o.status]++
		}
	}
	return slices.Max(absent) > few
}

// whyAbsent returns why the export may lack a delivery that is closed in the table, or "" if the export should have
// the delivery. omitted means that the database may have such a row, and the query has left it out.
func (c *comparer) whyAbsent(d *delivery) (why string, omitted bool) {
	byDelete, closedWithoutEvidence := slices.Contains(c.deleted, d.status), d.origin >= byMissing
	omitted = !d.deleted && !byDelete && !closedWithoutEvidence
	switch {
	case !c.settings.Lifecycle.Terminal(d.status):
		return "as " + model.AbandonedName + " (it lacks them)", false
	case c.oldestClosed == model.None:
		return "(it has no closed rows)", omitted
	case d.closedAt < c.oldestClosed+c.tolerance():
		return c.beforeOldest, omitted
	case byDelete:
		return "as " + c.settings.Lifecycle.Name(d.status) + " (the profile's outcome for deleted rows)", false
	case closedWithoutEvidence && !c.removeMissing:
		return "by hand or by --close-missing (it lacks them)", false
	case c.filtered && !c.outcomes[d.status]:
		return "as " + c.settings.Lifecycle.Name(d.status) + " (it has no such rows)", omitted
	case d.deleted:
		return "whose rows were deleted", false
	}
	return "", false
}
