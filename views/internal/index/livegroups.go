package index

import (
	"cmp"
	"math"
	"slices"
	"time"

	"deliverystat/counting/closings"
	"deliverystat/model"
)

// Groups aggregates the live deliveries that match q; the caller sets At and Window. With promises, it also counts the closings and arrivals
// from q.ClosedSince on, in the buckets of layout, and fails if they cannot be read. It unlocks l once it has
// copied them, so that hashing and sorting do not delay commits.
func (l *Locked) Groups(q *model.GroupQuery, layout *closings.Layout) (model.LiveGroups, error) {
	defer l.Unlock()
	samples := make([]liveSample, len(l.partitions))
	for i, p := range l.partitions {
		if samples[i] = sampleOf(q, p); !q.Promises || len(q.Attributes) > 0 || q.ByAttribute != "" {
			continue
		}
		tally := p.rows.closed.counted(layout)
		if err := cmp.Or(p.rows.closed.err, tally.err); err != nil {
			return model.LiveGroups{}, err
		}
		samples[i].addClosed(q, tally)
		samples[i].addArrivals(q, p.rows)
	}
	l.Unlock()

	statuses := l.settings.Lifecycle.Len()
	out := model.LiveGroups{All: make([]model.Stays, statuses)}
	if all := aggregate(samples, nil, statuses, q).all(); len(all) > 0 {
		out.All, out.Promises = all[0].Stays, all[0].Promises
	} else if q.Promises {
		out.Promises = make([]model.PromiseCounts, statuses)
	}
	groupings := q.By
	if q.ByAttribute != "" {
		groupings = [][]model.Dimension{{attributeDimension}}
	}
	for _, by := range groupings {
		if groups := aggregate(samples, by, statuses, q); q.Compact {
			out.Lists = append(out.Lists, groups)
		} else {
			out.By = append(out.By, groups.all())
		}
	}
	return out, nil
}

// attributeDimension stands for GroupQuery.ByAttribute among the dimensions of a sample.
const attributeDimension = model.NumDimensions

// liveSample is a copy of what aggregations need from one partition.
type liveSample struct {
	rows    []sampledRow
	tallies []sampledTally
	groups  int                              // without a breakdown, all deliveries are in group 0
	values  [attributeDimension + 1][]string // by group; only of the dimensions that are grouped by
}

type sampledRow struct {
	seconds     int32 // of waiting in its status, or notStarted
	group       uint32
	status      model.Status
	stuck       bool
	promised    bool
	punctuality model.Punctuality
}

const notStarted = -1

// sampledTally counts closings or arrivals of one group and status.
type sampledTally struct {
	group  uint32
	n      int32
	status model.Status
	facts  tallied
}

func sampleOf(q *model.GroupQuery, p *partitionIndex) liveSample {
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
	filter := p.rows.attributes.filter(q.Attributes)
	var byAttribute *attributeGroups
	if q.ByAttribute != "" {
		byAttribute = p.rows.attributes.groups(q.ByAttribute)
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
		if byAttribute != nil {
			group = byAttribute.of(n)
		} else if len(q.By) == 0 {
			group = 0
		}
		if len(s.rows) == cap(s.rows) { // append grows by a quarter, which allocates five times the final size
			s.rows = append(make([]sampledRow, 0, min(2*len(s.rows)+16, p.rows.byID.Len())), s.rows...)
		}
		s.rows = append(s.rows, sampledRow{int32(seconds), group, r.status, judge.stuck(n), plan.promise != 0, judge.punctuality(n)})
	})
	if byAttribute != nil {
		s.values[attributeDimension] = byAttribute.texts()
		s.groups = len(s.values[attributeDimension])
	}
	return s
}

// addClosed adds the matching groups of a tally.
func (s *liveSample) addClosed(q *model.GroupQuery, tally *closedTally) {
	if len(q.By) > 0 && len(q.Where) == 0 {
		s.reserve(tally.groups.End())
	}
	tally.each(q.Where, q.ClosedSince, func(group uint32, counts closedCounts) {
		if len(q.By) == 0 {
			s.addClosings(0, 0, counts)
			return
		}
		s.addClosings(uint32(s.groups), len(s.tallies), counts)
		for a, value := range tally.values(group) {
			if s.values[a] != nil {
				s.values[a] = append(s.values[a], value)
			}
		}
		s.groups++
	})
}

// reserve makes room for further groups of closed deliveries, most of which have one or two tallies. Growing step by
// step took a tenth of a scrape.
func (s *liveSample) reserve(groups int) {
	s.tallies = slices.Grow(s.tallies, 2*groups)
	for a, values := range s.values {
		if values != nil {
			s.values[a] = slices.Grow(values, groups)
		}
	}
}

// addClosings adds counts to the newest group, whose closings begin at first.
func (s *liveSample) addClosings(group uint32, first int, counts closedCounts) {
	for _, c := range counts {
		i := slices.IndexFunc(s.tallies[first:], func(o sampledTally) bool { return o.status == c.status() && o.facts == c.facts() })
		if i < 0 {
			s.tallies = append(s.tallies, sampledTally{group, c.n, c.status(), c.facts()})
		} else {
			s.tallies[first+i].n += c.n
		}
	}
}

// addArrivals adds the matching live deliveries that have arrived in the window.
func (s *liveSample) addArrivals(q *model.GroupQuery, rows *liveRows) {
	wanted := rows.groupsWith(q.Where)
	for n, arrival := range rows.arrivals {
		r := &rows.rows[n]
		if !arrival.since(q.ClosedSince) || !wanted.has(r.group) {
			continue
		}
		group := r.group
		if len(q.By) == 0 {
			group = 0
		}
		s.tallies = append(s.tallies, sampledTally{group, 1, r.status, arrival.tallied()})
	}
}
