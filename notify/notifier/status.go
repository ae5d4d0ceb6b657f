package notifier

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/codecs"
	"deliverystat/notify"
)

// status is what the metrics and /readyz show. It is zero unless the process is the owner.
type status struct {
	judged  time.Time // the clock of the last complete round
	open    []int     // by kind; nil before the first complete round
	pause   notify.Pause
	problem string
}

// Problem returns why this process writes no notifications or late ones although it should, or "".
func (w *Writer) Problem() string { return w.status.Load().problem }

// report sets the problem, and the clock unless that is zero. It returns the previous problem. Without any clock, the lag
// counts from the first call, so that it also grows while notifications are off.
func (w *Writer) report(problem string, clock time.Time) (previous string) {
	s := w.status.Load()
	next := &status{judged: cmp.Or(clock, s.judged, time.Now().Add(-w.cfg.Delay)), open: s.open, problem: problem}
	if problem != "" {
		next.pause.Cause = notify.Failure
	}
	w.status.Store(next)
	return s.problem
}

// notableLag is longer than the usual time between two events of a busy source.
const notableLag = 5 * time.Minute

// completed sets the status after a complete round, and logs when a pause begins or ends.
func (w *Writer) completed(state *notify.State, r *Replica) {
	open, before := state.Open(), w.status.Load()
	s := &status{judged: cmp.Or(state.Clock(), before.judged), open: open[:], pause: state.Paused()}
	recent := func(clock time.Time) bool { return r.Now.Sub(clock) <= w.cfg.Delay+notableLag }
	switch {
	case s.pause.Cause != "", recent(s.judged):
	case recent(s.judged.Add(r.UsualLag)):
		s.pause.Cause = notify.SourceDelayed
	case recent(state.EstimatedClock().Add(r.UsualLag)):
		s.pause.Cause = notify.CatchingUp
	case r.Awaited.Cause != "" && r.Now.Sub(r.ReadUntil) <= notableLag:
		s.pause = r.Awaited
	default:
		s.pause.Cause = notify.Backlog
	}
	if s.pause.Cause != "" && s.pause.Cause != notify.SourceDelayed {
		s.problem = s.pause.String()
	}
	w.status.Store(s)
	switch {
	case s.pause == before.pause:
	case s.pause.Cause != "":
		w.cfg.Logger.Info("notifications paused", "cause", s.pause.Cause, "detail", s.pause.String())
	case before.pause.Cause != notify.Failure:
		w.cfg.Logger.Info("notifications resumed")
	}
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
		"How far the clock of the notifications is behind the wall clock, including --notify-delay. Only the writer exports it.", nil, nil)
	open := prometheus.NewDesc("deliverystat_notifications_open",
		"Notifications that were raised and not cleared. Only the writer exports it.", []string{"kind"}, nil)
	paused := prometheus.NewDesc("deliverystat_notifications_paused",
		"1 while this is the cause for which notifications are late. Only the writer exports it.", []string{"cause"}, nil)
	w.cfg.Registerer.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		s := w.status.Load()
		if !s.judged.IsZero() {
			ch <- prometheus.MustNewConstMetric(lag, prometheus.GaugeValue, time.Since(s.judged).Seconds())
			for _, cause := range notify.Causes() {
				var active float64
				if cause == s.pause.Cause {
					active = 1
				}
				ch <- prometheus.MustNewConstMetric(paused, prometheus.GaugeValue, active, string(cause))
			}
		}
		for k, n := range s.open {
			ch <- prometheus.MustNewConstMetric(open, prometheus.GaugeValue, float64(n), notify.Kinds()[k])
		}
	}))
}
