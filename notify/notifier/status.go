package notifier

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/codecs"
	"deliverystat/notify"
)

// status is what the metrics and /readyz show. It is zero unless the process is the owner.
type status struct {
	judged  time.Time            // [notify.State.CheckedUntil] of the last complete round
	sources map[string]time.Time // the clocks of that round
	open    []int                // by kind; nil before the first complete round
	pauses  []notify.Pause
	problem string
}

// Problem returns why this process writes no notifications or late ones although it should, or "".
func (w *Writer) Problem() string { return w.status.Load().problem }

// report sets the problem, and the clock unless that is zero. It returns the previous problem. Without any clock, the lag
// counts from the first call, so that it also grows while notifications are off.
func (w *Writer) report(problem string, clock time.Time) (previous string) {
	s := w.status.Load()
	next := &status{judged: cmp.Or(clock, s.judged, time.Now().Add(-w.cfg.Delay)), sources: s.sources, open: s.open, problem: problem}
	if problem != "" {
		next.pauses = []notify.Pause{{Cause: notify.Failure}}
	}
	w.status.Store(next)
	return s.problem
}

// notableLag is how far the processors may be behind without a pause.
const notableLag = 5 * time.Minute

// completed sets the status after a complete round, and logs when a pause begins or ends.
func (w *Writer) completed(state *notify.State, r *Replica) {
	open, before := state.Open(), w.status.Load()
	s := &status{judged: cmp.Or(state.CheckedUntil(), before.judged), sources: state.SourceClocks(), open: open[:]}
	if pause := state.Paused(); pause.Cause != "" {
		s.pauses = append(s.pauses, pause)
	} else if r.Now.Sub(s.judged) > w.cfg.Delay+notableLag {
		s.pauses = append(s.pauses, notify.Pause{Cause: notify.Backlog})
	}
	s.pauses = append(s.pauses, r.Outages(w.cfg.Topics.Events)...)
	var problems []string
	for _, pause := range s.pauses {
		problems = append(problems, pause.String())
		if !slices.Contains(before.pauses, pause) {
			w.cfg.Logger.Info("notifications paused", "cause", pause.Cause, "detail", pause.String())
		}
	}
	s.problem = strings.Join(problems, "; ")
	w.status.Store(s)
	if len(s.pauses) == 0 && len(before.pauses) > 0 && !before.hasPause(notify.Failure) {
		w.cfg.Logger.Info("notifications resumed")
	}
}

func (s *status) hasPause(cause notify.Cause) bool {
	return slices.ContainsFunc(s.pauses, func(p notify.Pause) bool { return p.Cause == cause })
}

// The values of the label safety.
const (
	safe      = "safe"
	inDoubt   = "in_doubt"
	backdated = "backdated"
)

// count adds a committed record to the metrics.
func (w *Writer) count(n *codecs.Notification) {
	w.written.WithLabelValues(n.Kind, n.State).Inc()
	switch {
	case n.State != notify.Raised:
	case n.Safe:
		w.raised.WithLabelValues(safe).Inc()
	case n.Backdated:
		w.raised.WithLabelValues(backdated).Inc()
	default:
		w.raised.WithLabelValues(inDoubt).Inc()
	}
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
	w.raised = f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_notifications_raised_total",
		Help: "Raised records that this replica has committed. Services page only for the safe ones.",
	}, []string{"safety"})
	for _, safety := range []string{safe, inDoubt, backdated} {
		w.raised.WithLabelValues(safety)
	}
	lag := prometheus.NewDesc("deliverystat_notification_lag_seconds",
		"How far the writer and the processors keep the notifications behind the wall clock, including --notify-delay. Only the writer exports it.", nil, nil)
	sourceLag := prometheus.NewDesc("deliverystat_notification_source_lag_seconds",
		"How far the notification clock of this source is behind the wall clock, including --notify-delay. "+
			"The source is empty for the input. Only the writer exports it.", []string{"source"}, nil)
	open := prometheus.NewDesc("deliverystat_notifications_open",
		"Notifications that were raised and not cleared. Only the writer exports it.", []string{"kind"}, nil)
	paused := prometheus.NewDesc("deliverystat_notifications_paused",
		"1 while this is a cause for which notifications are late. Only the writer exports it.", []string{"cause"}, nil)
	w.cfg.Registerer.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		s := w.status.Load()
		if !s.judged.IsZero() {
			ch <- prometheus.MustNewConstMetric(lag, prometheus.GaugeValue, time.Since(s.judged).Seconds())
			for _, cause := range notify.Causes() {
				var active float64
				if s.hasPause(cause) {
					active = 1
				}
				ch <- prometheus.MustNewConstMetric(paused, prometheus.GaugeValue, active, string(cause))
			}
		}
		for source, clock := range s.sources {
			ch <- prometheus.MustNewConstMetric(sourceLag, prometheus.GaugeValue, time.Since(clock).Seconds(), source)
		}
		for k, n := range s.open {
			ch <- prometheus.MustNewConstMetric(open, prometheus.GaugeValue, float64(n), notify.Kinds()[k])
		}
	}))
}
