package views

import (
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/model"
)

// collectToday exports the deliveries of a snapshot that closed since local midnight. PromQL cannot derive that
// from the other gauges: it has no time zones, and closings also leave the window, or are reopened.
//
// It exports nothing unless the window reaches back to midnight, because a part of the day
// would look like all of it. labelled is as in collectStuck.
func (c *Collector) collectToday(ch chan<- prometheus.Metric, counts *model.Counts, labelled []map[string]bool) {
	midnight := model.StartOfDay(time.Now().In(c.cfg.Zone), c.cfg.Zone).UnixNano()
	if w := counts.Window; w == nil || midnight < w.Since || midnight%int64(w.Step) != 0 {
		return
	}
	closedIn := func(scope model.ScopeCounts) map[string]int64 {
		_, closed := c.byName(counts.Window.Narrow(scope, midnight))
		return closed
	}
	export := func(desc *prometheus.Desc, closed map[string]int64, labels ...string) {
		for status, n := range closed {
			gauge(ch, desc, float64(n), append(labels, label(status), c.cfg.Zone.String())...)
		}
	}
	total := closedIn(counts.All)
	export(c.closedToday, total)
	for i, own := range labelled {
		rest := maps.Clone(total) // a difference, so that only the values with their own series are read
		for value := range own {
			if value == otherValue {
				continue
			}
			group, _ := counts.Group(model.DimensionScope(c.cfg.Dimensions[i], value))
			closed := closedIn(group)
			export(c.closedTodayByDimension[i], closed, value)
			for status, n := range closed {
				rest[status] -= n
			}
		}
		if own[otherValue] {
			export(c.closedTodayByDimension[i], rest, otherValue)
		}
	}
}
