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

// applyNewSettings asks for a new summary if any earlier settings read the ending differently.
func (c *collection) applyNewSettings(x *decision, d *delivery, ending *model.Row, at counting.StreamTime) {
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
			x.former = then.Settings
			x.staleSummary = !x.summarizeIfComplete(d, c.settings, ending, at)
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

// summarizeIfComplete asks for a new summary of an evicted delivery whose outcome stays. The summary is made of the
// events, so it would lose facts if some events or repairs had expired. summarizeIfComplete then returns false.
func (x *decision) summarizeIfComplete(d *delivery, s *counting.Settings, ending *model.Row, at counting.StreamTime) bool {
	if !slices.ContainsFunc(d.old, occursAt(ending.OpenedAt())) {
		return false // the input no longer says which values the summary has, or which were repaired
	}
	complete := x.hasAllEvents(s, ending, at)
	x.Summarize = x.Summarize || complete
	return complete
}

// hasAllEvents reports whether the replacement has every event that an ending knows.
func (x *decision) hasAllEvents(s *counting.Settings, ending *model.Row, at counting.StreamTime) bool {
	trial := x.Replacement
	trial.Summarize = true
	after, _ := s.Replace(nil, ending, &trial, at)
	return after == nil || !after.Partial()
}

// keepsSummary reports whether the processor will leave the summary of an ending that the replacement changes.
func (x *decision) keepsSummary(s *counting.Settings, ending *model.Row, at counting.StreamTime) bool {
	next := new(*x.after)
	change := &counting.Change{Ending: ending, Next: next, Closing: s.RowState(next, at).Closing(), Replacement: &x.Replacement}
	new(counting.Summarizer).Summarize(s, change, at)
	return next.Withheld
}
