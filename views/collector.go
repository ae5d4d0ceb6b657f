package views

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/internal/topk"
	"deliverystat/model"
)

// otherValue is the label value that sums the less frequent values of a dimension.
const otherValue = "_other"

// CollectorConfig configures a Collector.
type CollectorConfig struct {
	Replica      *Replica // without Deliveries, the stuck and promise gauges are absent
	Lifecycle    *model.Lifecycle
	Dimensions   []model.Dimension
	Limits       func() *model.Limits // returns the current stuck thresholds, or nil while they are unknown
	MaxStaleness time.Duration        // of the input; beyond it, the global gauges are absent
	MaxValues    int                  // values of a dimension with their own series, default 100; the rest are summed as "_other"
	Zone         *time.Location       // whose midnight starts the gauges of today, default UTC
}

// Collector exports the views as Prometheus gauges. Every scrape builds its series from one
// snapshot, so no outdated series remains.
type Collector struct {
	cfg   CollectorConfig
	descs []*prometheus.Desc // all of the following

	deliveries, closed, stuck, drift *prometheus.Desc
	closedSince, window, closedToday *prometheus.Desc
	byDimension                      []*prometheus.Desc // in the order of CollectorConfig.Dimensions
	stuckByDimension                 []*prometheus.Desc
	closedTodayByDimension           []*prometheus.Desc
	byPair, stuckByPair              *prometheus.Desc // nil unless region and service are both counted
	newestEvent, lag, values, open   *prometheus.Desc
	staleness, audited, sourceLag    *prometheus.Desc
	stuckStaleness                   *prometheus.Desc
	waiting, waitingByRegion         *prometheus.Desc
	rejected, sourceEvent            *prometheus.Desc

	successfulStatus         *prometheus.Desc
	promises, promisesByPair promiseGauges
	promisesByDimension      []promiseGauges
}

// howToAggregate ends the help of each metric that has the same value on every replica.
const howToAggregate = " Every API replica exports the same value: aggregate with max by (cluster, namespace, job, "

// NewCollector returns a Collector.
func NewCollector(cfg CollectorConfig) *Collector {
	if cfg.MaxValues <= 0 {
		cfg.MaxValues = 100
	}
	cfg.Zone = cmp.Or(cfg.Zone, time.UTC)
	var descs []*prometheus.Desc
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		descs = append(descs, prometheus.NewDesc(name, help, labels, nil))
		return descs[len(descs)-1]
	}
	global := func(name, help string, labels ...string) *prometheus.Desc {
		by := strings.TrimSuffix(howToAggregate+strings.Join(labels, ", "), ", ")
		return desc("deliverystat_"+name, help+by+"), never sum.", labels...)
	}
	c := &Collector{
		cfg: cfg,
		deliveries: global("deliveries",
			"Live deliveries by latest status.", "status"),
		closed: global("closed_deliveries",
			"Deliveries that closed within the window, by terminal status.", "status"),
		closedSince: global("closed_since_timestamp_seconds",
			"Event time from which closed deliveries are counted; absent while the partitions have no common window."),
		window: global("closed_window_seconds",
			"Length of the window of closed deliveries; absent while the partitions have no common window."),
		closedToday: global("closed_today_deliveries",
			"Deliveries that closed since midnight in the time zone, by terminal status; absent while the window starts later.", "status", "time_zone"),
		stuck: global("stuck_deliveries",
			"Live deliveries that have been in this status for longer than their threshold, by the replica's clock.", "status"),
		waiting: global("waiting_deliveries",
			"Live deliveries that have been in this status for longer than older_than, by the replica's clock.", "status", "older_than"),
		waitingByRegion: global("waiting_deliveries_by_region",
			"Waiting deliveries for the same values as deliverystat_deliveries_by_region.", "region", "status", "older_than"),
		drift: global("count_drift",
			"Recounted minus counted deliveries in the last audit; any value other than 0 is an error.", "status"),
		newestEvent: global("newest_event_timestamp_seconds",
			"Event time of the newest event that the counts reflect."),
		lag: global("lag_records",
			"Offsets of the input between the counts and the last committed record.", "partition"),
		values: global("dimension_values",
			"Distinct values of a dimension; metrics export the most frequent and sum the rest as "+otherValue+".", "dimension"),
		open: global("open_transaction_records",
			"Input offsets held back by open producer transactions: high watermark minus last stable offset.", "partition"),
		staleness: desc("deliverystat_staleness_seconds",
			"Upper bound on the age of the counts: they reflect every record that was readable that long ago. Specific to this replica."),
		stuckStaleness: desc("deliverystat_stuck_staleness_seconds",
			"Upper bound on how far the stuck and promise counts are behind the input topic; exported only with them. Specific to this replica."),
		sourceLag: global("source_lag_records",
			"Source offsets that the counts are not known to reflect; absent while the lag is unknown.", "source"),
		rejected: global("rejected_events",
			"Rejected events that have not been counted since; source is empty for the input.", "source", "reason"),
		sourceEvent: global("source_newest_event_timestamp_seconds",
			"Event time of the newest event of a source that the counts reflect; absent before its first event.", "source"),
		audited: desc("deliverystat_audit_last_success_timestamp_seconds",
			"End time of the least recent partition audit; absent until every partition has been audited. Specific to this replica."),
		successfulStatus: global("successful_status",
			"Always 1: the terminal statuses that the profile calls successful.", "status"),
		promises: newPromiseGauges(global),
	}
	for _, d := range cfg.Dimensions {
		c.promisesByDimension = append(c.promisesByDimension, newPromiseGauges(global, d.String()))
		c.byDimension = append(c.byDimension, global("deliveries_by_"+d.String(),
			"Live deliveries by "+d.String()+" and latest status; less frequent values are summed as "+otherValue+".",
			d.String(), "status"))
		c.closedTodayByDimension = append(c.closedTodayByDimension, global("closed_today_deliveries_by_"+d.String(),
			"Deliveries that closed since midnight, for the same values as deliverystat_deliveries_by_"+d.String()+".",
			d.String(), "status", "time_zone"))
		c.stuckByDimension = append(c.stuckByDimension, global("stuck_deliveries_by_"+d.String(),
			"Stuck deliveries by "+d.String()+" and status, for the same values as deliverystat_deliveries_by_"+d.String()+".",
			d.String(), "status"))
	}
	if slices.Contains(cfg.Dimensions, model.Region) && slices.Contains(cfg.Dimensions, model.Service) {
		c.byPair = global("deliveries_by_region_and_service",
			"Live deliveries by region, service and latest status; less frequent pairs are summed as "+otherValue+".", "region", "service", "status")
		c.stuckByPair = global("stuck_deliveries_by_region_and_service",
			"Stuck deliveries for the same pairs as deliverystat_deliveries_by_region_and_service.", "region", "service", "status")
		c.promisesByPair = newPromiseGauges(global, "region", "service")
	}
	c.descs = descs
	return c
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		ch <- d
	}
}

