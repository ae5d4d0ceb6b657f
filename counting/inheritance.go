package counting

import (
	"math"
	"slices"

	"deliverystat/model"
)

// A return that comes after the allowed lateness is a delivery of its own, so that the summary of the delivered parcel
// stands. But its events rarely repeat the region or the order ID. So a delivery that has a return, and lacks the first
// status of the lifecycle, takes such values from the previous delivery of its ID. It inherits no promise and no attribute.
//
// Example, with an allowed lateness of one hour: CREATED has the region north, and DELIVERED follows at 10:00. RETURNING at
// 12:00 starts a new delivery in the region north.

// inherits reports whether the delivery with these events inherits values.
func (h *history) inherits(delivery []model.OrderKey) bool {
	l := h.settings.Lifecycle
	isReturn := func(e model.OrderKey) bool { return l.Return(e.Status) }
	isFirst := func(e model.OrderKey) bool { return e.Status == l.First() }
	return h.settings.Has(InheritingReturns) && slices.ContainsFunc(delivery, isReturn) && !slices.ContainsFunc(delivery, isFirst)
}

// Inherits reports whether the current delivery of row takes the values that it lacks from a previous one.
func (s *Settings) Inherits(row *model.Row) bool {
	statuses := make([]model.OrderKey, len(row.Timeline))
	for i, t := range row.Timeline {
		statuses[i].Status = t.Status
	}
	return (&history{settings: s}).inherits(statuses)
}

// between returns the sorted events from one order time up to before another.
func (h *history) between(events []model.OrderKey, from, to int64) []model.OrderKey {
	return slices.DeleteFunc(slices.Clone(events), func(e model.OrderKey) bool { return h.orderTime(&e) < from || h.orderTime(&e) >= to })
}

// valuesUntil returns the carriers of the values of the delivery that ends before an order time, with the inherited ones.
// events are the result of [history.counted], and starts that of [history.laterStarts]. [history.keepCandidates] must have
// sorted the values.
func (h *history) valuesUntil(end int64, events []model.OrderKey, starts []int64) (values [model.NumDimensions]carried) {
	for {
		start := int64(math.MinInt64)
		if i := slices.IndexFunc(starts, func(start int64) bool { return start < end }); i >= 0 {
			start = starts[i]
		}
		for _, a := range h.dimensions {
			if at := h.orderTime(&a.by); values[a.dimension].value == "" && start <= at && at < end {
				values[a.dimension] = a
			}
		}
		if start == math.MinInt64 || !h.inherits(h.between(events, start, end)) {
			return values
		}
		end = start
	}
}

// handDown gives the first event of the delivery at starts[n] the values that the delivery inherits, so that the earlier
// deliveries can be forgotten.
func (h *history) handDown(events []model.OrderKey, starts []int64, n int) {
	end := int64(math.MaxInt64)
	if n > 0 {
		end = starts[n-1]
	}
	delivery := h.between(events, starts[n], end)
	if !h.inherits(delivery) {
		return
	}
	h.keepCandidates(events, starts)
	for _, a := range h.valuesUntil(end, events, starts) {
		if a.value != "" && h.orderTime(&a.by) < starts[n] {
			h.dimensions = append(h.dimensions, carried{a.dimension, a.value, delivery[0]})
		}
	}
}
