package notifier

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/internal/domain/notify"
)

func (w *Writer) registerMetrics() {
	f := promauto.With(w.cfg.Registerer)
	f.NewGauge(prometheus.GaugeOpts{
		Name: "deliverystat_notification_delay_seconds",
		Help: "The value of --notify-delay. Only processors with --notify export it.",
	}).Set(w.cfg.Delay.Seconds())
	w.written = f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_notifications_total",
		Help: "Notifications that this replica has committed.",
	}, []string{"kind", "state"})
	for _, kind := range notify.Kinds() {
		w.written.WithLabelValues(kind, notify.Raised)
		w.written.WithLabelValues(kind, notify.Cleared)
	}
	lag := prometheus.NewDesc("deliverystat_notification_lag_seconds",
		"How far the clock of the notifications is behind the wall clock, including --notify-delay. Only the writer exports it.", nil, nil)
	open := prometheus.NewDesc("deliverystat_notifications_open",
		"Notifications that were raised and not cleared. Only the writer exports it.", []string{"kind"}, nil)
	w.cfg.Registerer.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		s := w.update(func(*status) {})
		if !s.judged.IsZero() {
			ch <- prometheus.MustNewConstMetric(lag, prometheus.GaugeValue, time.Since(s.judged).Seconds())
		}
		for k, n := range s.open {
			ch <- prometheus.MustNewConstMetric(open, prometheus.GaugeValue, float64(n), notify.Kinds()[k])
		}
	}))
}
