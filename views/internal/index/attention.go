package index

import (
	"math"

	"deliverystat/model"
)

// Attention yields the live rows that are stuck, at risk or overdue at their clocks.
func (l *Locked) Attention(limits *model.Limits, clock model.Clocks, yield func(id []byte, status model.Status, stuck bool, promise model.Punctuality)) {
	all := &judges{limits: limits, clock: clock}
	for _, p := range l.partitions {
		all.reset(p.rows)
		for n := range uint32(len(p.rows.rows)) {
			r := &p.rows.rows[n]
			if r.text == 0 {
				continue
			}
			j := all.known(r)
			if j == nil {
				j = all.add(r)
			}
			if stuck, promise := j.stuck(n), j.punctuality(n); stuck || promise != model.NotJudged {
				yield(p.rows.id(n), r.status, stuck, promise)
			}
		}
	}
}

// judges has a judge for each clock of a partition. A lookup in a map would cost more than judging the row.
type judges struct {
	limits *model.Limits
	clock  model.Clocks
	rows   *liveRows

	first    [math.MaxUint16 + 1]uint32 // by mark: where its statuses begin in byStatus, or 0
	byStatus []*judge                   // the entries of the first mark are unused
	byTime   map[int64]*judge
}

// reset prepares all for another partition.
func (all *judges) reset(rows *liveRows) {
	if all.byStatus == nil {
		all.byStatus = make([]*judge, len(rows.spans))
	}
	clear(all.byStatus)
	all.rows, all.byTime = rows, map[int64]*judge{}
}

// known returns the judge of a row, or nil if it has none yet.
func (all *judges) known(r *liveRow) *judge {
	return all.byStatus[all.first[r.source]+uint32(r.status)]
}

func (all *judges) add(r *liveRow) *judge {
	if all.first[r.source] == 0 {
		all.first[r.source] = uint32(len(all.byStatus))
		all.byStatus = append(all.byStatus, make([]*judge, len(all.rows.spans))...)
	}
	now := all.clock(r.source, r.status)
	j := all.byTime[now]
	if j == nil {
		j = newJudge(all.rows, all.limits, all.limits.AtRisk, now)
		all.byTime[now] = j
	}
	all.byStatus[all.first[r.source]+uint32(r.status)] = j
	return j
}
