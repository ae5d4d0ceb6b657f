package reread

import (
	"slices"

	"deliverystat/counting"
	"deliverystat/model"
)

// This file decides whether a closed delivery needs a new summary. An ending is always read with the current settings,
// so it looks right even if its last summary was written under others.

// retractsEarlierEvent reports whether the replacement reads an event again that earlier settings have counted. The
// events of the replacement take the place of such an event, so this holds for only one run.
func (x *decision) retractsEarlierEvent(d *delivery) bool {
	return slices.ContainsFunc(d.old, func(e tracedEvent) bool { return e.entry.earlier && x.Retracts(e.OccurredAt) })
}

// applyNewSettings asks for a new summary if any earlier settings read the row or the ending differently. One may be nil.
func (c *collection) applyNewSettings(x *decision, d *delivery, row, ending *model.Row) {
	if row != nil {
		c.applyNewMarks(x, d, row)
		return
	}
	is := model.Closing{Status: ending.Latest.Status, ClosedAt: c.settings.ClosedAt(ending)}
	for _, then := range c.phases[d.partition] {
		_, former, err := c.stored(d, then.Settings)
		if err != nil || former == nil {
			continue
		}
		was := model.Closing{ClosedAt: then.Settings.ClosedAt(former)}
		was.Status, _ = c.settings.Lifecycle.Lookup(then.Settings.Lifecycle.Name(former.Latest.Status))
		switch {
		case !c.settings.SameClosing(was, is):
			x.former, x.Summarize = then.Settings, true
		case was != is || former.OpenedAt() != ending.OpenedAt() || !arrivesAlike(then.Settings, former, c.settings, ending):
			x.former, x.readAnew = then.Settings, true
			x.Summarize = x.Summarize || !counting.IsReduced(ending)
		}
	}
}

// applyNewMarks asks for a new summary of a closed row if any earlier settings give it another arrival. The table stores no
// arrival, so the row itself looks right.
func (c *collection) applyNewMarks(x *decision, d *delivery, row *model.Row) {
	if row.Summarized == (model.Closing{}) || row.Withheld {
		return
	}
	for _, then := range c.phases[d.partition] {
		if then.Settings.JudgesLike(c.settings) {
			continue
		}
		if former, _, err := c.stored(d, then.Settings); err == nil && former != nil && !arrivesAlike(then.Settings, former, c.settings, row) {
			x.former, x.Summarize = then.Settings, true
		}
	}
}

// arrivesAlike reports whether two readings of a delivery have the same time of arrival.
func arrivesAlike(then *counting.Settings, former *model.Row, now *counting.Settings, row *model.Row) bool {
	return then.Arrival(former).At == now.Arrival(row).At
}
