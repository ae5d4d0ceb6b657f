package monitor

import (
	"cmp"
	"slices"
	"time"

	"deliverystat/model"
)

// A checkpoint row from before the migration can have estimates of recent rejections in place of a ledger. An event
// counts half in them after each recentPeriod. This file carries their warnings over.

const recentPeriod = 5 * time.Minute

// Rejections returns the topics of which more than half of the recent events, and at least three, were
// rejected for one reason, according to the estimates: the input first, and then the sources by name.
func Rejections(recent []model.Recent) (rejections []model.Rejection) {
	newest := int64(0)
	for i := range recent {
		newest = max(newest, recent[i].Period)
	}
	events, rejected := map[string]int64{}, map[model.Rejection]int64{}
	for _, r := range recent {
		if r.Period > newest-3 { // else the partition has been idle while others were not
			events[r.Source] += r.Events
			for _, c := range r.Rejected {
				rejected[model.Rejection{Source: r.Source, Reason: c.Reason}] += c.Events
			}
		}
	}
	for r, n := range rejected {
		if n >= 3 && 2*n > events[r.Source] {
			r.Share = float64(n) / float64(events[r.Source])
			rejections = append(rejections, r)
		}
	}
	slices.SortFunc(rejections, func(a, b model.Rejection) int { return cmp.Compare(a.Source, b.Source) })
	return rejections
}

// adoptEstimates keeps the warnings that follow from the estimates. Their dead letters
// have no tickets, so they are incidents and not in the balance.
func (m *Monitor) adoptEstimates(checkpointRow *model.CheckpointRow) {
	rejections, partition := Rejections(checkpointRow.Recent), m.cfg.Assignment.Partition
	for _, r := range checkpointRow.Recent {
		at := r.Period * int64(recentPeriod)
		for _, c := range r.Rejected {
			if cause := model.Cause(c.Reason); misplacement(c.Reason) && r.Source == "" && m.incidents.find(cause, "", partition) == nil {
				m.incidents.add(model.Incident{Cause: cause, Partition: partition, To: checkpointRow.Position, Count: c.Events, At: at})
			}
			if slices.ContainsFunc(rejections, func(f model.Rejection) bool { return f.Source == r.Source && f.Reason == c.Reason }) {
				m.incidents.add(model.Incident{Cause: model.CauseBeforeUpgrade, Source: r.Source, Partition: partition, To: c.Events, Count: c.Events, At: at})
			}
		}
	}
}
