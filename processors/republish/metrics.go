package republish

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// Metrics counts what was republished in this process, by source. Each
// owner counts its own partitions: sum over replicas.
type Metrics struct {
	records *prometheus.CounterVec
	lost    *prometheus.CounterVec
	delay   *prometheus.HistogramVec

	deadLetters map[model.Reason]prometheus.Counter // those of latest-delivery, as the repairs
	addRepairs  func(records.RepairCounts)
}

// NewMetrics registers the metrics with reg, which may be nil.
func NewMetrics(reg prometheus.Registerer, sources []string, delayBuckets []float64, deadLetters map[model.Reason]prometheus.Counter, addRepairs func(records.RepairCounts)) *Metrics {
	f := promauto.With(reg)
	m := &Metrics{
		deadLetters: deadLetters, addRepairs: addRepairs,
		records: f.NewCounterVec(prometheus.CounterOpts{
			Name: "deliverystat_source_events_total",
			Help: "Records read from a source, by result. Counted at commit; sum over replicas.",
		}, []string{"source", "result"}),
		lost: f.NewCounterVec(prometheus.CounterOpts{
			Name: "deliverystat_source_lost_total",
			Help: "Source offsets that were deleted from the log before they were read.",
		}, []string{"source"}),
		delay: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:                            "deliverystat_source_delay_seconds",
			Help:                            "Time from the event time of a republished event to its commit, by source.",
			Buckets:                         delayBuckets,
			NativeHistogramBucketFactor:     1.1,
			NativeHistogramMaxBucketNumber:  100,
			NativeHistogramMinResetDuration: time.Hour,
		}, []string{"source"}),
	}
	for _, s := range sources {
		for _, result := range []string{"republished", counting.Ignored.String(), counting.Rejected.String()} {
			m.records.WithLabelValues(s, result)
		}
		m.lost.WithLabelValues(s)
		m.delay.WithLabelValues(s)
	}
	return m
}

// add counts the events of a committed epoch.
func (m *Metrics) add(source string, ep *epoch, now time.Time) {
	m.records.WithLabelValues(source, "republished").Add(float64(len(ep.events) - ep.doubts))
	m.records.WithLabelValues(source, counting.Ignored.String()).Add(float64(ep.ignored))
	m.records.WithLabelValues(source, counting.Rejected.String()).Add(float64(len(ep.deadLetters)))
	for i := range ep.deadLetters {
		m.deadLetters[ep.deadLetters[i].Verdict.Reason].Inc()
	}
	m.addRepairs(ep.repairs)
	m.lost.WithLabelValues(source).Add(float64(ep.lost))
	delay := m.delay.WithLabelValues(source)
	for i := range ep.events {
		if at := ep.events[i].occurredAt; at != 0 { // a replacement has none, and neither has a doubt
			delay.Observe(now.Sub(time.Unix(0, at)).Seconds())
		}
	}
}
