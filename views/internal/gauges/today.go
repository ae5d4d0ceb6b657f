package gauges

import (
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/codecs"
	"deliverystat/processors"
)

// today counts the deliveries of a snapshot that closed since local midnight. PromQL cannot derive that
// from the other gauges: it has no time zones, and closings also leave the window, or are reopened.
type today struct {
	*Collector
	counts   *codecs.Counts
	midnight int64
}

// collectToday exports nothing unless the window reaches back to midnight, because a part of the day
// would look like all of it. labelled is as in collectStuck.
func (c *Collector) collectToday(ch chan<- prometheus.Metric, counts *codecs.Counts, labelled []map[string]bool) {
	t := today{c, counts, codecs.StartOfDay(time.Now().In(c.cfg.Zone), c.cfg.Zone).UnixNano()}
	if w := counts.Window; w == nil || t.midnight < w.Since || t.midnight%int64(w.Step) != 0 {
		return
	}
	total := t.closedIn(counts.All)
	t.export(ch, c.closedToday, total)
	for i, own := range labelled {
		rest := maps.Clone(total) // a difference, so that only the values with their own series are read
		for value := range own {
			if value == otherValue {
				continue
			}
			group, _ := counts.Group(processors.DimensionScope(c.cfg.Dimensions[i], value))
			closed := t.closedIn(group)
			t.export(ch, c.closedTodayByDimension[i], closed, value)
			for status, n := range closed {
				rest[status] -= n
			}
		}
		if own[otherValue] {
			t.export(ch, c.closedTodayByDimension[i], rest, otherValue)
		}
	}
}

// closedIn returns the counts of a scope by terminal status.
func (t today) closedIn(scope codecs.ScopeCounts) map[string]int64 {
	_, closed := t.zeros()
	for _, n := range t.counts.Window.Narrow(scope, t.midnight).Counts {
		if n.Closed != 0 {
			closed[n.Status] = n.Closed
		}
	}
	return closed
}

func (t today) export(ch chan<- prometheus.Metric, desc *prometheus.Desc, closed map[string]int64, labels ...string) {
	for status, n := range closed {
		gauge(ch, desc, float64(n), append(labels, label(status), t.cfg.Zone.String())...)
	}
}
