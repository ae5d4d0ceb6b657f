package notifier

import (
	"cmp"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/internal/notify"
)

// status is what the metrics and /readyz show. It is zero unless the process is the owner.
type status struct {
	judged  time.Time // the clock of the last complete round
	open    []int     // by kind; nil before the first complete round
	problem string
}

// Problem returns why this process writes no notifications or late ones although it should, or "".
func (w *Writer) Problem() string { return w.status.Load().problem }

// report sets the problem, and the clock unless that is zero. It returns the previous problem. Without any clock, the lag
// counts from the first call, so that it also grows while notifications are off.
func (w *Writer) report(problem string, clock time.Time) (previous string) {
	s := w.status.Load()
	w.status.Store(&status{cmp.Or(clock, s.judged, time.Now().Add(-w.cfg.Delay)), s.open, problem})
	return s.problem
}

// notableLag is longer than the usual time between two events of a busy source.
const notableLag = 5 * time.Minute

// completed sets the status after a complete round.
func (w *Writer) completed(state *notify.State, r *Replica) {
	open := state.Open()
	s := &status{judged: cmp.Or(state.Clock(), w.status.Load().judged), open: open[:]}
	switch {
	case r.Now.Sub(s.judged) <= w.cfg.Delay+notableLag:
	case r.Awaited != "" && r.Now.Sub(r.ReadUntil) <= notableLag:
		s.problem = fmt.Sprintf("notifications wait for topic %s, whose newest event is from %s", r.Awaited, r.CompleteUntil.UTC().Format(time.RFC3339))
	default:
		s.problem = "notifications wait for events that have not been processed yet"
	}
	w.status.Store(s)
}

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
		s := w.status.Load()
		if !s.judged.IsZero() {
			ch <- prometheus.MustNewConstMetric(lag, prometheus.GaugeValue, time.Since(s.judged).Seconds())
		}
		for k, n := range s.open {
			ch <- prometheus.MustNewConstMetric(open, prometheus.GaugeValue, float64(n), notify.Kinds()[k])
		}
	}))
}
