package flow

import (
	"slices"
	"time"

	"deliverystat/model"
)

const (
	// leastStays is how many stays a mark or a usual time needs, so that a few odd deliveries decide nothing.
	leastStays = 10
	// leastExcess keeps steps of a few seconds from being marked. It is in seconds.
	leastExcess = 60

	// noUsual is the usual time of a status with too few measured stays.
	noUsual = -1
)

// muchLonger reports whether a time exceeds the usual one by half and by leastExcess.
func muchLonger(seconds int64, usual int32) bool {
	return usual != noUsual && 2*seconds >= 3*int64(usual) && seconds >= int64(usual)+leastExcess
}

// mark compares the groups, whose statuses are added up, and sets their marks.
func (s *Scan) mark(g *grouping, total *model.FlowGroup) {
	usual := s.usualTimes(g.groups, total)
	for cell, held := range s.heldUp(g, usual) {
		step := &g.groups[cell/s.statuses].Statuses[cell%s.statuses]
		switch {
		case held >= leastStays:
			step.Mark, step.Usual = model.Stalled, usual[cell]
		case step.Measured >= leastStays && muchLonger(int64(step.Median), usual[cell]):
			step.Mark, step.Usual = model.Slow, usual[cell]
		}
	}
}

// usualTimes returns, by cell, the lower of the median of all deliveries and the middle median of the other groups.
// The first alone would hide a slow group that has most of the deliveries.
func (s *Scan) usualTimes(groups []model.FlowGroup, total *model.FlowGroup) []int32 {
	usual := slices.Repeat([]int32{noUsual}, len(groups)*s.statuses)
	for status, all := range total.Statuses {
		if all.Measured < leastStays || len(groups) < 2 {
			continue
		}
		var medians []int32
		for i := range groups {
			if step := groups[i].Statuses[status]; step.Measured >= leastStays {
				medians = append(medians, step.Median)
			}
		}
		slices.Sort(medians)
		for i := range groups {
			cell := i*s.statuses + status
			usual[cell] = all.Median
			if middle, exists := middleOfOthers(medians, groups[i].Statuses[status]); exists {
				usual[cell] = min(all.Median, middle)
			}
		}
	}
	return usual
}

// middleOfOthers returns the upper middle of sorted medians, without that of own if it is among them.
func middleOfOthers(medians []int32, own model.StatusFlow) (middle int32, exists bool) {
	i := len(medians) / 2
	if own.Measured >= leastStays {
		if i = (len(medians) - 1) / 2; own.Median <= medians[i] {
			i++
		}
	}
	if i >= len(medians) {
		return 0, false
	}
	return medians[i], true
}

// heldUp returns, by cell, how many deliveries have waited much longer than usual while none has left.
// A delivery that a later one has overtaken does not count: its next event is probably lost.
func (s *Scan) heldUp(g *grouping, usual []int32) []int32 {
	// The latest start and the latest end of the measured stays. The scan has no stay that ended before the period.
	type progress struct{ began, ended int64 }
	const second = int64(time.Second)
	latest := slices.Repeat([]progress{{ended: s.period.From / second}}, len(usual))
	s.eachStay(g, func(cell int, st *stay) {
		if p, since := &latest[cell], int64(st.Since); st.Seconds != model.NotMeasured {
			p.began, p.ended = max(p.began, since), max(p.ended, since+int64(st.Seconds))
		}
	})
	held := make([]int32, len(usual))
	s.eachStay(g, func(cell int, st *stay) {
		p, since := latest[cell], int64(st.Since)
		held[cell] += count(st.AtEnd && since >= p.began && muchLonger(s.period.To/second-max(since, p.ended), usual[cell]))
	})
	return held
}
