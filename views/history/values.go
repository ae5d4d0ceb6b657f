package history

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/klauspost/compress/zstd"

	"deliverystat/codecs/stored"
	"deliverystat/internal/topk"
	"deliverystat/model"
)

// How many values of each dimension a record has: those with the most deliveries.
const (
	minuteValues = 30
	hourValues   = 500 // in one record of each hour, if they fit the budgets
)

// The budgets of an hourly record, in bytes.
const (
	compressedBudget = 110_000 // so the 842 hours that a replica can hold take less than 100 MB more memory
	recordBudget     = 900_000 // below Kafka's default limit of 1 MiB
)

// addLargest adds to a record the n values of each dimension that have the most deliveries, the largest first.
func addLargest(past *model.PastCounts, counts *model.Counts, dimensions []model.Dimension, n int) {
	var complete []string
	for _, d := range dimensions {
		if !counts.CountsBy(d.String()) {
			continue
		}
		values, largest := 0, topk.Selection[model.ScopeCounts]{K: n, Compare: func(a, b model.ScopeCounts) int {
			return cmp.Or(cmp.Compare(sum(b), sum(a)), cmp.Compare(a.Scope, b.Scope))
		}}
		for group := range counts.GroupsOf(d.String()) {
			largest.Add(group)
			values++
		}
		if values <= n {
			complete = append(complete, d.String())
		}
		past.Scopes = append(past.Scopes, largest.Sorted()...)
	}
	past.Complete = strings.Join(complete, ",")
}

func sum(s model.ScopeCounts) (n int64) {
	for _, c := range s.Counts {
		n += c.Live + c.Closed
	}
	return n
}

// isHourly reports whether a record has more values than each minute gets.
func isHourly(past *model.PastCounts) bool {
	values := map[string]int{}
	for _, scope := range past.Scopes {
		if values[scope.Dimension()]++; values[scope.Dimension()] > minuteValues {
			return true
		}
	}
	return false
}

// withLargest returns a copy of a record with only the first n values of each dimension.
func withLargest(past *model.PastCounts, n int) *model.PastCounts {
	out, values := *past, map[string]int{}
	out.Scopes, out.Stays, out.Promises = nil, nil, nil
	for i, scope := range past.Scopes {
		if values[scope.Dimension()]++; values[scope.Dimension()] > n {
			continue
		}
		out.Scopes = append(out.Scopes, scope)
		if len(past.Stays) == len(past.Scopes) {
			out.Stays = append(out.Stays, past.Stays[i])
		}
		if len(past.Promises) == len(past.Scopes) {
			out.Promises = append(out.Promises, past.Promises[i])
		}
	}
	complete := slices.DeleteFunc(strings.Split(past.Complete, ","), func(dimension string) bool { return values[dimension] > n })
	out.Complete = strings.Join(complete, ",")
	return &out
}

// withinBudget returns a record with as many of its values as fit the budgets, but at least with those of each minute.
// All dimensions get the same limit, so thousands of stores do not displace a few cities.
func withinBudget(past *model.PastCounts) *model.PastCounts {
	if !isHourly(past) || fitsBudget(past) {
		return past
	}
	more := sort.Search(hourValues-minuteValues, func(i int) bool { return !fitsBudget(withLargest(past, minuteValues+i+1)) })
	return withLargest(past, minuteValues+more)
}

func fitsBudget(past *model.PastCounts) bool {
	value := stored.AppendPastCounts(nil, past)
	return len(value) <= recordBudget && len(zstd.EncodeTo(nil, value)) <= compressedBudget
}
