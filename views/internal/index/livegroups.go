package index

import (
	"cmp"
	"math"
	"slices"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/compact/closings"
)

// Groups aggregates the live deliveries that match q; the caller sets At and Window. With promises, it also counts the closed ones
// from q.ClosedSince on, in the buckets of layout, and fails if they cannot be read. It unlocks l once it has
// copied them, so that hashing and sorting do not delay commits.
func (l *Locked) Groups(q *codecs.GroupQuery, layout *closings.Layout) (codecs.LiveGroups, error) {
	defer l.Unlock()
	samples := make([]liveSample, len(l.partitions))
	for i, p := range l.partitions {
		if samples[i] = sampleOf(q, p); !q.Promises || len(q.Named) > 0 || q.ByNamed != "" {
			continue
		}
		tally := p.rows.closed.counted(layout)
		if err := cmp.Or(p.rows.closed.err, tally.err); err != nil {
			return codecs.LiveGroups{}, err
		}
		samples[i].addClosed(q, tally)
	}
	l.Unlock()

	statuses := l.settings.Lifecycle.Len()
	out := codecs.LiveGroups{All: make([]codecs.Stays, statuses)}
	if all := aggregate(samples, nil, statuses, q); len(all) > 0 {
		out.All, out.Promises = all[0].Stays, all[0].Promises
	} else if q.Promises {
		out.Promises = make([]codecs.PromiseCounts, statuses)
	}
	groupings := q.By
	if q.ByNamed != "" {
		groupings = [][]codecs.Attribute{{namedDimension}}
	}
	for _, by := range groupings {
		out.By = append(out.By, aggregate(samples, by, statuses, q))
	}
	return out, nil
}

// namedDimension stands for GroupQuery.ByNamed among the dimensions of a sample.
const namedDimension = codecs.NumAttributes

// liveSample is a copy of what aggregations need from one partition.
type liveSample struct {
	rows   []sampledRow
	closed []sampledClosings
	groups int                          // without a breakdown, all deliveries are in group 0
	values [namedDimension + 1][]string // by group; only of the dimensions that are grouped by
}

type sampledRow struct {
	seconds     int32 // of waiting in its status, or notStarted
	group       uint32
	status      codecs.Status
	stuck       bool
	promised    bool
	punctuality codecs.Punctuality
}

const notStarted = -1

// sampledClosings are the closed deliveries of one group, status and punctuality.
type sampledClosings struct {
	group       uint32
	n           int32
	status      codecs.Status
	punctuality codecs.Punctuality
}

func sampleOf(q *codecs.GroupQuery, p *partitionIndex) liveSample {
	s, wanted := liveSample{groups: p.rows.groups.End()}, p.rows.groupsWith(q.Where)
	for _, dimension := range slices.Concat(q.By...) {
		if s.values[dimension] != nil {
			continue
		}
		s.values[dimension] = make([]string, s.groups)
		for g := range uint32(s.groups) {
			if wanted.has(g) {
				s.values[dimension][g] = p.rows.values(g)[dimension]
			}
		}
	}
	if len(q.By) == 0 {
		s.groups = 1
	}
	filter := p.rows.named.filter(q.Named)
	var byNamed *namedGroups
	if q.ByNamed != "" {
		byNamed = p.rows.named.groups(q.ByNamed)
	}
	if len(q.Where) == 0 && filter == nil {
		s.rows = make([]sampledRow, 0, p.rows.byID.Len())
	}
	judge := newJudge(p.rows, q.Limits, q.Limits.AtRisk, q.Now)
	p.rows.eachRow(wanted, func(n uint32) {
		if !filter.matches(n) {
			return
		}
		r := &p.rows.rows[n]
		plan, seconds := p.rows.plan(n), min(max(0, (q.Now-p.rows.waitingSince(n))/int64(time.Second)), math.MaxInt32)
		if plan.start > q.Now {
			seconds = notStarted
		}
		group := r.group
		if byNamed != nil {
			group = byNamed.of(n)
		} else if len(q.By) == 0 {
			group = 0
		}
		s.rows = append(s.rows, sampledRow{int32(seconds), group, r.status, judge.stuck(n), plan.promise != 0, judge.punctuality(n)})
	})
	if byNamed != nil {
		s.groups, s.values[namedDimension] = len(byNamed.texts), byNamed.texts
	}
	return s
}

// addClosed adds the matching groups of a tally.
func (s *liveSample) addClosed(q *codecs.GroupQuery, tally *closedTally) {
	tally.each(q.Where, q.ClosedSince, func(group uint32, counts closedCounts) {
		if len(q.By) == 0 {
			s.addClosings(0, 0, counts)
			return
		}
		s.addClosings(uint32(s.groups), len(s.closed), counts)
		for a := range s.values {
			if s.values[a] != nil {
				s.values[a] = append(s.values[a], tally.values(group)[a])
			}
		}
		s.groups++
	})
}

