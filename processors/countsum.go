package processors

import (
	"cmp"
	"slices"

	"deliverystat/model"
)

// The counts of a scope are a list that is sorted by status name and has no statuses without
// deliveries. Such a list is never changed: adding returns a new one.

// normalCounts returns counts in this form.
func normalCounts(counts []model.StatusCount) []model.StatusCount {
	ordered := slices.IsSortedFunc(counts, func(a, b model.StatusCount) int { return cmp.Compare(a.Status, b.Status) })
	if ordered && !slices.ContainsFunc(counts, isZero) {
		return counts
	}
	counts = slices.DeleteFunc(slices.Clone(counts), isZero)
	slices.SortFunc(counts, func(a, b model.StatusCount) int { return cmp.Compare(a.Status, b.Status) })
	return counts
}

func isZero(c model.StatusCount) bool { return c.Live == 0 && c.Closed == 0 }

// addCounts returns a + sign × b.
func addCounts(a, b []model.StatusCount, sign int64) []model.StatusCount {
	sum := make([]model.StatusCount, 0, max(len(a), len(b)))
	for len(a) > 0 || len(b) > 0 {
		var c model.StatusCount
		switch {
		case len(b) == 0 || len(a) > 0 && a[0].Status < b[0].Status:
			c, a = a[0], a[1:]
		case len(a) == 0 || b[0].Status < a[0].Status:
			c, b = model.StatusCount{Status: b[0].Status, Live: sign * b[0].Live, Closed: sign * b[0].Closed}, b[1:]
		default:
			c = model.StatusCount{
				Status: a[0].Status,
				Live:   a[0].Live + sign*b[0].Live,
				Closed: a[0].Closed + sign*b[0].Closed,
			}
			a, b = a[1:], b[1:]
		}
		if !isZero(c) {
			sum = append(sum, c)
		}
	}
	return sum
}

// negative reports whether a count is below 0, which is a bug.
func negative(counts []model.StatusCount) bool {
	return slices.ContainsFunc(counts, func(c model.StatusCount) bool { return c.Live < 0 || c.Closed < 0 })
}