// Collect implements prometheus.Collector. Global gauges are absent before the first recovery and
// beyond MaxStaleness.
func (c *Collector) Collect(ch chan<- prometheus.Metric) {
	r := c.cfg.Replica
	counts := r.Counts.Snapshot()
	if counts == nil {
		return
	}
	if counts.Audited != model.None {
		gauge(ch, c.audited, time.Duration(counts.Audited).Seconds())
	}
	_, staleness, known := r.Freshness.Of(counts.Position)
	if !known {
		return
	}
	c.collectFreshness(ch, counts.Position, staleness)
	if staleness > c.cfg.MaxStaleness { // of the input: one source must not hide the counts of all
		return
	}
	c.collectScope(ch, counts.All)
	c.collectTopics(ch, counts)
	if w := counts.Window; w != nil && w.Since != model.None {
		gauge(ch, c.closedSince, time.Duration(w.Since).Seconds())
		gauge(ch, c.window, w.Length.Seconds())
	}
	var labelled []map[string]bool
	for i, dimension := range c.cfg.Dimensions {
		if counts.CountsBy(dimension.String()) {
			labelled = append(labelled, c.collectDimension(ch, c.byDimension[i], counts, dimension))
		}
	}
	if len(labelled) < len(c.cfg.Dimensions) {
		labelled = nil
	}
	c.collectToday(ch, counts, labelled)
	if r.Deliveries != nil {
		c.collectStuck(ch, r.Deliveries, labelled)
	}
	// A finding restarts the schedule of audits, so a recurring one can keep another partition from ever being audited.
	if counts.Audited != model.None || len(counts.Drift) > 0 {
		for i := range c.cfg.Lifecycle.Len() {
			status := c.cfg.Lifecycle.Name(model.Status(i))
			gauge(ch, c.drift, float64(counts.Drift[status]), status)
		}
	}
	if counts.EventTime != model.None {
		gauge(ch, c.newestEvent, time.Duration(counts.EventTime).Seconds())
	}
	for partition, end := range r.Freshness.Ends(counts.Position) {
		label := strconv.Itoa(partition)
		if end.Lag >= 0 {
			gauge(ch, c.lag, float64(end.Lag), label)
		}
		gauge(ch, c.open, float64(end.Open), label)
	}
}

