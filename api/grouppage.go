package api

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"deliverystat/internal/topk"
	"deliverystat/model"
)

// The orders of groups. All but the first two put the greatest first.
const (
	orderValue      = "value"
	orderNatural    = "natural"
	orderLive       = "live"
	orderStuck      = "stuck"
	orderStuckShare = "stuck_share"
	orderOverdue    = "overdue"
	orderMedian     = "median"
	orderP90        = "p90"
	orderMark       = "mark"
)

// pagingParams returns the parameters of /v1/counts that select a page of groups.
func pagingParams() []string {
	return []string{paramSearch, paramOrder, paramOrderStatus, paramLimit, paramCursor}
}

// rankedGroup is a group with its sort key, in the form that cursors store: ascending by Time, then
// Partition, then ID, which is the value.
type rankedGroup struct {
	model.LiveKey
	index int // for the function of groupReader
}

// groupsByValue returns all n groups in the bytewise order of their values.
func groupsByValue(n int, read func(i int) *group) []rankedGroup {
	all := make([]rankedGroup, n)
	for i := range all {
		all[i] = rankedGroup{model.LiveKey{ID: read(i).value}, i}
	}
	slices.SortFunc(all, func(x, y rankedGroup) int { return strings.Compare(x.ID, y.ID) })
	return all
}

// pageOfGroups returns the requested groups in order, how many match the search, and the cursor
// of the next page.
func (a *API) pageOfGroups(q *query, n int, read func(i int) *group) (page []rankedGroup, total int, next *string) {
	byValue := strings.Compare
	if q.groupOrder != orderValue {
		byValue = compareNaturally
	}
	compare := func(x, y model.LiveKey) int {
		if c := cmp.Or(cmp.Compare(x.Time, y.Time), cmp.Compare(x.Partition, y.Partition)); c != 0 {
			return c
		}
		return byValue(x.ID, y.ID)
	}
	search := strings.ToLower(q.search)
	// One more than the page shows whether there is a next one.
	first := topk.Selection[rankedGroup]{K: min(q.limit, n) + 1, Compare: func(x, y rankedGroup) int { return compare(x.LiveKey, y.LiveKey) }}
	for i := range n {
		g := read(i)
		if search != "" && !strings.Contains(strings.ToLower(g.value), search) {
			continue
		}
		total++
		if key := a.sortKeyOf(q, g); q.after == nil || compare(key, *q.after) > 0 {
			first.Add(rankedGroup{key, i})
		}
	}
	ranked := first.Sorted()
	if len(ranked) > q.limit {
		ranked = ranked[:q.limit]
		next = new(q.nextCursor(&ranked[q.limit-1].LiveKey))
	}
	return ranked, total, next
}

func (a *API) sortKeyOf(q *query, g *group) model.LiveKey {
	var s model.Stays
	switch {
	case g.stats != nil && q.orderStatus != nil:
		s = g.stats[*q.orderStatus]
	case g.stats != nil:
		s = model.SumStays(g.stats)
	case q.orderStatus != nil:
		s.Live = int32(countOf(a.options.Lifecycle, *g.counts, *q.orderStatus))
	default:
		for _, c := range g.counts.Counts {
			s.Live += int32(c.Live)
		}
	}
	key := model.LiveKey{ID: g.value}
	switch q.groupOrder {
	case orderLive:
		key.Time = -int64(s.Live)
	case orderStuck:
		key.Time = -int64(s.Stuck)
	case orderStuckShare: // of equal shares, the one with more stuck deliveries first
		key.Time, key.Partition = -(int64(s.Stuck) << 32 / int64(max(s.Live, q.minLive, 1))), math.MaxInt32-s.Stuck
	case orderOverdue:
		if key.Time = -int64(g.promises.Overdue); q.orderStatus != nil {
			key.Time = -int64(g.promisesByRank[*q.orderStatus].Overdue)
		}
	case orderMedian:
		key.Time = -int64(s.Median)
	case orderP90:
		key.Time = -int64(s.P90)
	case orderMark:
		if q.orderStatus == nil {
			key.Time = -(int64(g.flow.Mark())<<32 + int64(s.Live))
		} else {
			key.Time = -(int64(g.flow.Statuses[*q.orderStatus].Mark)<<32 + int64(s.Median))
		}
	}
	return key
}

// compareNaturally compares runs of digits by their number, so that S-2 precedes S-10.
func compareNaturally(a, b string) int {
	for x, y := a, b; x != "" || y != ""; {
		n, m := leadingDigits(x), leadingDigits(y)
		var c int
		if n > 0 && m > 0 {
			u, v := strings.TrimLeft(x[:n], "0"), strings.TrimLeft(y[:m], "0")
			c = cmp.Or(cmp.Compare(len(u), len(v)), strings.Compare(u, v))
		} else {
			n, m = min(1, len(x)), min(1, len(y))
			c = strings.Compare(x[:n], y[:m])
		}
		if c != 0 {
			return c
		}
		x, y = x[n:], y[m:]
	}
	return strings.Compare(a, b) // they differ at most in leading zeros
}

func leadingDigits(s string) (n int) {
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	return n
}
