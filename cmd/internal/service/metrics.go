package service

import (
	"cmp"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors"
)

// metrics registers what every replica exports.
func (s *Service) metrics() {
	s.registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	f := promauto.With(s.registry)
	f.NewGaugeVec(prometheus.GaugeOpts{
		Name: "deliverystat_build_info",
		Help: "Build information; always 1.",
	}, []string{"version", "revision", "goversion"}).WithLabelValues(s.o.Build.Version, s.o.Build.Revision, s.o.Build.GoVersion).Set(1)
	f.NewGaugeVec(prometheus.GaugeOpts{
		Name: "deliverystat_replica_info",
		Help: "Instance ID of this replica; always 1. Several series with one instance_id indicate a duplicate ID.",
	}, []string{"instance_id"}).WithLabelValues(s.o.Name()).Set(1)
	sourcesHash := ""
	if s.o.Has(config.RoleProcessors) {
		sourcesHash = fmt.Sprintf("%016x", s.sourcesHash)
	}
	f.NewGaugeVec(prometheus.GaugeOpts{
		Name: "deliverystat_settings_info",
		Help: "Hashes of the counting settings and, with the processors role, of the sources and their profiles; always 1. Replicas of one deployment must agree.",
	}, []string{"hash", "sources_hash"}).WithLabelValues(fmt.Sprintf("%016x", s.settings.Hash()), sourcesHash).Set(1)
	s.statusMetrics(f)
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "deliverystat_ready",
		Help: "1 while /readyz returns 200: this replica has recovered and is not shutting down.",
	}, func() float64 {
		if s.Ready() {
			return 1
		}
		return 0
	})
	s.rejectionMetrics(f)
	s.diskMetrics()
	if !s.o.Has(config.RoleProcessors) {
		return
	}
	groups := []string{s.topics.DeliveryGroup, s.topics.CountsGroup}
	sources := s.o.Names()
	for _, source := range sources {
		groups = append(groups, s.topics.NormalizeGroup(source))
	}
	s.throttlingMetrics(f, groups)
	s.observer = newObserver(f, groups)
	s.counted = processors.NewMetrics(s.registry, s.settings.Lifecycle)
	if len(sources) > 0 {
		s.republished = processors.NewSourceMetrics(s.registry, sources, s.counted)
	}
}

// statusMetrics describes the lifecycle, so that a dashboard can order and name the statuses of
// any profile. Ranks have three digits because label values sort as text.
func (s *Service) statusMetrics(f promauto.Factory) {
	info := f.NewGaugeVec(prometheus.GaugeOpts{
		Name: "deliverystat_status_info",
		Help: "Rank in the lifecycle, English label and kind of each status; always 1. The same on every replica.",
	}, []string{"status", "rank", "status_label", "terminal"})
	for rank := range s.settings.Lifecycle.Len() {
		status := s.settings.Lifecycle.Info(model.Status(rank))
		info.WithLabelValues(status.Name, fmt.Sprintf("%03d", rank), cmp.Or(status.Labels["en"], status.Name), strconv.FormatBool(status.Terminal)).Set(1)
	}
}

// observer counts what the runtimes report.
type observer struct {
	rebalances   *prometheus.CounterVec
	attempts     *prometheus.CounterVec
	transactions *prometheus.CounterVec
	duration     prometheus.Histogram

	joined sync.Map // groups that the current attempt has joined
}

var _ exactlyonce.Observer = (*observer)(nil)