// collectTopics exports the outstanding rejected events of each topic, and the newest event of each
// source.
func (c *Collector) collectTopics(ch chan<- prometheus.Metric, counts *model.Counts) {
	outstanding := map[model.Rejected]int64{}
	for _, source := range append([]string{""}, counts.Sources...) {
		for _, reason := range model.Reasons() {
			outstanding[model.Rejected{Source: source, Reason: reason}] = 0
		}
		if at, ok := counts.EventTimes[source]; ok {
			gauge(ch, c.sourceEvent, time.Duration(at).Seconds(), source)
		}
	}
	for _, r := range counts.Rejected {
		outstanding[model.Rejected{Source: r.Source, Reason: r.Reason}] = r.Count
	}
	for r, n := range outstanding {
		gauge(ch, c.rejected, float64(n), r.Source, string(r.Reason))
	}
}

// collectFreshness exports the staleness with the sources included. It is +Inf, so that alerts fire, if
// the counts have not caught up with a source since this replica started.
func (c *Collector) collectFreshness(ch chan<- prometheus.Metric, at model.Position, ofInput time.Duration) {
	seconds := ofInput.Seconds()
	if sources := c.cfg.Replica.Sources; sources != nil {
		f := sources.Of(at)
		if seconds = f.Staleness.Seconds(); !f.Known {
			seconds = math.Inf(1)
		}
		for _, source := range f.Sources {
			if source.Lag >= 0 {
				gauge(ch, c.sourceLag, float64(source.Lag), label(source.Topic))
			}
		}
	}
	gauge(ch, c.staleness, seconds)
}

func gauge(ch chan<- prometheus.Metric, d *prometheus.Desc, v float64, labels ...string) {
	ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// collectScope exports every status of the lifecycle, and any that a processor with another lifecycle
// counts.
func (c *Collector) collectScope(ch chan<- prometheus.Metric, scope model.ScopeCounts) {
	live, closed := c.byName(scope)
	for status, n := range live {
		gauge(ch, c.deliveries, float64(n), label(status))
	}
	for status, n := range closed {
		gauge(ch, c.closed, float64(n), label(status))
		if s, known := c.cfg.Lifecycle.Lookup(status); known && c.cfg.Lifecycle.Successful(s) {
			gauge(ch, c.successfulStatus, 1, status)
		}
	}
}

// byName returns the counts of a scope, with 0 for each live and each final status that it lacks.
func (c *Collector) byName(scope model.ScopeCounts) (live, closed map[string]int64) {
	live, closed = map[string]int64{}, map[string]int64{}
	for i := range c.cfg.Lifecycle.Len() {
		status := model.Status(i)
		if c.cfg.Lifecycle.Terminal(status) {
			closed[c.cfg.Lifecycle.Name(status)] = 0
		} else {
			live[c.cfg.Lifecycle.Name(status)] = 0
		}
	}
	for _, n := range scope.Counts {
		if n.Live != 0 {
			live[n.Status] = n.Live
		}
		if n.Closed != 0 {
			closed[n.Status] = n.Closed
		}
	}
	return live, closed
}

// collectDimension exports the live counts of the most frequent values of a dimension, and the sum of the
// others. It returns the label values.
func (c *Collector) collectDimension(ch chan<- prometheus.Metric, desc *prometheus.Desc, counts *model.Counts, dimension model.Dimension) map[string]bool {
	type group struct {
		live int64
		model.ScopeCounts
	}
	largest := topk.Selection[group]{K: c.cfg.MaxValues, Compare: func(a, b group) int {
		return cmp.Or(cmp.Compare(b.live, a.live), cmp.Compare(a.Scope, b.Scope))
	}}
	values, rest := 0, map[string]int64{}
	for of := range counts.LiveGroupsOf(dimension.String()) {
		g := group{ScopeCounts: of}
		for _, n := range of.Counts {
			g.live += n.Live
			rest[n.Status] += n.Live
		}
		largest.Add(g)
		values++
	}
	gauge(ch, c.values, float64(counts.Values(dimension.String())), dimension.String())
	// Values with the same label, such as a real "_other", are summed: a duplicate series would fail the
	// whole scrape.
	series := map[string]map[string]int64{}
	add := func(value, status string, n int64) {
		if series[value] == nil {
			series[value], _ = c.byName(model.ScopeCounts{})
		}
		if n != 0 {
			series[value][status] += n
		}
	}
	for _, g := range largest.Sorted() {
		value := label(strings.TrimPrefix(g.Scope, model.DimensionScope(dimension, "")))
		for _, n := range g.Counts {
			add(value, n.Status, n.Live)
			rest[n.Status] -= n.Live
		}
	}
	if values > c.cfg.MaxValues {
		for status, n := range rest {
			add(otherValue, status, n)
		}
	}
	labelled := map[string]bool{}
	for value, live := range series {
		labelled[value] = true
		for status, n := range live {
			gauge(ch, desc, float64(n), value, label(status))
		}
	}
	return labelled
}

// label makes s valid UTF-8. Values come from records, and an invalid one would fail the whole scrape.
func label(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
