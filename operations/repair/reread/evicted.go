package reread

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// This file decides whether a closed delivery needs a new summary. An ending, an arrival and the earlier
// deliveries of an ID are always derived with the current settings, so they look right even if their last summary was written under others.

// retractsEarlierEvent reports whether the replacement reads an event again that earlier settings have counted. The
// summaries are then renewed once. A run can leave such an event, so the next one would find it again.
func (x *decision) retractsEarlierEvent(d *delivery) bool {
	return !d.summarized && slices.ContainsFunc(d.old, func(e tracedEvent) bool { return e.entry.earlier && x.Retracts(e.OccurredAt) })
}

// applyNewSettings asks for new summaries if any earlier settings give the ID other closed deliveries. known is all that the
// table has of the ID, and row may be nil.
func (c *collection) applyNewSettings(x *decision, d *delivery, row, known *model.Row) {
	now, deliveries := c.settings, c.settings.Deliveries(known)
	checkpoint := *c.rows[d.partition]
	if row != nil { // earlier settings must not evict it, or the result would depend on when the run begins
		checkpoint.StreamTime = model.None
	}
	for _, then := range c.phases[d.partition] {
		formerRow, formerEnding, err := table.Delivery(then.Settings, &checkpoint, d.stored())
		if err != nil || formerRow == nil && formerEnding == nil {
			continue
		}
		formerKnown := then.Settings.Recall(formerRow, formerEnding)
		former := then.Settings.Deliveries(formerKnown)
		closingOf := func(was *model.Row) model.Closing {
			status, _ := now.Lifecycle.Lookup(then.Settings.Lifecycle.Name(was.Latest.Status))
			return model.Closing{Status: status, ClosedAt: then.Settings.ClosedAt(was)}
		}
		for _, was := range former {
			if hidesSummary(was, formerKnown) {
				x.hidden = append(x.hidden, closingOf(was))
			}
		}
		if len(former) != len(deliveries) {
			x.former, x.readAnew, x.Summarize = then.Settings, true, true
			continue
		}
		for i, is := range deliveries {
			if isRow := is == known && row != nil; isRow && (row.Summarized == model.Closing{} || row.Withheld) {
				continue // it has no summary of its own
			}
			was, closing := former[i], model.Closing{Status: is.Latest.Status, ClosedAt: now.ClosedAt(is)}
			formerClosing := closingOf(was)
			hasSameTimes := formerClosing == closing && was.OpenedAt() == is.OpenedAt() && then.Settings.Arrival(was).At == now.Arrival(is).At
			if !hasSameTimes || !counting.SameValues(was, is) || !counting.SameAttributes(was, is) {
				x.former, x.readAnew = then.Settings, true
				x.Summarize = x.Summarize || !hidesSummary(is, known) || !now.SameClosing(formerClosing, closing)
			}
		}
	}
}
