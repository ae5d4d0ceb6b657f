package main

import (
	"github.com/grafana/grafana-foundation-sdk/go/bargauge"
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/gauge"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

type row struct {
	title  string
	panels []cog.Builder[dashboard.Panel]
}

func rows() []row {
	type list = []cog.Builder[dashboard.Panel]
	live := "max by (namespace, job, status) (deliverystat_deliveries{" + installs + "})"
	closed := "max by (namespace, job, status) (deliverystat_closed_deliveries{" + installs + "})"
	stuck := "max by (namespace, job, status) (deliverystat_stuck_deliveries{" + installs + "})"
	age := "max by (namespace, job) (deliverystat_staleness_seconds{" + installs + "})"
	return []row{
		{"Deliveries", list{
			numbers("Live", "Deliveries that are not closed. A missing value means unknown, not 0.", 4,
				"sum by (namespace, job) ("+live+")", "live"),
			numbers("Staleness", "Upper bound on the age of the counts, on the replica that is furthest behind.", 4,
				age, "age").Unit(units.Seconds).ColorMode(common.BigValueColorModeValue).Thresholds(steps("green", threshold{30, "orange"}, threshold{60, "red"})),
			numbers("Live by status", "Live deliveries by their latest status.", 16, live, "{{status}}"),
			gauges("Live by status, compared", "Live deliveries by status, relative to the largest count.", live, "{{status}}"),
			bars("Stuck", "Live deliveries that have been in one status for longer than its stuck threshold.", stuck, "{{status}}"),
			stacked("Live by status, over time", "A gap means that no replica had fresh counts.", units.LocaleFormat, 16, live, "{{status}}"),
			numbers("Closed by status", "Closed deliveries by final status, within the closed window.", 8, closed, "{{status}}").Height(8),
		}},
		{"Flow", list{
			lines("Status transitions", "Deliveries that moved from one status to another, per second.", units.OpsPerSecond, 12,
				"sum by (namespace, job, from, to) (rate(deliverystat_transitions_total{"+replicas+"}[$__rate_interval])) > 0", "{{from}} → {{to}}").
				Legend(legend(common.LegendPlacementRight)),
			stacked("Events by result", "Input records per second, by processing result.", units.EventsPerSecond, 12,
				"sum by (namespace, job, result) (rate(deliverystat_events_total{"+replicas+"}[$__rate_interval]))", "{{result}}"),
			lines("Stuck over time", "Stuck deliveries by status. A rising line indicates unattended deliveries.", units.LocaleFormat, 12, stuck, "{{status}}"),
			lines("Dead letters", "Rejected records per second, by reason.", units.EventsPerSecond, 12,
				"sum by (namespace, job, reason) (rate(deliverystat_dead_letters_total{"+replicas+"}[$__rate_interval]))", "{{reason}}").AxisSoftMax(1),
		}},
		{"Freshness", list{
			lines("Staleness by replica", "Upper bound on the age of each replica's counts.", units.Seconds, 8,
				"max by (namespace, job, instance) (deliverystat_staleness_seconds{"+replicas+"})", "{{instance}}"),
			lines("Lag", "Committed input offsets not yet reflected in the counts.", units.Short, 8,
				"max by (namespace, job, partition) (deliverystat_lag_records{"+installs+"})", "partition {{partition}}").AxisSoftMax(1),
			lines("Event latency", "Time from event time to commit (p50 and p99).", units.Seconds, 8,
				"histogram_quantile(0.5, sum by (namespace, job, le) (rate(deliverystat_event_delay_seconds_bucket{"+replicas+"}[$__rate_interval])))", "p50",
				"histogram_quantile(0.99, sum by (namespace, job, le) (rate(deliverystat_event_delay_seconds_bucket{"+replicas+"}[$__rate_interval])))", "p99"),
		}},
		{"Processors", list{
			states("Ready", "A replica receives requests once it has recovered.",
				"max by (namespace, job, instance) (deliverystat_ready{"+replicas+"})", "{{instance}}", "recovering", "ready"),
			lines("Recovery", "Changelog records left to read.", units.Short, 8,
				"sum by (namespace, job, instance) (deliverystat_recovery_remaining_records{"+replicas+"})", "{{instance}}").AxisSoftMax(1),
			lines("Rebalances and failures", "Rebalances, and processor restarts by reason, per second.", units.OpsPerSecond, 8,
				"sum by (namespace, job) (rate(deliverystat_rebalances_total{"+replicas+"}[$__rate_interval]))", "rebalances",
				"sum by (namespace, job, reason) (rate(deliverystat_attempts_total{"+replicas+"}[$__rate_interval]))", "{{reason}}").AxisSoftMax(1),
		}},
		{"Kafka", list{
			lines("Transactions", "Kafka transactions per second, by result. Each commits one epoch.", units.OpsPerSecond, 8,
				"sum by (namespace, job, group, result) (rate(deliverystat_transactions_total{"+replicas+"}[$__rate_interval]))", "{{group}} {{result}}"),
			lines("Transaction duration", "Time from the end of an epoch to the end of its transaction (p99).", units.Seconds, 8,
				"histogram_quantile(0.99, sum by (namespace, job, le) (rate(deliverystat_transaction_duration_seconds_bucket{"+replicas+"}[$__rate_interval])))", "p99"),
			lines("Blocked by open transactions", "Input offsets between the last stable offset and the high watermark.", units.Short, 8,
				"max by (namespace, job, partition) (deliverystat_open_transaction_records{"+installs+"})", "partition {{partition}}").AxisSoftMax(1),
		}},
		{"API", list{
			lines("Requests", "Requests per second, by route and status code.", units.RequestsPerSecond, 12,
				"sum by (namespace, job, handler, code) (rate(deliverystat_http_request_duration_seconds_count{"+replicas+"}[$__rate_interval]))", "{{handler}} {{code}}"),
			lines("Request duration", "Response time by route (p99).", units.Seconds, 12,
				"histogram_quantile(0.99, sum by (namespace, job, handler, le) (rate(deliverystat_http_request_duration_seconds_bucket{"+replicas+"}[$__rate_interval])))", "{{handler}}"),
		}},
		{"Runtime", list{
			lines("CPU", "Cores in use.", units.Short, 8,
				"sum by (namespace, job, instance) (rate(process_cpu_seconds_total{"+replicas+"}[$__rate_interval]))", "{{instance}}"),
			lines("Memory", "Resident memory.", units.BytesIEC, 8,
				"max by (namespace, job, instance) (process_resident_memory_bytes{"+replicas+"})", "{{instance}}"),
			lines("Goroutines", "Continuous growth indicates a leak.", units.Short, 8,
				"max by (namespace, job, instance) (go_goroutines{"+replicas+"})", "{{instance}}"),
		}},
	}
}

// series gives each series a color of its own. A query has all statuses, in one
// order, so each has the same color in every panel.
func series() *dashboard.FieldColorBuilder {
	return dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdPaletteClassic)
}

