package counting

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// A history keeps more values of a dimension or of the order ID than its row shows, because a late event can move the
// start of the current delivery, and because the summary of an earlier delivery may have to be written again.
//
// The examples in this file have an allowed lateness of one hour.

// keepCandidates sorts the values of each dimension, the one that takes precedence first. It drops a value if a later one
// takes precedence, unless a delivery may end between the two. events are sorted, and starts are the order times at which
// the deliveries after the first one start.
//
// Example: a final DELIVERED at 10:00 has the region north, and a scan at 13:00 has the region south. The row
// shows north. After a late CREATED at 12:00, the scan belongs to a new delivery, and the row shows south.
//
// Example: FAILED at 10:00 has the region north, and ASSIGNED at 13:00 has the region south. The row shows south.
// After a late CREATED at 12:00, the failed delivery is one of its own, and has the region north.
func (h *history) keepCandidates(events []model.OrderKey, starts []int64) {
	overruled := h.overruledEvents(events)
	slices.SortFunc(h.dimensions, func(a, b carried) int {
		return cmp.Or(cmp.Compare(a.dimension, b.dimension), h.compareCarriers(b.by, a.by, overruled))
	})
	kept := h.dimensions[:0]
	for _, a := range h.dimensions {
		at := h.orderTime(&a.by)
		replaces := func(other carried) bool {
			if other.dimension != a.dimension {
				return false
			}
			later := h.orderTime(&other.by)
			// A late closing can move both events into a new delivery, in which neither is overruled.
			outranks := len(overruled) == 0 || h.compareRanked(other.by, a.by) >= 0
			return later >= at && outranks && !h.mayEndBetween(at, later, starts)
		}
		if !slices.ContainsFunc(kept, replaces) {
			kept = append(kept, a)
		}
	}
	h.dimensions = kept
}

// compareCarriers orders two events that carry values of one dimension. The value of the greater event counts. An
// overruled event only supplies a value that the delivery lacks, so the earliest of such events is the greatest of them.
func (h *history) compareCarriers(a, b model.OrderKey, overruled []overruledEvent) int {
	isOverruled := func(e *model.OrderKey) bool {
		return slices.ContainsFunc(overruled, func(o overruledEvent) bool { return h.sameFact(&o.OrderKey, e) })
	}
	switch first, second := isOverruled(&a), isOverruled(&b); {
	case first && second:
		return cmp.Or(compareEventTimes(b, a), h.compareRanked(a, b))
	case first:
		return -1
	case second:
		return +1
	}
	return h.compareRanked(a, b)
}

// mayEndBetween reports whether events at two order times belong to different deliveries, or will if a late event starts
// a delivery after one of the known closings. That may be a closing that yields for now.
func (h *history) mayEndBetween(from, to int64, starts []int64) bool {
	endsBetween := func(closedAt int64) bool {
		last := AddDuration(closedAt, h.settings.Lateness)
		return from <= last && last < to
	}
	isStart := func(start int64) bool { return from < start && start <= to }
	isClosing := func(e model.OrderKey) bool {
		return h.settings.Lifecycle.Terminal(e.Status) && endsBetween(e.OccurredAt)
	}
	isCorrection := func(c model.CorrectedEvent) bool { return c.Terminal && endsBetween(c.OccurredAt) }
	return slices.ContainsFunc(starts, isStart) || slices.ContainsFunc(h.events, isClosing) || slices.ContainsFunc(h.corrections, isCorrection)
}
