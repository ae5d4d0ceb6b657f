package reread

import (
	"math"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// This file corrects the summaries of the earlier deliveries of a reused ID. The table shows only the latest delivery, so
// the run compares the readings of the earlier events, and their order in the input.

// restoreEarlierSummaries asks for new summaries of a reused ID if an earlier one is misread, or if a late event has left
// it outdated or without its values. row or ending may be nil.
func (c *collection) restoreEarlierSummaries(x *decision, d *delivery, arrivals []counting.InputEvent, row, ending *model.Row) {
	if x.Summarize || !c.settings.MayReuseID(arrivals) {
		return
	}
	if !c.settings.EarlierSummaryMayLack(arrivals) && !x.rereadsEarlierDelivery(c.settings, d) {
		return
	}
	// Only the latest repaired attributes are known, so a summary from the events could undo an earlier repair.
	x.Summarize = d.repairs == "" && c.settings.HasAllDeliveries(&x.Replacement, c.settings.Recall(row, ending))
	x.staleEarlier = !x.Summarize
}

// rereadsEarlierDelivery reports whether the replacement reads an event before the latest delivery differently.
//
// Example: CREATED on Monday was read with the courier 17, and now has Kim. The ID is used again on Thursday.
func (x *decision) rereadsEarlierDelivery(s *counting.Settings, d *delivery) bool {
	first := x.firstDifference(d)
	if first == math.MaxInt64 {
		return false
	}
	added, _ := s.Replace(nil, nil, &x.Replacement, counting.NewStreamTime())
	return added != nil && first < added.OpenedAt() && s.Reused(added)
}

// firstDifference returns the earliest time of an event that the replacement adds, drops or gives other attributes, or
// math.MaxInt64. It leaves out corrections and deletes, because no profile reads the former, and each run places the latter anew.
func (x *decision) firstDifference(d *delivery) int64 {
	type reading struct {
		hash   uint64
		values attr.Values
	}
	first, old, added := int64(math.MaxInt64), map[reading]bool{}, map[uint64]bool{}
	for i := range d.old {
		old[reading{d.old[i].Hash, d.old[i].Attributes}] = true
	}
	for i := range x.Add {
		e := &x.Add[i]
		added[e.Hash] = true
		if e.Correction == nil && !old[reading{e.Hash, e.Attributes}] {
			first = min(first, e.OccurredAt)
		}
	}
	for i := range d.old {
		if e := &d.old[i]; e.Correction == nil && !added[e.Hash] {
			first = min(first, e.OccurredAt)
		}
	}
	return first
}
