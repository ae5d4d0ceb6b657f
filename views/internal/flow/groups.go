package flow

import (
	"slices"

	"deliverystat/model"
)

// excluded is the group of a combination that does not match the filters.
const excluded = -1

// grouping assigns the combinations of a scan to groups.
type grouping struct {
	groups []model.FlowGroup
	of     [][]int32 // by partition and combination, an index of groups or excluded
}

// Groups implements [model.Flow.Groups].
func (s *Scan) Groups(where []model.DimensionValue, by string) (total model.FlowGroup, groups []model.FlowGroup) {
	total = model.FlowGroup{Statuses: make([]model.StatusFlow, s.statuses)}
	if all := s.addUp(s.group(where, func(*combination) string { return "" })); len(all) > 0 {
		total = all[0]
	}
	if dimension, grouped := model.ParseDimension(by); grouped {
		g := s.group(where, func(c *combination) string { return c.values[dimension] })
		groups = s.addUp(g)
		if dimension != model.Service { // express and standard differ on purpose
			s.mark(g, &total)
		}
	}
	return total, groups
}

func (s *Scan) group(where []model.DimensionValue, valueOf func(*combination) string) *grouping {
	g := &grouping{of: make([][]int32, len(s.partitions))}
	numbers := map[string]int32{}
	for i := range s.partitions {
		combinations := s.partitions[i].combinations
		g.of[i] = make([]int32, len(combinations))
		for j := range combinations {
			c := &combinations[j]
			if slices.ContainsFunc(where, func(w model.DimensionValue) bool { return c.values[w.Dimension] != w.Value }) {
				g.of[i][j] = excluded
				continue
			}
			value := valueOf(c)
			number, known := numbers[value]
			if !known {
				number = int32(len(g.groups))
				numbers[value], g.groups = number, append(g.groups, model.FlowGroup{Value: value})
			}
			g.of[i][j] = number
			g.groups[number].Partial += c.partial
		}
	}
	return g
}

// addUp returns the groups with their statuses. A cell is one status of one group.
func (s *Scan) addUp(g *grouping) []model.FlowGroup {
	cells := make([]model.StatusFlow, len(g.groups)*s.statuses)
	s.eachStay(g, func(cell int, st *stay) {
		c := &cells[cell]
		c.AtStart += count(st.AtStart)
		c.Entered += count(st.Entered)
		c.Left += count(st.Left)
		c.AtEnd += count(st.AtEnd)
		c.Measured += count(st.Seconds != model.NotMeasured)
	})
	s.addPercentiles(g, cells)
	for i := range g.groups {
		g.groups[i].Statuses = cells[i*s.statuses:][:s.statuses]
	}
	return g.groups
}

func (s *Scan) addPercentiles(g *grouping, cells []model.StatusFlow) {
	next, measured := make([]int32, len(cells)), int32(0) // by cell, its next index in seconds
	for i := range cells {
		next[i], measured = measured, measured+cells[i].Measured
	}
	seconds := make([]int32, measured)
	s.eachStay(g, func(cell int, st *stay) {
		if st.Seconds != model.NotMeasured {
			seconds[next[cell]] = st.Seconds
			next[cell]++
		}
	})
	for i := range cells {
		if of := seconds[next[i]-cells[i].Measured : next[i]]; len(of) > 0 {
			slices.Sort(of)
			cells[i].Median, cells[i].P90 = model.Percentile(of, 50), model.Percentile(of, 90)
		}
	}
}

func (s *Scan) eachStay(g *grouping, visit func(cell int, st *stay)) {
	for i := range s.partitions {
		stays := s.partitions[i].stays
		for j := range stays {
			if group := g.of[i][stays[j].combination]; group != excluded {
				visit(int(group)*s.statuses+int(stays[j].Status), &stays[j])
			}
		}
	}
}

func count(is bool) int32 {
	if is {
		return 1
	}
	return 0
}
