package processors

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// Metrics are the metrics of the first stage. They change when an epoch is committed, so that
// a repeated epoch is counted once. Each replica counts only the partitions that it owns, so
// dashboards must add up all replicas.
type Metrics struct {
	events      [counting.NumResults]prometheus.Counter
	reread      prometheus.Counter
	forwarded   prometheus.Counter
	deadLetters map[model.Reason]prometheus.Counter
	reopened    prometheus.Counter
	abandoned   prometheus.Counter
	lost        prometheus.Counter
	delay       prometheus.Histogram
	repairs     repairMetric

	transitions *prometheus.CounterVec
	durations   durationVecs
	byLifecycle sync.Map // *statusSeries by version: during a rollout, the table may have other statuses than the process
}

// statusSeries are the series of one lifecycle.
type statusSeries struct {
	transitions []prometheus.Counter  // as in epochStats
	durations   []prometheus.Observer // by rank of the status
}

// NoStatus is the label in transitions_total for the status before the first event, and after
// the delivery was evicted. No status can have this name, because statuses are upper case.
const NoStatus = "none"

// delayBuckets returns buckets in seconds, from the delay of a healthy pipeline to one day.
func delayBuckets() []float64 {
	return []float64{.05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300, 1800, 7200, 86400}
}

// NewMetrics registers the metrics with reg, which may be nil. All series exist from the start
// with value 0, so that Prometheus sees the first increase.
func NewMetrics(reg prometheus.Registerer, l *model.Lifecycle) *Metrics {
	f := promauto.With(reg)
	events := f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_events_total",
		Help: "Records read from the input, by result. Counted at commit; sum over replicas.",
	}, []string{"result"})
	deadLetters := f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_dead_letters_total",
		Help: "Input and source records that were rejected and written to the dead letter topic, by reason.",
	}, []string{"reason"})
	transitions := f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_transitions_total",
		Help: "Status transitions of deliveries. A first event counts as from=none, and an eviction as to=none.",
	}, []string{"from", "to"})
	m := &Metrics{
		deadLetters: map[model.Reason]prometheus.Counter{},
		reread:      events.WithLabelValues("reread"),
		repairs:     newRepairMetric(f),
		transitions: transitions,
		durations:   newDurationVecs(f),
		forwarded: f.NewCounter(prometheus.CounterOpts{
			Name: "deliverystat_events_forwarded_total",
			Help: "Events with another key or partition that were copied to the partition of their delivery.",
		}),
		reopened: f.NewCounter(prometheus.CounterOpts{
			Name: "deliverystat_reopened_total",
			Help: "Closed deliveries reopened by a newer event.",
		}),
		abandoned: f.NewCounter(prometheus.CounterOpts{
			Name: "deliverystat_abandoned_total",
			Help: "Deliveries closed as abandoned because they had no event for --abandon-after.",
		}),
		lost: f.NewCounter(prometheus.CounterOpts{
			Name: "deliverystat_input_lost_total",
			Help: "Input offsets that were deleted from the log before they were read.",
		}),
		delay: f.NewHistogram(prometheus.HistogramOpts{
			Name:                            "deliverystat_event_delay_seconds",
			Help:                            "Time from the event time of an applied event to the commit of its effect.",
			Buckets:                         delayBuckets(),
			NativeHistogramBucketFactor:     1.1,
			NativeHistogramMaxBucketNumber:  100,
			NativeHistogramMinResetDuration: time.Hour,
		}),
	}
	for r := range counting.NumResults {
		m.events[r] = events.WithLabelValues(r.String())
	}
	for _, r := range model.Reasons() {
		m.deadLetters[r] = deadLetters.WithLabelValues(string(r))
	}
	m.seriesOf(l)
	return m
}

// seriesOf returns the series of a lifecycle, and creates them at the first call.
func (m *Metrics) seriesOf(l *model.Lifecycle) *statusSeries {
	if known, ok := m.byLifecycle.Load(l.Version()); ok {
		return known.(*statusSeries)
	}
	series := &statusSeries{durations: m.durations.byRank(l)}
	names := []string{NoStatus}
	for s := range l.Len() {
		names = append(names, l.Name(model.Status(s)))
	}
	for _, from := range names {
		for _, to := range names {
			if from == to {
				series.transitions = append(series.transitions, nil)
				continue
			}
			series.transitions = append(series.transitions, m.transitions.WithLabelValues(from, to))
		}
	}
	m.byLifecycle.Store(l.Version(), series)
	return series
}