func newObserver(f promauto.Factory, groups []string) *observer {
	o := &observer{
		rebalances: f.NewCounterVec(prometheus.CounterOpts{
			Name: "deliverystat_rebalances_total",
			Help: "Consumer group generations that this replica has joined.",
		}, []string{"group"}),
		attempts: f.NewCounterVec(prometheus.CounterOpts{
			Name: "deliverystat_attempts_total",
			Help: "Processor restarts after an error.",
		}, []string{"group", "reason"}),
		transactions: f.NewCounterVec(prometheus.CounterOpts{
			Name: "deliverystat_transactions_total",
			Help: "Kafka transactions, one per epoch, by outcome.",
		}, []string{"group", "result"}),
		duration: f.NewHistogram(prometheus.HistogramOpts{
			Name:                            "deliverystat_transaction_duration_seconds",
			Help:                            "Time from closing an epoch to the end of its transaction.",
			Buckets:                         []float64{.002, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
			NativeHistogramBucketFactor:     1.1,
			NativeHistogramMaxBucketNumber:  100,
			NativeHistogramMinResetDuration: time.Hour,
		}),
	}
	for _, group := range groups {
		o.rebalances.WithLabelValues(group)
		for _, reason := range exactlyonce.Reasons() {
			o.attempts.WithLabelValues(group, reason)
		}
		for _, result := range []string{"committed", "failed"} {
			o.transactions.WithLabelValues(group, result)
		}
	}
	return o
}

// Rebalanced implements exactlyonce.Observer.
func (o *observer) Rebalanced(group string) {
	o.rebalances.WithLabelValues(group).Inc()
	o.joined.Store(group, true)
}

// AttemptEnded implements exactlyonce.Observer.
func (o *observer) AttemptEnded(group, reason string) {
	o.attempts.WithLabelValues(group, reason).Inc()
	o.joined.Delete(group)
}

// Transaction implements exactlyonce.Observer.
func (o *observer) Transaction(group, result string, took time.Duration) {
	o.transactions.WithLabelValues(group, result).Inc()
	o.duration.Observe(took.Seconds())
}

// recoveryMetrics registers the restore progress of this replica's partitions and views.
func (s *Service) recoveryMetrics() {
	remaining := prometheus.NewDesc("deliverystat_recovery_remaining_records",
		"Changelog offsets left to restore for a partition on this replica; 0 once it has recovered. For a view, group is the table topic.",
		[]string{"group", "partition"}, nil)
	standby := prometheus.NewDesc("deliverystat_standby_remaining_records",
		"Changelog offsets of its initial backlog that a standby has left to restore; 0 once it is ready for failover. Absent for partitions without a standby on this replica.",
		[]string{"group", "partition"}, nil)
	s.registry.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		gauge := func(desc *prometheus.Desc, n int64, group string, partition int) {
			ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(n), group, strconv.Itoa(partition))
		}
		for group, runtime := range s.groups() {
			owned := runtime.Status()
			for _, p := range owned {
				gauge(remaining, p.Remaining, group, int(p.Partition))
			}
			// A standby that restores before it joins is not ready, so the alert for a slow recovery must cover it.
			waitsToJoin := len(owned) == 0 && !s.working.Load()
			for _, p := range runtime.Standby() {
				if p.Remaining < 0 { // not known yet
					continue
				}
				gauge(standby, p.Remaining, group, int(p.Partition))
				if waitsToJoin {
					gauge(remaining, p.Remaining, group, int(p.Partition))
				}
			}
		}
		if d := s.views.Deliveries; d != nil {
			for partition, n := range d.Remaining() {
				gauge(remaining, n, s.topics.DeliveryTable, partition)
			}
		}
		if s.o.Has(config.RoleCounts) {
			for partition, n := range s.views.Counts.Remaining() {
				gauge(remaining, n, s.topics.CountsTable, partition)
			}
		}
	}))
}

func (s *Service) throttlingMetrics(f promauto.Factory, groups []string) {
	for _, group := range groups {
		f.NewCounterFunc(prometheus.CounterOpts{
			Name:        "deliverystat_throttled_seconds_total",
			Help:        "Time for which the brokers paused this replica's writes because of a quota.",
			ConstLabels: prometheus.Labels{"group": group},
		}, func() float64 {
			runtime := s.allGroups()[group]
			if runtime == nil {
				return 0
			}
			total, _ := runtime.Throttled()
			return total.Seconds()
		})
	}
}
