package api

import (
	"deliverystat/codecs"
)

// detailPromises explains problemPromisesUnavailable.
const detailPromises = "the table has a semantics version below 4, which ignores promised_by: restart the replicas once with --accept-new-meaning (docs/upgrade.md)"

// promises is the JSON form of the promise counts of one scope.
type promises struct {
	WithPromise int32 `json:"with_promise"`
	Overdue     int32 `json:"overdue"`
	AtRisk      int32 `json:"at_risk"`
	OnTime      int32 `json:"on_time"`
	Late        int32 `json:"late"`
}

// showPromises returns nil if counts is nil.
func showPromises(counts *codecs.PromiseCounts) *promises {
	if counts == nil {
		return nil
	}
	return &promises{counts.WithPromise, counts.Overdue, counts.AtRisk, counts.OnTime, counts.Late}
}

// closedCounts returns the closed deliveries among promise counts by rank.
func (a *API) closedCounts(byRank []codecs.PromiseCounts) (closed statusCounts) {
	for i, counts := range byRank {
		if s := codecs.Status(i); a.options.Lifecycle.Terminal(s) {
			closed = append(closed, statusCount{a.options.Lifecycle.Name(s), int64(counts.Closed)})
		}
	}
	return closed
}