// add counts a committed epoch.
func (m *Metrics) add(s *epochStats, now time.Time) {
	for r, n := range s.results {
		m.events[r].Add(float64(n))
	}
	m.reread.Add(float64(s.reread))
	m.forwarded.Add(float64(s.forwarded))
	for reason, n := range s.reasons {
		m.deadLetters[reason].Add(float64(n))
	}
	series := m.seriesOf(s.lifecycle)
	for i, n := range s.transitions {
		if n > 0 {
			series.transitions[i].Add(float64(n))
		}
	}
	m.repairs.add(s.repairs)
	m.reopened.Add(float64(s.reopened))
	m.abandoned.Add(float64(s.abandoned))
	m.lost.Add(float64(s.lost))
	for _, t := range s.applied {
		m.delay.Observe(time.Duration(now.UnixNano() - t).Seconds())
	}
	for _, d := range s.durations {
		series.durations[d.status].Observe(d.length.Seconds())
	}
}

// noStatus is the index of NoStatus in moves.
const noStatus = -1

// epochStats are the numbers of one epoch. They are added to the metrics at its commit.
type epochStats struct {
	lifecycle   *model.Lifecycle
	statuses    int
	abandon     model.Status
	results     [counting.NumResults]int64
	reasons     map[model.Reason]int64
	transitions []int64 // (from+1) * (statuses+1) + to + 1
	reread      int64
	forwarded   int64
	reopened    int64
	abandoned   int64
	lost        int64
	repairs     records.RepairCounts
	applied     []int64 // event times
	durations   []duration
}

func newEpochStats(l *model.Lifecycle) epochStats {
	n := l.Len()
	return epochStats{
		lifecycle:   l,
		statuses:    n,
		abandon:     l.Abandoned(),
		reasons:     map[model.Reason]int64{},
		transitions: make([]int64, (n+1)*(n+1)),
	}
}

func (s *epochStats) reset() {
	clear(s.reasons)
	clear(s.transitions)
	*s = epochStats{
		lifecycle: s.lifecycle, statuses: s.statuses, abandon: s.abandon,
		reasons: s.reasons, transitions: s.transitions, applied: s.applied[:0], durations: s.durations[:0],
	}
}

func (s *epochStats) count(v *counting.Verdict, occurredAt int64) {
	s.results[v.Result]++
	if v.Result == counting.Applied {
		s.applied = append(s.applied, occurredAt)
	}
	if v.Reason != "" {
		s.reasons[v.Reason]++
	}
}

// countAsReread moves the last record, unless it was rejected, to a result of its own: it is no new
// traffic, and its age is no delay.
func (s *epochStats) countAsReread(v *counting.Verdict) {
	if v.Reason != "" {
		return
	}
	s.results[v.Result]--
	if s.reread++; v.Result == counting.Applied {
		s.applied = s.applied[:len(s.applied)-1]
	}
}

// transition counts a change of the status in which a delivery is counted. Either may be noStatus.
func (s *epochStats) transition(from, to int) {
	if from == to {
		return
	}
	s.transitions[(from+1)*(s.statuses+1)+to+1]++
	if to == int(s.abandon) {
		s.abandoned++
	}
}

// counted returns the status in which a delivery is counted, or noStatus.
func counted(st counting.RowState) int {
	if st.Removed {
		return noStatus
	}
	return int(st.Status)
}

// metered returns the status of e for the metric of the transitions. That has already counted both the closing and the
// eviction of a recalled delivery.
func (e *entry) metered() int {
	if e.recalled {
		return noStatus
	}
	return counted(e.state())
}

// repairMetric counts repairs in the input and in the sources.
type repairMetric struct{ fields *prometheus.CounterVec }

func newRepairMetric(f promauto.Factory) repairMetric {
	m := repairMetric{f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_invalid_attributes_total",
		Help: "Invalid optional fields of accepted events, by field and action: trimmed or dropped. Counted at commit; sum over replicas.",
	}, []string{"field", "action"})}
	m.add(records.RepairCounts{input.AllRepairs | input.ScheduleRepairs | input.ClosingRepairs | input.AttributeRepairs: 0})
	return m
}

func (m repairMetric) add(counts records.RepairCounts) {
	for repairs, n := range counts {
		for field, action := range repairs.All() {
			m.fields.WithLabelValues(field, action).Add(float64(n))
		}
	}
}
