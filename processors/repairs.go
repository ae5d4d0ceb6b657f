package processors

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/codecs"
	"deliverystat/internal/domain/counting"
)

// repairCounts are the events of one epoch with invalid optional fields, by what was repaired.
type repairCounts map[codecs.Repairs]int64

func (c *repairCounts) count(d *codecs.Decoded, v *counting.Verdict) {
	if d.Repairs == 0 || v.Reason != "" {
		return
	}
	if *c == nil {
		*c = repairCounts{}
	}
	(*c)[d.Repairs]++
}

// repairMetric counts repairs in the input and in the sources.
type repairMetric struct{ fields *prometheus.CounterVec }

func newRepairMetric(f promauto.Factory) repairMetric {
	m := repairMetric{f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_invalid_attributes_total",
		Help: "Invalid optional fields of accepted events, by field and action: trimmed or dropped. Counted at commit; sum over replicas.",
	}, []string{"field", "action"})}
	m.add(repairCounts{codecs.AllRepairs | codecs.ScheduleRepairs: 0})
	return m
}

func (m repairMetric) add(counts repairCounts) {
	for repairs, n := range counts {
		for field, action := range repairs.All() {
			m.fields.WithLabelValues(field, action).Add(float64(n))
		}
	}
}
