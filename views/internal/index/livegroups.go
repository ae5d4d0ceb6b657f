package index

import (
	"math"
	"slices"
	"time"

	"deliverystat/codecs"
)

// Groups aggregates the live deliveries that match q; the caller sets At. It unlocks l once it has
// copied them, so that hashing and sorting do not delay commits.
func (l *Locked) Groups(q *codecs.GroupQuery) codecs.LiveGroups {
	samples := make([]liveSample, len(l.partitions))
	for i, p := range l.partitions {
		samples[i] = sampleOf(q, p)
	}
	l.Unlock()

	statuses := l.settings.Lifecycle.Len()
	out := codecs.LiveGroups{All: make([]codecs.Stays, statuses)}
	if all := aggregate(samples, nil, statuses, q.Durations); len(all) > 0 {
		out.All = all[0].Stays
	}
	for _, by := range q.By {
		out.By = append(out.By, aggregate(samples, by, statuses, q.Durations))
	}
	return out
}

// liveSample is a copy of what aggregations need from one partition.
type liveSample struct {
	rows   []sampledRow
	groups int
	values [codecs.NumAttributes][]string // by group; only of the dimensions that are grouped by
}

type sampledRow struct {
	seconds int32 // in its status
	group   uint32
	status  codecs.Status
	stuck   bool
}

func sampleOf(q *codecs.GroupQuery, p *partitionIndex) liveSample {
	s := liveSample{groups: len(p.rows.groups)}
	for _, dimension := range slices.Concat(q.By...) {
		if s.values[dimension] != nil {
			continue
		}
		s.values[dimension] = make([]string, s.groups)
		for g := range p.rows.groups {
			s.values[dimension][g] = p.rows.groups[g].values[dimension]
		}
	}
	if len(q.Where) == 0 {
		s.rows = make([]sampledRow, 0, p.rows.byID.Len())
	}
	wanted := newLiveFilter(&codecs.LiveQuery{Where: q.Where}, p, nil)
	stuck := newLiveFilter(&codecs.LiveQuery{Stuck: q.Limits, Now: q.Now}, p, nil)
	for i := range p.rows.spans {
		p.rows.spans[i].Scan(func(_ int64, span *span) bool {
			for _, r := range span.rows {
				if r.since < wanted.cutoffs[i].of(r.group) {
					seconds := min(max(0, (q.Now-r.since)/int64(time.Second)), math.MaxInt32)
					s.rows = append(s.rows, sampledRow{int32(seconds), r.group, codecs.Status(i), r.since < stuck.cutoffs[i].of(r.group)})
				}
			}
			return true
		})
	}
	return s
}

// aggregate returns one group for each combination of values that a sampled row has.
func aggregate(samples []liveSample, by []codecs.Attribute, statuses int, durations bool) []codecs.LiveGroup {
	groups, numbers := numberGroups(samples, by)
	cells := make([]codecs.Stays, len(groups)*statuses)
	for i := range groups {
		groups[i].Stays = cells[i*statuses : (i+1)*statuses]
	}
	each := func(visit func(cell int, r sampledRow)) {
		for i := range samples {
			for _, r := range samples[i].rows {
				visit(int(numbers[i][r.group]-1)*statuses+int(r.status), r)
			}
		}
	}
	each(func(cell int, r sampledRow) {
		cells[cell].Live++
		if r.stuck {
			cells[cell].Stuck++
		}
	})
	if !durations {
		return groups
	}
	next, rows := make([]int32, len(cells)), int32(0)
	for i := range cells {
		next[i], rows = rows, rows+cells[i].Live
	}
	seconds := make([]int32, rows)
	each(func(cell int, r sampledRow) {
		seconds[next[cell]] = r.seconds
		next[cell]++
	})
	for i := range cells {
		if c := &cells[i]; c.Live > 0 {
			of := seconds[next[i]-c.Live : next[i]]
			slices.Sort(of)
			c.Median, c.P90 = percentile(of, 50), percentile(of, 90)
		}
	}
	return groups
}

// numberGroups merges the groups of all partitions by their values. For each partition it also
// returns the number, from 1, of the result that each of its groups belongs to.
func numberGroups(samples []liveSample, by []codecs.Attribute) (groups []codecs.LiveGroup, numbers [][]int32) {
	known := map[[2]string]int32{}
	for i := range samples {
		s := &samples[i]
		number := make([]int32, s.groups)
		for _, r := range s.rows {
			if number[r.group] != 0 {
				continue
			}
			var values [2]string
			for j, dimension := range by {
				values[j] = s.values[dimension][r.group]
			}
			if number[r.group] = known[values]; number[r.group] == 0 {
				groups = append(groups, codecs.LiveGroup{Values: values})
				number[r.group], known[values] = int32(len(groups)), int32(len(groups))
			}
		}
		numbers = append(numbers, number)
	}
	return groups, numbers
}

// percentile uses the nearest-rank method, so the result is the value of an actual delivery.
func percentile(sorted []int32, percent int) int32 { return sorted[(len(sorted)*percent+99)/100-1] }
