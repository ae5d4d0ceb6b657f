package referencemodel

import (
	"sort"
	"time"

	"deliverystat/model"
)

// ClosedSince returns the instant from which a response with this event time counts closed
// deliveries, or model.None if there is no event time.
func (r Rules) ClosedSince(eventTime int64) int64 {
	if eventTime == model.None {
		return model.None
	}
	step := time.Millisecond
	for _, ms := range []int64{10, 100, 1000, 5000, 15_000, 60_000, 300_000, 900_000} {
		if d := time.Duration(ms) * time.Millisecond; 96*d <= r.Lateness {
			step = d
		}
	}
	return time.Unix(0, eventTime).Add(-r.Lateness).Add(step - 1).Truncate(step).UnixNano()
}

// ClosedFrom returns the retained deliveries of a scope that have closed at or after since, by
// status name. The result has all terminal statuses.
func (m *Model) ClosedFrom(scope string, since int64) map[string]int {
	_, closed := m.Rules.count(m.Rows(), scope, since)
	return closed
}

// Closed returns the deliveries that have closed within the window, by status name. The result
// has all terminal statuses.
func (m *Fast) Closed() map[string]int {
	_, closed := named(m.Rules.Lifecycle, nil)
	since := m.Rules.ClosedSince(m.StreamTime)
	for _, r := range m.rows {
		if r.closedAt != model.None && r.closedAt >= since {
			closed[m.Rules.Lifecycle.Name(r.counted)]++
		}
	}
	return closed
}

// closing is a change of the closed deliveries that a partition retains.
type closing struct {
	offset, at int64
	latest     int64 // the greatest at of this and all earlier closings
	status     model.Status
	n          int32
}

// ClosedFrom returns the deliveries of a scope that have closed at or after since and are retained
// at a position, by status name. The result has all terminal statuses.
func (h *History) ClosedFrom(scope string, next []int64, since int64) map[string]int {
	total := make([]int32, h.rules.Lifecycle.Len())
	for i, p := range h.partitions[:min(len(next), len(h.partitions))] {
		// The chaos suite asks for each response, so a query must not read the whole history.
		all := p.closings[scope]
		end := sort.Search(len(all), func(j int) bool { return all[j].offset >= next[i] })
		start := sort.Search(end, func(j int) bool { return all[j].latest >= since })
		for _, c := range all[start:end] {
			if c.at >= since {
				total[c.status] += c.n
			}
		}
	}
	_, closed := named(h.rules.Lifecycle, total)
	return closed
}
