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
	overruled, ends := h.overruledEvents(events), h.possibleEnds(starts)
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
			if later := h.orderTime(&other.by); later < at || ends.lieBetween(at, later) {
				return false
			}
			// A late closing can move both events into a new delivery, in which neither is overruled.
			return len(overruled) == 0 || h.compareRanked(other.by, a.by) >= 0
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
		return h.correctionOf(e) == nil && slices.ContainsFunc(overruled, func(o overruledEvent) bool { return o.is(e.OccurredAt, e.Status, e.Sequence) })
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

// deliveryEnds are the last order times of deliveries, in ascending order.
type deliveryEnds []int64

// possibleEnds returns where the deliveries end, and where they will if a late event starts a delivery after one of the
// known closings. That may be a closing that yields for now.
func (h *history) possibleEnds(starts []int64) (ends deliveryEnds) {
	for _, start := range starts {
		ends = append(ends, start-1)
	}
	for i := range h.events {
		if e := &h.events[i]; h.settings.Lifecycle.Terminal(e.Status) {
			ends = append(ends, AddDuration(e.OccurredAt, h.settings.Lateness))
		}
	}
	for i := range h.corrections {
		if c := &h.corrections[i]; c.Terminal {
			ends = append(ends, AddDuration(c.OccurredAt, h.settings.Lateness))
		}
	}
	slices.Sort(ends)
	return ends
}

// lieBetween reports whether events at two order times may belong to different deliveries.
func (ends deliveryEnds) lieBetween(from, to int64) bool {
	i, _ := slices.BinarySearch(ends, from)
	return i < len(ends) && ends[i] < to
}
