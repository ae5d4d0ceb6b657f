package market

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/desk"
	"deliverystat/model"
)

// Week is how far the history of a market goes back: to the same weekday of last week.
const Week = 8 * day

const historyStep = 5 * time.Minute

// Past has the orders that precede the start of a market.
type Past struct {
	lifecycle *model.Lifecycle
	orders    []*order // in the order of their creation
	end       time.Time
}

// Newest returns the ID of the delivery that was created last.
func (p *Past) Newest() string { return p.orders[len(p.orders)-1].id }

// History yields the counts that a replica would have recorded, without their positions.
func (p *Past) History(s *counting.Settings, thresholds map[model.Status]time.Duration) iter.Seq[model.PastCounts] {
	return func(yield func(model.PastCounts) bool) {
		replay := &replay{lifecycle: p.lifecycle, thresholds: thresholds, future: p.orders, scopes: map[string]*scope{}}
		var complete []string
		for _, dimension := range s.Dimensions {
			if dimension != model.StoreID { // a replica would not record all stores either
				replay.dimensions, complete = append(replay.dimensions, dimension), append(complete, dimension.String())
			}
		}
		window := closings.NewLayout(p.lifecycle, s.Lateness, 0)
		for at := p.end.Add(-Week).Truncate(historyStep); at.Before(p.end.Add(-time.Minute)); at = at.Add(historyStep) {
			past := model.PastCounts{
				EventTime: at.UnixNano(), Window: s.Lateness,
				ClosedSince: window.Since(at.UnixNano(), model.None), Complete: strings.Join(complete, ","),
			}
			replay.advance(at, time.Unix(0, past.ClosedSince))
			replay.fill(&past, at)
			if !yield(past) {
				return
			}
		}
	}
}

// replay counts the orders at one time after another.
type replay struct {
	lifecycle  *model.Lifecycle
	thresholds map[model.Status]time.Duration
	dimensions []model.Dimension

	future, live []*order
	closed       []*order // within the window, in the order of their closing
	scopes       map[string]*scope
}

// scope has the counts of all deliveries, or of those with one value of a dimension.
type scope struct {
	closed   []int64           // by status
	ages     [][]time.Duration // of the live deliveries, by status
	promises model.PromiseCounts
}

func (r *replay) scopesOf(o *order, step int) (all []*scope) {
	names, dimensions := []string{model.AllScope}, o.dimensionsAt(step)
	for _, dimension := range r.dimensions {
		names = append(names, model.DimensionScope(dimension, dimensions[dimension]))
	}
	for _, name := range names {
		if r.scopes[name] == nil {
			r.scopes[name] = &scope{closed: make([]int64, r.lifecycle.Len()), ages: make([][]time.Duration, r.lifecycle.Len())}
		}
		all = append(all, r.scopes[name])
	}
	return all
}

// advance moves the orders from future to live to closed, and out of the window.
func (r *replay) advance(at, closedSince time.Time) {
	for ; len(r.future) > 0 && !r.future[0].created().After(at); r.future = r.future[1:] {
		r.live = append(r.live, r.future[0])
	}
	slices.SortFunc(r.live, func(a, b *order) int { return a.last().at.Compare(b.last().at) })
	for ; len(r.live) > 0 && !r.live[0].last().at.After(at); r.live = r.live[1:] {
		r.closed = append(r.closed, r.live[0])
		r.countClosed(r.live[0], 1)
	}
	for ; len(r.closed) > 0 && r.closed[0].last().at.Before(closedSince); r.closed = r.closed[1:] {
		r.countClosed(r.closed[0], -1)
	}
}

// countClosed adds a closed order to its scopes, or retracts it if n is -1.
func (r *replay) countClosed(o *order, n int32) {
	last, promises := o.last(), model.PromiseCounts{Closed: n}
	switch {
	case !r.lifecycle.Successful(last.status):
	case last.at.After(o.steps[0].promisedBy):
		promises.Arrived, promises.Late = n, n
	default:
		promises.Arrived, promises.OnTime = n, n
	}
	for _, s := range r.scopesOf(o, len(o.steps)-1) {
		s.closed[last.status] += int64(n)
		s.promises.Add(promises)
	}
}

// countLive counts the live orders anew.
func (r *replay) countLive(at time.Time) {
	for _, s := range r.scopes {
		clear(s.ages)
		s.promises.WithPromise, s.promises.Overdue, s.promises.AtRisk = 0, 0, 0
	}
	for _, o := range r.live {
		i := o.stepAt(at)
		current, promises := o.steps[i], model.PromiseCounts{WithPromise: 1}
		switch left := current.promisedBy.Sub(at); {
		case r.lifecycle.Return(current.status):
		case left < 0:
			promises.Overdue = 1
		case left < desk.DefaultMargin:
			promises.AtRisk = 1
		}
		age := max(0, min(at.Sub(current.at), at.Sub(o.startsAt)))
		for _, s := range r.scopesOf(o, i) {
			s.ages[current.status] = append(s.ages[current.status], age)
			s.promises.Add(promises)
		}
	}
}

// fill adds the counts of each scope to a point of the history.
func (r *replay) fill(past *model.PastCounts, at time.Time) {
	r.countLive(at)
	for _, name := range slices.Sorted(maps.Keys(r.scopes)) {
		s, counts := r.scopes[name], model.ScopeCounts{Scope: name}
		stays := make([]model.Stays, r.lifecycle.Len())
		for i, ages := range s.ages {
			status := model.Status(i)
			stays[i] = staysOf(ages, r.thresholds[status])
			if len(ages) > 0 || s.closed[i] > 0 {
				counts.Counts = append(counts.Counts, model.StatusCount{Status: r.lifecycle.Name(status), Live: int64(len(ages)), Closed: s.closed[i]})
			}
		}
		slices.SortFunc(counts.Counts, func(a, b model.StatusCount) int { return cmp.Compare(a.Status, b.Status) })
		past.Scopes = append(past.Scopes, counts)
		past.Stays = append(past.Stays, model.NewScopeStays(r.lifecycle, stays))
		past.Promises = append(past.Promises, s.promises)
	}
}

// staysOf returns the statistics of one status. Without a threshold, no delivery is stuck.
func staysOf(ages []time.Duration, threshold time.Duration) model.Stays {
	if len(ages) == 0 {
		return model.Stays{}
	}
	slices.Sort(ages)
	stays := model.Stays{Live: int32(len(ages)), Median: int32(ages[len(ages)/2].Seconds()), P90: int32(ages[len(ages)*9/10].Seconds())}
	if threshold > 0 {
		within, _ := slices.BinarySearch(ages, threshold)
		stays.Stuck = int32(len(ages) - within)
	}
	return stays
}
