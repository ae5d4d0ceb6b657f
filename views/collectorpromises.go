package views

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/model"
)

// promiseGauges are the gauges of promises for one grouping.
type promiseGauges struct {
	promised, overdue, atRisk, successful *prometheus.Desc
}

// newPromiseGauges describes the gauges by some dimensions, or by none.
func newPromiseGauges(global func(name, help string, labels ...string) *prometheus.Desc, dimensions ...string) promiseGauges {
	suffix, by := "", "."
	if len(dimensions) > 0 {
		suffix = "_by_" + strings.Join(dimensions, "_and_")
		by = ", for the same values as deliverystat_deliveries" + suffix + "."
	}
	desc := func(name, help, label string) *prometheus.Desc {
		return global(name+"_deliveries"+suffix, help+by, append(slices.Clip(dimensions), label)...)
	}
	return promiseGauges{
		promised:   desc("promised", "Live deliveries that have a promised time", "status"),
		overdue:    desc("overdue", "Live deliveries past their latest promise, by the replica's clock", "status"),
		atRisk:     desc("at_risk", "Live deliveries within the margin of their latest promise, by the replica's clock", "status"),
		successful: desc("successful", "Deliveries that arrived within the window: on_time or late by their first promise, or none if that is unknown", "promise"),
	}
}

// collectPromises exports promise counts by rank, if there are any.
func (c *Collector) collectPromises(ch chan<- prometheus.Metric, g *promiseGauges, byRank []model.PromiseCounts, labels ...string) {
	if len(byRank) == 0 {
		return
	}
	export := func(desc *prometheus.Desc, n int32, label string) {
		gauge(ch, desc, float64(n), append(slices.Clip(labels), label)...)
	}
	for i, counts := range byRank {
		if status, l := model.Status(i), c.cfg.Lifecycle; !l.Terminal(status) {
			export(g.promised, counts.WithPromise, l.Name(status))
			export(g.overdue, counts.Overdue, l.Name(status))
			export(g.atRisk, counts.AtRisk, l.Name(status))
		}
	}
	all := model.SumPromises(byRank) // a delivery that has arrived can have any status since
	export(g.successful, all.OnTime, model.OnTime.String())
	export(g.successful, all.Late, model.Late.String())
	export(g.successful, all.Arrived-all.OnTime-all.Late, "none")
}
