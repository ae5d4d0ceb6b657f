package views

import (
	"cmp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/model"
)

// collectStuck exports the gauges that come from the index, unless it is stale, which it may be while the
// counts are not. labelled has, for each dimension, the values with their own series among the live
// counts. Using the same values lets queries divide the two.
func (c *Collector) collectStuck(ch chan<- prometheus.Metric, d *Deliveries, labelled []map[string]bool) {
	q := model.GroupQuery{Limits: c.cfg.Limits(), Now: time.Now().UnixNano(), Promises: d.HasPromises()}
	if q.Limits == nil {
		return
	}
	if len(labelled) == 0 && !q.Promises {
		c.collectStuckTotals(ch, d, &q)
		return
	}
	for i := range labelled {
		q.By = append(q.By, c.cfg.Dimensions[i:i+1])
	}
	q.Select = func(dimension model.Dimension, value string) bool {
		return labelled[slices.Index(c.cfg.Dimensions, dimension)][label(value)]
	}
	pairs := c.byPair != nil && len(labelled) > 0
	if pairs {
		q.By = append(q.By, []model.Dimension{model.Region, model.Service})
	}
	groups, ready := d.groups(&q)
	if !ready && q.Promises { // the others do not depend on the file of closed deliveries
		q.Promises = false
		groups, ready = d.groups(&q)
	}
	if !ready || !c.collectAge(ch, groups.At.Position) {
		return
	}
	c.byStatus(ch, c.stuck, groups.All, stuckOf)
	c.collectWaits(ch, d, q.Now, labelled)
	c.collectPromises(ch, &c.promises, groups.Promises)
	for i, own := range labelled {
		series := summedStats{}
		for value := range own {
			series.add([2]string{value}, &model.LiveGroup{Stays: make([]model.Stays, len(groups.All)), Promises: make([]model.PromiseCounts, len(groups.Promises))})
		}
		for _, g := range groups.By[i] {
			value := label(g.Values[0])
			if g.Others {
				value = otherValue
			}
			series.add([2]string{value}, &g)
		}
		for values, sum := range series {
			c.byStatus(ch, c.stuckByDimension[i], sum.Stays, stuckOf, values[0])
			c.collectPromises(ch, &c.promisesByDimension[i], sum.Promises, values[0])
		}
	}
	if pairs {
		c.collectPairs(ch, groups.By[len(labelled)])
	}
}

// collectStuckTotals is collectStuck without dimensions and promises, which needs no copy of the index.
func (c *Collector) collectStuckTotals(ch chan<- prometheus.Metric, d *Deliveries, q *model.GroupQuery) {
	at, known := d.Position()
	stuck, ready := d.Stuck(time.Unix(0, q.Now), q.Limits)
	if !known || !ready || !c.collectAge(ch, at) {
		return
	}
	stats := make([]model.Stays, len(stuck))
	for i, n := range stuck {
		stats[i].Stuck = int32(n)
	}
	c.byStatus(ch, c.stuck, stats, stuckOf)
	c.collectWaits(ch, d, q.Now, nil)
}

// collectAge exports the staleness of the index, and reports whether it is low enough to export its counts.
func (c *Collector) collectAge(ch chan<- prometheus.Metric, at model.Position) bool {
	_, staleness, known := c.cfg.Replica.Freshness.Of(at)
	if !known || staleness > c.cfg.MaxStaleness {
		return false
	}
	gauge(ch, c.stuckStaleness, staleness.Seconds())
	return true
}

// collectPairs exports the most frequent combinations of region and service, and the sum of the rest.
func (c *Collector) collectPairs(ch chan<- prometheus.Metric, groups []model.LiveGroup) {
	slices.SortFunc(groups, func(a, b model.LiveGroup) int {
		return cmp.Or(cmp.Compare(model.SumStays(b.Stays).Live, model.SumStays(a.Stays).Live), slices.Compare(a.Values[:], b.Values[:]))
	})
	series := summedStats{}
	for i, g := range groups {
		values := [2]string{otherValue, otherValue}
		if i < c.cfg.MaxValues {
			values = [2]string{label(g.Values[0]), label(g.Values[1])}
		}
		series.add(values, &g)
	}
	for values, sum := range series {
		c.byStatus(ch, c.byPair, sum.Stays, func(s model.Stays) int32 { return s.Live }, values[:]...)
		c.byStatus(ch, c.stuckByPair, sum.Stays, stuckOf, values[:]...)
		c.collectPromises(ch, &c.promisesByPair, sum.Promises, values[:]...)
	}
}

// summedStats sums the groups that have the same labels.
type summedStats map[[2]string]*model.LiveGroup

func (s summedStats) add(labels [2]string, g *model.LiveGroup) {
	sum := s[labels]
	if sum == nil {
		s[labels] = &model.LiveGroup{Stays: slices.Clone(g.Stays), Promises: slices.Clone(g.Promises)}
		return
	}
	for i := range g.Stays {
		sum.Stays[i].Live += g.Stays[i].Live
		sum.Stays[i].Stuck += g.Stays[i].Stuck
	}
	for i := range g.Promises {
		sum.Promises[i].Add(g.Promises[i])
	}
}

func stuckOf(s model.Stays) int32 { return s.Stuck }

// byStatus exports one series for each live status.
func (c *Collector) byStatus(ch chan<- prometheus.Metric, desc *prometheus.Desc, stats []model.Stays, value func(model.Stays) int32, labels ...string) {
	for i, s := range stats {
		if status := model.Status(i); !c.cfg.Lifecycle.Terminal(status) {
			gauge(ch, desc, float64(value(s)), append(slices.Clip(labels), c.cfg.Lifecycle.Name(status))...)
		}
	}
}
