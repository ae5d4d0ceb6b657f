package views

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/model"
	"deliverystat/views/internal/index"
)

// waitAges returns the ages by which waiting deliveries are counted, and their label values. They are fixed, so that no
// change of a threshold moves an alert. They are few, because each adds a series for each status and region.
func waitAges() (ages []time.Duration, labels []string) {
	return []time.Duration{5 * time.Minute, 10 * time.Minute, 30 * time.Minute, 2 * time.Hour, 24 * time.Hour},
		[]string{"5m", "10m", "30m", "2h", "1d"}
}

// collectWaits exports how many live deliveries are older than each age. labelled is as for collectStuck.
func (c *Collector) collectWaits(ch chan<- prometheus.Metric, d *Deliveries, now int64, labelled []map[string]bool) {
	ages, _ := waitAges()
	statuses := c.cfg.Lifecycle.Len()
	byRegion, others := map[string]index.Waits{}, index.NewWaits(statuses, len(ages))
	if i := slices.Index(c.cfg.Dimensions, model.Region); i >= 0 && labelled != nil {
		for region := range labelled[i] {
			byRegion[region] = index.NewWaits(statuses, len(ages))
		}
	}
	locked := d.index.Lock(d.table.Partitions())
	if locked == nil {
		return
	}
	locked.CountWaits(now, ages, func(region string) index.Waits {
		if own := byRegion[label(region)]; own != nil {
			return own
		}
		if sum := byRegion[otherValue]; sum != nil {
			return sum
		}
		return others // no region is counted, or the index has one that the counts lack so far
	})
	locked.Unlock()

	total := others
	for region, waits := range byRegion {
		c.exportWaits(ch, c.waitingByRegion, waits, region)
		for status := range waits {
			for age, n := range waits[status] {
				total[status][age] += n
			}
		}
	}
	c.exportWaits(ch, c.waiting, total)
}

// exportWaits exports one series for each live status and age.
func (c *Collector) exportWaits(ch chan<- prometheus.Metric, desc *prometheus.Desc, waits index.Waits, labels ...string) {
	_, ages := waitAges()
	for i, byAge := range waits {
		if status := model.Status(i); !c.cfg.Lifecycle.Terminal(status) {
			for age, n := range byAge {
				gauge(ch, desc, float64(n), append(slices.Clip(labels), c.cfg.Lifecycle.Name(status), ages[age])...)
			}
		}
	}
}
