package index

import (
	"math/bits"
	"slices"

	"deliverystat/model"
)

// grouping has one group for each combination of values that a sampled delivery has. It is a [model.GroupList].
//
// A cell is one status of one group. If there are more cells than deliveries, only those with deliveries have statistics,
// because the small groups of a tracking number or a store would otherwise take hundreds of bytes each.
type grouping struct {
	*groupNumbers
	statuses int

	used       []uint64 // a bit for each cell, by group and then status; nil if all cells count as used
	usedBefore []int32  // by word of used: the number of bits in the earlier words

	stays    []model.Stays         // by used cell
	promises []model.PromiseCounts // likewise; nil unless requested
}

func aggregate(samples []liveSample, by []model.Dimension, statuses int, q *model.GroupQuery) *grouping {
	g := &grouping{groupNumbers: numberGroups(samples, by, q.Select), statuses: statuses}
	g.stays = make([]model.Stays, g.findUsedCells())
	g.eachRow(func(cell int, r sampledRow) {
		g.stays[cell].Live++
		if r.stuck {
			g.stays[cell].Stuck++
		}
	})
	if q.Durations {
		g.addPercentiles()
	}
	if q.Promises {
		g.countPromises()
	}
	return g
}

// Len returns the number of groups.
func (g *grouping) Len() int { return len(g.origins) }

// Read overwrites out with group i, and reuses its slices.
func (g *grouping) Read(i int, out *model.LiveGroup) {
	out.Values, out.Others = [2]string{}, int32(i+1) == g.others
	if !out.Others {
		out.Values = g.values(g.origins[i])
	}
	out.Stays, out.Promises = byStatus(g, i, g.stays, out.Stays), byStatus(g, i, g.promises, out.Promises)
}

// byStatus returns the cells of a group for all statuses, in buffer if it has room. It returns nil if cells is nil.
func byStatus[T any](g *grouping, group int, cells, buffer []T) []T {
	if cells == nil {
		return nil
	}
	all := slices.Grow(buffer[:0], g.statuses)[:g.statuses]
	clear(all)
	for status := range all {
		if bit := group*g.statuses + status; g.used == nil || bitSet(g.used, bit) {
			all[status] = cells[g.cellAt(bit)]
		}
	}
	return all
}

// all returns every group.
func (g *grouping) all() []model.LiveGroup {
	groups := make([]model.LiveGroup, g.Len())
	for i := range groups {
		g.Read(i, &groups[i])
	}
	return groups
}

// bitOf returns the bit in used of a status and a group of a sample.
func (g *grouping) bitOf(sample int, group uint32, status model.Status) int {
	return int(g.ofGroup[sample][group]-1)*g.statuses + int(status)
}

// cellAt returns the number of the used cell that has this bit.
func (g *grouping) cellAt(bit int) int {
	if g.used == nil {
		return bit
	}
	word, lower := uint(bit)/64, uint64(1)<<(uint(bit)%64)-1
	return int(g.usedBefore[word]) + bits.OnesCount64(g.used[word]&lower)
}

// findUsedCells numbers the cells that have deliveries, and returns how many there are.
func (g *grouping) findUsedCells() (cells int) {
	all, rows := g.Len()*g.statuses, 0
	for i := range g.samples {
		rows += len(g.samples[i].rows)
	}
	if all <= rows { // the usual case, in which a further pass over the rows would only cost time
		return all
	}
	g.used = make([]uint64, (all+63)/64)
	use := func(bit int) { g.used[uint(bit)/64] |= 1 << (uint(bit) % 64) }
	for i := range g.samples {
		for _, r := range g.samples[i].rows {
			use(g.bitOf(i, r.group, r.status))
		}
		for _, c := range g.samples[i].tallies {
			use(g.bitOf(i, c.group, c.status))
		}
	}
	g.usedBefore = make([]int32, len(g.used))
	for i, word := range g.used {
		g.usedBefore[i] = int32(cells)
		cells += bits.OnesCount64(word)
	}
	return cells
}

func (g *grouping) eachRow(visit func(cell int, r sampledRow)) {
	for i := range g.samples {
		for _, r := range g.samples[i].rows {
			visit(g.cellAt(g.bitOf(i, r.group, r.status)), r)
		}
	}
}

func (g *grouping) addPercentiles() {
	next, rows := make([]int32, len(g.stays)), int32(0)
	for i := range g.stays {
		next[i], rows = rows, rows+g.stays[i].Live
	}
	seconds := make([]int32, rows)
	g.eachRow(func(cell int, r sampledRow) {
		seconds[next[cell]] = r.seconds
		next[cell]++
	})
	for i := range g.stays {
		of := seconds[next[i]-g.stays[i].Live : next[i]]
		slices.Sort(of)
		if waiting, _ := slices.BinarySearch(of, notStarted+1); waiting < len(of) {
			g.stays[i].Median, g.stays[i].P90 = model.Percentile(of[waiting:], 50), model.Percentile(of[waiting:], 90)
		}
	}
}

func (g *grouping) countPromises() {
	g.promises = make([]model.PromiseCounts, len(g.stays))
	g.eachRow(func(cell int, r sampledRow) {
		if r.promised {
			g.promises[cell].WithPromise++
			countPunctuality(&g.promises[cell], r.punctuality, 1)
		}
	})
	for i := range g.samples {
		for _, c := range g.samples[i].tallies {
			c.facts.addTo(&g.promises[g.cellAt(g.bitOf(i, c.group, c.status))], c.n)
		}
	}
}

func countPunctuality(counts *model.PromiseCounts, p model.Punctuality, n int32) {
	switch p {
	case model.AtRisk:
		counts.AtRisk += n
	case model.Overdue:
		counts.Overdue += n
	case model.OnTime:
		counts.OnTime += n
	case model.Late:
		counts.Late += n
	case model.NotJudged, model.NeedsAttention: // only a query has the second
	}
}
