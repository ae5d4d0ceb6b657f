package processors

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/codecs"
	"deliverystat/processors/internal/records"
)

// repairMetric counts repairs in the input and in the sources.
type repairMetric struct{ fields *prometheus.CounterVec }

func newRepairMetric(f promauto.Factory) repairMetric {
	m := repairMetric{f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_invalid_attributes_total",
		Help: "Invalid optional fields of accepted events, by field and action: trimmed or dropped. Counted at commit; sum over replicas.",
	}, []string{"field", "action"})}
	m.add(records.RepairCounts{codecs.AllRepairs | codecs.ScheduleRepairs: 0})
	return m
}

func (m repairMetric) add(counts records.RepairCounts) {
	for repairs, n := range counts {
		for field, action := range repairs.All() {
			m.fields.WithLabelValues(field, action).Add(float64(n))
		}
	}
}
