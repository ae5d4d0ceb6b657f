package main

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// health is the dashboard for the platform team.
func health() *dashboard.DashboardBuilder {
	b := base("deliverystat-health", "Service health", "Freshness, sources, processors, Kafka transactions, API and runtime of deliverystat.").
		WithVariable(anyOrOne("instance", "label_values(deliverystat_build_info{"+installs+"}, instance)").Multi(true)).
		// These only carry the selection back to Deliveries.
		WithVariable(textBox("region", "$__all").Hide(dashboard.VariableHideHideVariable)).
		WithVariable(textBox("service", "$__all").Hide(dashboard.VariableHideHideVariable)).
		Link(link("Deliveries", "/d/deliverystat").IncludeVars(true).KeepTime(true))
	addHealthRows(b)
	return b
}

func staleness() *stat.PanelBuilder {
	return signal("Staleness", "Upper bound on the age of the counts, on the replica that is furthest behind.",
		"max by (namespace, job) (deliverystat_staleness_seconds{"+installs+"})", units.Seconds,
		steps(unknown, threshold{0, "green"}, threshold{30, "orange"}, threshold{60, "red"}))
}

// warnings is 0 only while there are counts: a recovering replica has no warnings yet.
func warnings() *stat.PanelBuilder {
	active := "sum by (namespace, job) (max by (namespace, job, type) (deliverystat_warnings{" + installs + "}))"
	return signal("Warnings", "Reasons why the counts may be wrong. The board and /v1/counts give the cause and the fix.",
		active+" > 0 or "+active+" and on (namespace, job) deliverystat_deliveries{"+installs+"}", units.LocaleFormat,
		steps(unknown, threshold{0, "green"}, threshold{1, "red"}))
}

// replicasReady also works without the recording rules, but then knows only the replicas that have an address.
func replicasReady() *stat.PanelBuilder {
	ofWanted := "min by (namespace, job) (clamp_max(role:deliverystat_ready:sum{" + installs + "} / role:deliverystat_wanted_replicas:max{" + installs + "}, 1))"
	ofTargets := "avg by (namespace, job) (deliverystat_ready{" + installs + "} or on (namespace, job, instance) up{" + installs + "})"
	return signal("Replicas ready", "The share of the wanted replicas that are up and have recovered, in the role with the lowest share. Without the recording rules, the share of the scrape targets.",
		ofWanted+" or "+ofTargets, units.PercentUnit,
		steps(unknown, threshold{0, "red"}, threshold{0.001, "orange"}, threshold{1, "green"}))
}

// bySource returns a gauge of the sources, and its counterpart for the input, which every deployment has.
func bySource(metric, ofInput string) string {
	return nameInput("max by (namespace, job, source) (" + metric + "{" + installs + "}) or " + ofInput)
}

// nameInput names the series without a source. No topic has parentheses in its name.
func nameInput(expr string) string {
	return `label_replace(` + expr + `, "source", "(input)", "source", "")`
}

// rejected has one line for each reason that occurs, and one at 0 for a topic without any.
func rejected() string {
	series := "(deliverystat_rejected_events{" + installs + "})"
	return nameInput("max by (namespace, job, source, reason) " + series + " > 0 or on (namespace, job, source)" +
		" label_replace(max by (namespace, job, source) " + series + `, "reason", "none", "", "")`)
}

