package proposal

import (
	"cmp"
	"slices"
)

// sortByTime sorts the events of each delivery by event time. Ties keep their input order, which is reversed
// if the sample has its newest events first.
func (r *roles) sortByTime(s *Sample) {
	if r.time.field == nil {
		return
	}
	times := s.timesOf(r)
	forward, back := 0, 0
	for _, rows := range r.groups {
		for i, row := range rows[1:] {
			switch before := times[rows[i]]; {
			case times[row] > before:
				forward++
			case times[row] < before:
				back++
			}
		}
	}
	newestFirst := back > 0 && back >= 10*forward // a few may have come late
	for _, rows := range r.groups {
		if newestFirst {
			slices.Reverse(rows)
		}
		slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(times[a], times[b]) })
	}
}

// timesOf returns the event time of each row. A row with an unreadable time gets that of the delivery's
// previous event.
func (s *Sample) timesOf(r *roles) []int64 {
	times := make([]int64, len(s.rows))
	d, err := r.times.decoder()
	if err != nil {
		return times
	}
	for _, rows := range r.groups {
		last := int64(0)
		for _, i := range rows {
			if v, ok := s.rows[i].at(r.time.field); ok {
				if at, ok := timeOf(d, v.text, r.time.texts > 0); ok {
					last = at
				}
			}
			times[i] = last
		}
	}
	return times
}
