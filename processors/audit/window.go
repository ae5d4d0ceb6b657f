package audit

import (
	"maps"

	"deliverystat/codecs"
	"deliverystat/internal/domain/closings"
	"deliverystat/processors"
)

// closedSince returns the total with only the deliveries that have closed at or after since, as
// a response counts them. With 0 it counts all that are not evicted.
func (r *Recounted) closedSince(since int64) Counts {
	if since == 0 {
		return r.Total()
	}
	total := Counts{}
	for p, part := range r.Parts {
		var buckets closings.Index
		for scope := range part {
			buckets.Set(int32(p), scope, part.row(scope).Counts)
		}
		s := r.Settings[p]
		layout := closings.NewLayout(s.Lifecycle, s.Lateness, s.TerminalSkew)
		for scope := range part {
			if !closings.Reserved(scope) {
				total.AddRow(scope, buckets.Narrow(layout, part.row(scope), since).Counts)
			}
		}
	}
	return total
}

func (c Counts) row(scope string) codecs.ScopeCounts {
	row := codecs.ScopeCounts{Scope: scope}
	for status, n := range c[scope] {
		row.Counts = append(row.Counts, codecs.StatusCount{Status: status, Live: n.Live, Closed: n.Closed})
	}
	return row
}

// tally is Recount with the time buckets of closed deliveries.
func (t *DeliveryTable) tally(s *processors.Settings) (Counts, error) {
	scopes, err := processors.RecountTally(s, processors.StreamTimeOf(t.checkpoint), maps.All(t.rows))
	return countsOf(scopes), err
}