func addHealthRows(b *dashboard.DashboardBuilder) {
	addRow(b, "Summary", replicasReady().Span(8), staleness().Span(8), warnings().Span(8))
	addRow(b, "Flow",
		lines("Status transitions", "Deliveries that entered each status, per second.", units.OpsPerSecond, 12,
			`sum by (namespace, job, to) (rate(deliverystat_transitions_total{to!="none",`+replicas+"}[$__rate_interval]))", "{{to}}"),
		stacked("Events by result", "Input records per second, by processing result.", units.EventsPerSecond, 12,
			"sum by (namespace, job, result) (rate(deliverystat_events_total{"+replicas+"}[$__rate_interval]))", "{{result}}"),
		lines("Warnings by type", "Reasons why the counts may be wrong. events_refused means that rejected events are missing from them.", units.Short, 12,
			"max by (namespace, job, type) (deliverystat_warnings{"+installs+"})", "{{type}}").AxisSoftMax(1),
		lines("Dead letters", "Rejected records per second, by reason.", units.EventsPerSecond, 12,
			"sum by (namespace, job, reason) (rate(deliverystat_dead_letters_total{"+replicas+"}[$__rate_interval]))", "{{reason}}").AxisSoftMax(1),
	)
	addRow(b, "Freshness",
		lines("Staleness by replica", "Upper bound on the age of each replica's counts.", units.Seconds, 6,
			"max by (namespace, job, instance) (deliverystat_staleness_seconds{"+replicas+"})", "{{instance}}"),
		lines("Lag", "Committed input offsets not yet reflected in the counts.", units.Short, 6,
			"max by (namespace, job, partition) (deliverystat_lag_records{"+installs+"})", "partition {{partition}}").AxisSoftMax(1),
		lines("Event latency", "Time from event time to commit (p50 and p99).", units.Seconds, 6,
			"histogram_quantile(0.5, sum by (namespace, job, le) (rate(deliverystat_event_delay_seconds_bucket{"+replicas+"}[$__rate_interval])))", "p50",
			"histogram_quantile(0.99, sum by (namespace, job, le) (rate(deliverystat_event_delay_seconds_bucket{"+replicas+"}[$__rate_interval])))", "p99"),
		lines("Notification lag", "How far the writer and the clock of each source are behind, including --notify-delay. Empty without --notify.", units.Seconds, 6,
			"max by (namespace, job) (deliverystat_notification_lag_seconds{"+installs+"})", "writer",
			`label_replace(max by (namespace, job, source) (deliverystat_notification_source_lag_seconds{`+installs+`}), "source", "input", "source", "")`, "{{source}}"),
	)
	addRow(b, "Sources and audit",
		lines("Lag by source", "Offsets that the counts are not known to reflect. A gap means that the lag is unknown.", units.Short, 12,
			bySource("deliverystat_source_lag_records", total("max by (namespace, job, partition) (deliverystat_lag_records{"+installs+"})")), "{{source}}").AxisSoftMax(1),
		lines("Silence by source", "Age of the newest event that the counts reflect. It grows while a source sends nothing, or only records that are ignored or rejected.", units.Seconds, 12,
			"clamp_min(time() - ("+bySource("deliverystat_source_newest_event_timestamp_seconds",
				"max by (namespace, job) (deliverystat_newest_event_timestamp_seconds{"+installs+"})")+"), 0)", "{{source}}"),
		lines("Rejected events by source", "Rejected events that have not been counted since, by reason.", units.Short, 12,
			rejected(), "{{source}}, {{reason}}").AxisSoftMax(1),
		lines("Count drift", "The difference that the last audit found and corrected, over all statuses. Any value other than 0 is an error.", units.Short, 12,
			total("max by (namespace, job, status) (abs(deliverystat_count_drift{"+installs+"}))"), "drift").AxisSoftMax(1),
	)
	addRow(b, "Processors",
		states("Ready", "A replica receives requests once it has recovered.",
			"max by (namespace, job, instance) (deliverystat_ready{"+replicas+"} or (up{"+replicas+"} == 0) - 1)", "{{instance}}"),
		lines("Recovery", "Changelog records left to read.", units.Short, 8,
			"sum by (namespace, job, instance) (deliverystat_recovery_remaining_records{"+replicas+"})", "{{instance}}").AxisSoftMax(1),
		lines("Rebalances and failures", "Rebalances, and processor restarts by reason, per second.", units.OpsPerSecond, 8,
			"sum by (namespace, job) (rate(deliverystat_rebalances_total{"+replicas+"}[$__rate_interval]))", "rebalances",
			"sum by (namespace, job, reason) (rate(deliverystat_attempts_total{"+replicas+"}[$__rate_interval]))", "{{reason}}").AxisSoftMax(1),
	)
	addRow(b, "Kafka",
		lines("Transactions", "Kafka transactions per second, by result. Each commits one epoch.", units.OpsPerSecond, 8,
			"sum by (namespace, job, group, result) (rate(deliverystat_transactions_total{"+replicas+"}[$__rate_interval]))", "{{group}} {{result}}"),
		lines("Transaction duration", "Time from the end of an epoch to the end of its transaction (p99).", units.Seconds, 8,
			"histogram_quantile(0.99, sum by (namespace, job, le) (rate(deliverystat_transaction_duration_seconds_bucket{"+replicas+"}[$__rate_interval])))", "p99"),
		lines("Blocked by open transactions", "Input offsets between the last stable offset and the high watermark.", units.Short, 8,
			"max by (namespace, job, partition) (deliverystat_open_transaction_records{"+installs+"})", "partition {{partition}}").AxisSoftMax(1),
	)
	addRow(b, "API",
		lines("Requests", "Requests per second, by route and status code.", units.RequestsPerSecond, 12,
			"sum by (namespace, job, handler, code) (rate(deliverystat_http_request_duration_seconds_count{"+replicas+"}[$__rate_interval]))", "{{handler}} {{code}}"),
		lines("Request duration", "Response time by route (p99).", units.Seconds, 12,
			"histogram_quantile(0.99, sum by (namespace, job, handler, le) (rate(deliverystat_http_request_duration_seconds_bucket{"+replicas+"}[$__rate_interval])))", "{{handler}}"),
	)
	addRow(b, "Runtime",
		lines("CPU", "Cores in use.", units.Short, 6,
			"sum by (namespace, job, instance) (rate(process_cpu_seconds_total{"+replicas+"}[$__rate_interval]))", "{{instance}}"),
		lines("Memory", "Resident memory.", units.BytesIEC, 6,
			"max by (namespace, job, instance) (process_resident_memory_bytes{"+replicas+"})", "{{instance}}"),
		lines("Available disk space", "Space left in the file system with the state directory.", units.BytesIEC, 6,
			"min by (namespace, job, instance_id) (deliverystat_disk_available_bytes{"+replicas+"})", "{{instance_id}}"),
		lines("Goroutines", "Continuous growth indicates a leak.", units.Short, 6,
			"max by (namespace, job, instance) (go_goroutines{"+replicas+"})", "{{instance}}"),
	)
	addRow(b, "Repairs and notifications",
		lines("Comparison with the database",
			"Deliveries that the last comparison has left different, and those that it has repaired. Empty without reconcile --record.",
			units.Short, 12,
			"max by (namespace, job) (deliverystat_comparison_differences{"+installs+"})", "different",
			"max by (namespace, job) (deliverystat_comparison_repaired{"+installs+"})", "repaired").AxisSoftMax(1),
		stacked("Notifications by safety",
			"Notifications raised in the preceding hour. Services page only on the safe ones. Empty without --notify.",
			units.Short, 12,
			"sum by (namespace, job, safety) (increase(deliverystat_notifications_raised_total{"+installs+"}[1h]))", "{{safety}}"),
	)
}
