package views

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/codecs"
	"deliverystat/views/internal/freshness"
	"deliverystat/views/internal/gauges"
)

// CollectorConfig configures a Collector.
type CollectorConfig struct {
	Replica      *Replica // without Deliveries, the stuck and promise gauges are absent
	Lifecycle    *codecs.Lifecycle
	Dimensions   []codecs.Attribute
	Limits       func() *codecs.Limits // returns the current stuck thresholds, or nil while they are unknown
	MaxStaleness time.Duration         // of the input; beyond it, the global gauges are absent
	MaxValues    int                   // values of a dimension with their own series, default 100; the rest are summed as "_other"
	Zone         *time.Location        // whose midnight starts the gauges of today, default UTC
}

// Collector exports the views as Prometheus gauges. Every scrape builds its series from one
// snapshot, so no outdated series remains.
type Collector gauges.Collector

// NewCollector returns a Collector.
func NewCollector(cfg CollectorConfig) *Collector {
	r := cfg.Replica
	return (*Collector)(gauges.NewCollector(gauges.Config{
		Lifecycle: cfg.Lifecycle, Dimensions: cfg.Dimensions, Thresholds: cfg.Limits, MaxStaleness: cfg.MaxStaleness, MaxValues: cfg.MaxValues, Zone: cfg.Zone,
	}, func() *gauges.Views {
		v := &gauges.Views{Counts: r.Counts.Snapshot(), Input: (*freshness.Tracker)(r.Freshness), Sources: r.Sources.impl()}
		if d := r.Deliveries; d != nil {
			v.Position, v.Stuck, v.Groups, v.HasPromises = d.Position, d.Stuck, d.groups, d.HasPromises
		}
		return v
	}))
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(ch chan<- *prometheus.Desc) { (*gauges.Collector)(c).Describe(ch) }

// Collect implements prometheus.Collector. Global gauges are absent before the first recovery and
// beyond MaxStaleness.
func (c *Collector) Collect(ch chan<- prometheus.Metric) { (*gauges.Collector)(c).Collect(ch) }