// addClosings adds counts to the newest group, whose closings begin at first.
func (s *liveSample) addClosings(group uint32, first int, counts closedCounts) {
	for _, c := range counts {
		i := slices.IndexFunc(s.closed[first:], func(o sampledClosings) bool { return o.status == c.status() && o.punctuality == c.punctuality() })
		if i < 0 {
			s.closed = append(s.closed, sampledClosings{group, c.n, c.status(), c.punctuality()})
		} else {
			s.closed[first+i].n += c.n
		}
	}
}

// cells numbers each combination of a resulting group and a status.
type cells struct {
	samples  []liveSample
	numbers  [][]int32 // as numberGroups returns them
	statuses int
}

func (c *cells) of(sample int, group uint32, status codecs.Status) int {
	return int(c.numbers[sample][group]-1)*c.statuses + int(status)
}

func (c *cells) eachRow(visit func(cell int, r sampledRow)) {
	for i := range c.samples {
		for _, r := range c.samples[i].rows {
			visit(c.of(i, r.group, r.status), r)
		}
	}
}

// aggregate returns one group for each combination of values that a sampled delivery has.
func aggregate(samples []liveSample, by []codecs.Attribute, statuses int, q *codecs.GroupQuery) []codecs.LiveGroup {
	groups, numbers := numberGroups(samples, by, q.Select)
	c, stats := &cells{samples, numbers, statuses}, make([]codecs.Stays, len(groups)*statuses)
	for i := range groups {
		groups[i].Stays = stats[i*statuses : (i+1)*statuses]
	}
	c.eachRow(func(cell int, r sampledRow) {
		stats[cell].Live++
		if r.stuck {
			stats[cell].Stuck++
		}
	})
	if q.Durations {
		c.addPercentiles(stats)
	}
	if q.Promises {
		promises := c.countPromises(len(stats))
		for i := range groups {
			groups[i].Promises = promises[i*statuses : (i+1)*statuses]
		}
	}
	return groups
}

func (c *cells) addPercentiles(stats []codecs.Stays) {
	next, rows := make([]int32, len(stats)), int32(0)
	for i := range stats {
		next[i], rows = rows, rows+stats[i].Live
	}
	seconds := make([]int32, rows)
	c.eachRow(func(cell int, r sampledRow) {
		seconds[next[cell]] = r.seconds
		next[cell]++
	})
	for i := range stats {
		of := seconds[next[i]-stats[i].Live : next[i]]
		slices.Sort(of)
		if waiting, _ := slices.BinarySearch(of, notStarted+1); waiting < len(of) {
			stats[i].Median, stats[i].P90 = percentile(of[waiting:], 50), percentile(of[waiting:], 90)
		}
	}
}

func (c *cells) countPromises(n int) []codecs.PromiseCounts {
	all := make([]codecs.PromiseCounts, n)
	c.eachRow(func(cell int, r sampledRow) {
		if r.promised {
			all[cell].WithPromise++
			countPunctuality(&all[cell], r.punctuality, 1)
		}
	})
	for i := range c.samples {
		for _, closed := range c.samples[i].closed {
			counts := &all[c.of(i, closed.group, closed.status)]
			counts.Closed += closed.n
			countPunctuality(counts, closed.punctuality, closed.n)
		}
	}
	return all
}

func countPunctuality(counts *codecs.PromiseCounts, p codecs.Punctuality, n int32) {
	switch p {
	case codecs.AtRisk:
		counts.AtRisk += n
	case codecs.Overdue:
		counts.Overdue += n
	case codecs.OnTime:
		counts.OnTime += n
	case codecs.Late:
		counts.Late += n
	case codecs.NotJudged:
	}
}

// numberGroups merges the groups of all partitions by their values. For each partition it also
// returns the number, from 1, of the result that each of its groups belongs to.
func numberGroups(samples []liveSample, by []codecs.Attribute, selected func(codecs.Attribute, string) bool) (groups []codecs.LiveGroup, numbers [][]int32) {
	known, others := map[[2]string]int32{}, int32(0)
	for i := range samples {
		s := &samples[i]
		number := make([]int32, s.groups)
		add := func(group uint32) {
			var values [2]string
			for j, dimension := range by {
				values[j] = s.values[dimension][group]
			}
			if selected != nil && len(by) == 1 && !selected(by[0], values[0]) {
				if others == 0 {
					groups = append(groups, codecs.LiveGroup{Others: true})
					others = int32(len(groups))
				}
				number[group] = others
			} else if number[group] = known[values]; number[group] == 0 {
				groups = append(groups, codecs.LiveGroup{Values: values})
				number[group], known[values] = int32(len(groups)), int32(len(groups))
			}
		}
		for _, r := range s.rows {
			if number[r.group] == 0 {
				add(r.group)
			}
		}
		for _, c := range s.closed {
			if number[c.group] == 0 {
				add(c.group)
			}
		}
		numbers = append(numbers, number)
	}
	return groups, numbers
}

// percentile uses the nearest-rank method, so the result is the value of an actual delivery.
func percentile(sorted []int32, percent int) int32 { return sorted[(len(sorted)*percent+99)/100-1] }
