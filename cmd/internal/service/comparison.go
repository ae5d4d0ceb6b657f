package service

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// comparisonMetrics registers the gauges of reconcile --record. A deployment that has never recorded has none of them.
func (s *Service) comparisonMetrics() {
	comparedAt := prometheus.NewDesc("deliverystat_comparison_timestamp_seconds",
		"Time of the database export that reconcile --record last compared with the counts. Absent until then.", nil, nil)
	differences := prometheus.NewDesc("deliverystat_comparison_differences",
		"Deliveries that differed in the last recorded comparison with the database. Absent until then.", nil, nil)
	repaired := prometheus.NewDesc("deliverystat_comparison_repaired",
		"Deliveries that the last recorded comparison with the database has corrected. Absent until then.", nil, nil)
	overdue := prometheus.NewDesc("deliverystat_comparison_overdue",
		"1 if three promised comparisons with the database in a row are missing. Absent until one is recorded.", nil, nil)
	s.registry.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		r := s.desk.InForce().State.Comparison()
		if r == nil {
			return
		}
		var missed float64
		if r.Overdue(time.Now()) {
			missed = 1
		}
		ch <- prometheus.MustNewConstMetric(overdue, prometheus.GaugeValue, missed)
		if !r.ComparedAt.IsZero() {
			ch <- prometheus.MustNewConstMetric(comparedAt, prometheus.GaugeValue, float64(r.ComparedAt.Unix()))
			ch <- prometheus.MustNewConstMetric(differences, prometheus.GaugeValue, float64(r.Differences()))
			ch <- prometheus.MustNewConstMetric(repaired, prometheus.GaugeValue, float64(r.Repaired))
		}
	}))
}