type threshold struct {
	from  float64
	color string
}

// steps are colors by value. A panel without them would be red from 80.
func steps(least string, more ...threshold) *dashboard.ThresholdsConfigBuilder {
	all := []dashboard.Threshold{{Color: least}}
	for _, t := range more {
		all = append(all, dashboard.Threshold{Value: &t.from, Color: t.color})
	}
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).Steps(all)
}

func query(ref, expr, legend string) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().RefId(ref).Expr(expr).LegendFormat(legend).Datasource(source())
}

// last takes the value that is now; one that is absent stays so.
func last() *common.ReduceDataOptionsBuilder {
	return common.NewReduceDataOptionsBuilder().Calcs([]string{"last"})
}

// numbers shows what is now. Counts are written out: 12,345 and not 12.3 K.
func numbers(title, description string, width uint32, expr, legend string) *stat.PanelBuilder {
	return stat.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.LocaleFormat).
		Span(width).Height(5).NoValue("unknown").ReduceOptions(last()).GraphMode(common.BigValueGraphModeNone).
		ColorMode(common.BigValueColorModeNone).Thresholds(steps("text")).
		WithTarget(query("A", expr, legend).Instant())
}

func gauges(title, description, expr, legend string) cog.Builder[dashboard.Panel] {
	return gauge.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.LocaleFormat).Min(0).
		Span(12).Height(6).NoValue("unknown").ReduceOptions(last()).ShowThresholdMarkers(false).
		ColorScheme(series()).Thresholds(steps("text")).
		WithTarget(query("A", expr, legend).Instant())
}

func bars(title, description, expr, legend string) cog.Builder[dashboard.Panel] {
	return bargauge.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.LocaleFormat).Min(0).
		Span(12).Height(6).NoValue("unknown").ReduceOptions(last()).
		Orientation(common.VizOrientationHorizontal).DisplayMode(common.BarGaugeDisplayModeBasic).
		Thresholds(steps("green", threshold{1, "orange"})).
		WithTarget(query("A", expr, legend).Instant())
}

// states shows 0 and 1 as words over time.
func states(title, description, expr, legend, no, yes string) cog.Builder[dashboard.Panel] {
	word := func(text, color string) dashboard.ValueMappingResult {
		return dashboard.ValueMappingResult{Text: &text, Color: &color}
	}
	return statetimeline.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.Short).
		Span(8).Height(8).ShowValue(common.VisibilityModeAuto).Legend(common.NewVizLegendOptionsBuilder().ShowLegend(false)).
		Mappings([]dashboard.ValueMapping{{ValueMap: &dashboard.ValueMap{
			Type: "value", Options: map[string]dashboard.ValueMappingResult{"0": word(no, "orange"), "1": word(yes, "green")},
		}}}).
		WithTarget(query("A", expr, legend).Range())
}

func lines(title, description, unit string, width uint32, exprAndLegend ...string) *timeseries.PanelBuilder {
	p := timeseries.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(unit).
		Span(width).Height(8).Min(0).ShowPoints(common.VisibilityModeNever).
		ColorScheme(series()).Legend(legend(common.LegendPlacementBottom)).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeMulti).Sort(common.SortOrderDescending))
	for i := 0; i+1 < len(exprAndLegend); i += 2 {
		p.WithTarget(query(string(rune('A'+i/2)), exprAndLegend[i], exprAndLegend[i+1]).Range())
	}
	return p
}

func legend(placement common.LegendPlacement) *common.VizLegendOptionsBuilder {
	return common.NewVizLegendOptionsBuilder().ShowLegend(true).DisplayMode(common.LegendDisplayModeList).Placement(placement)
}

func stacked(title, description, unit string, width uint32, expr, legend string) *timeseries.PanelBuilder {
	return lines(title, description, unit, width, expr, legend).FillOpacity(40).LineWidth(0).
		Stacking(common.NewStackingConfigBuilder().Mode(common.StackingModeNormal))
}
