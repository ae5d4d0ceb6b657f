package main

import (
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// deliveries is the dashboard for the operations desk. Its UID is that of the single dashboard of earlier
// releases.
func deliveries() *dashboard.DashboardBuilder {
	b := base("deliverystat", "Deliveries", "How many deliveries are live and stuck, where, and how long they take.").
		WithVariable(anyOrOne("region", "label_values(deliverystat_deliveries_by_region{"+installs+`,region!="_other"}, region)`)).
		WithVariable(anyOrOne("service", "label_values(deliverystat_deliveries_by_service{"+installs+`,service!="_other"}, service)`)).
		WithVariable(dashboard.NewTextBoxVariableBuilder("board").Label("Board URL").
			DefaultValue(dashboard.StringOrMap{String: new(boardURL)}).Current(option(boardURL, boardURL))).
		Link(link("Board", "${board:raw}/").TargetBlank(true)).
		Link(link("Service health", "/d/deliverystat-health").IncludeVars(true).KeepTime(true))

	live, stuck := selected("deliveries", ""), selected("stuck_deliveries", "")
	for _, p := range []cog.Builder[dashboard.Panel]{
		number("Live", "Deliveries that are not closed.", total(live)),
		number("Stuck", "Live deliveries that have been in one status for longer than its stuck threshold.", total(stuck)),
		signal("Stuck share", "Stuck deliveries as a share of the live ones. Red is the default threshold of the alert.",
			share(total(stuck), total(live)), units.PercentUnit, stuckShare()),
		staleness(), warnings(), replicasReady(),

		gauges("Live by status", "Live deliveries by their latest status, relative to the largest count.", labelled(live)).Span(24),
		gauges("Stuck share by status", "The share of each status's deliveries that have exceeded their threshold.", labelled(share(stuck, live))).
			Unit(units.PercentUnit).Max(1).ShowThresholdMarkers(true).Thresholds(stuckShare()).Span(16),
		bars("Stuck share by region", "The ten regions with the highest share. _other is the sum of those beyond the limit on series. Requires --dimensions=region.",
			fmt.Sprintf(`label_replace(%s, "region", "no region", "region", "")`, share(byRegion("stuck_deliveries"), byRegion("deliveries")))).
			Unit(units.PercentUnit).Max(1).Thresholds(stuckShare()).ReduceOptions(everyRow().Limit(10)).
			Transformations(rowsOf("region", "Value", true)),

		lines("Live, and last week", "A gap means that no replica had fresh counts.", units.LocaleFormat, 12,
			total(live), "now", total(selected("deliveries", lastWeek)), "last week").Overrides(comparison()),
		lines("Stuck, and last week", "A rising line indicates unattended deliveries.", units.LocaleFormat, 12,
			total(stuck), "now", total(selected("stuck_deliveries", lastWeek)), "last week").Overrides(comparison()),

		bars("Time in status, median", "Stays that ended in the last hour, in all regions and services.", labelled(timeInStatus(0.5))).Unit(units.Seconds).Span(6),
		bars("Time in status, 90th percentile", "Stays that ended in the last hour, in all regions and services.", labelled(timeInStatus(0.9))).Unit(units.Seconds).Span(6),
		lines("Delivery time, and last week", "From the first event to the last, over one hour, in all regions and services. Without outcomes whose names contain FAIL, CANCEL, RETURN, ERROR, EXPIRE, LOST or VOID.",
			units.Seconds, 12, deliveryTime(0.5, ""), "median", deliveryTime(0.9, ""), "90th percentile",
			deliveryTime(0.5, lastWeek), "median, last week", deliveryTime(0.9, lastWeek), "90th percentile, last week").Overrides(comparison()),

		stacked("Live by status, over time", "A gap means that no replica had fresh counts.", units.LocaleFormat, 16, labelled(live), "{{status_label}}").
			OverrideByRegexp("/^unknown$/i", []dashboard.DynamicConfigValue{fixed(unknown)}),
		bars("Closed by outcome, all regions and services", "Deliveries that closed within the window (--allowed-lateness).",
			labelled("max by (namespace, job, status) (deliverystat_closed_deliveries{"+installs+"})")),
	} {
		b.WithPanel(p)
	}
	return b
}

// boardURL is the default for kubectl port-forward. The chart replaces it with monitoring.boardURL.
const boardURL = "http://localhost:8080"

const lastWeek = " offset 1w"

// stuckShare turns red where the alert DeliverystatRegionStuck fires by default.
func stuckShare() *dashboard.ThresholdsConfigBuilder {
	return steps(unknown, threshold{0, "green"}, threshold{0.1, "orange"}, threshold{0.2, "red"})
}

// PromQL has no conditions, so these matchers select a metric by whether a variable is set to All:
// its value is then ".*", and no other value matches an instance.
const (
	anyRegion  = `,instance=~"$region"`
	anyService = `,instance=~"$service"`
	oneRegion  = `,instance!~"$region",region=~"$region"`
	oneService = `,instance!~"$service",service=~"$service"`
)

// selected returns a gauge by status for the selected region and service. Exactly one of its four
// parts has series.
func selected(metric, offset string) string {
	var parts []string
	for _, p := range [][2]string{
		{"", anyRegion + anyService}, {"_by_region", oneRegion + anyService},
		{"_by_service", anyRegion + oneService}, {"_by_region_and_service", oneRegion + oneService},
	} {
		parts = append(parts, "deliverystat_"+metric+p[0]+"{"+installs+p[1]+"}"+offset)
	}
	return "max by (namespace, job, status) ((" + strings.Join(parts, " or ") + ")" + ofFreshest(metric, offset) + ")"
}

// ofFreshest keeps the series of one replica. Maxima over replicas at different positions would
// count a delivery in two statuses.
func ofFreshest(metric, offset string) string {
	return fmt.Sprintf(" and on (namespace, job, instance) bottomk by (namespace, job) (1, deliverystat_staleness_seconds{%[1]s}%[2]s"+
		" and on (namespace, job, instance) deliverystat_%[3]s{%[1]s}%[2]s)", installs, offset, metric)
}

// byRegion returns a gauge by region for the selected region and service.
func byRegion(metric string) string {
	return fmt.Sprintf(`sum by (namespace, job, region) (max by (namespace, job, region, status) ((`+
		`deliverystat_%[1]s_by_region{%[2]s,region=~"$region"%[3]s} or deliverystat_%[1]s_by_region_and_service{%[2]s,region=~"$region"%[4]s})%[5]s))`,
		metric, installs, anyService, `,instance!~"$service",service=~"$service|_other"`, ofFreshest(metric, ""))
}

func total(byStatus string) string { return "sum by (namespace, job) (" + byStatus + ")" }

// share is 0, not NaN, where nothing is live.
func share(part, whole string) string { return "(" + part + " / clamp_min(" + whole + ", 1))" }

// labelled adds rank and status_label to series by status. Replicas may disagree about a label
// during a rollout, hence topk. Releases without deliverystat_status_info show the status name.
func labelled(byStatus string) string {
	return byStatus + " * on (namespace, job, status) group_left (rank, status_label) (" +
		"topk by (namespace, job, status) (1, max by (namespace, job, status, rank, status_label) (deliverystat_status_info{" + installs + "}))" +
		" or on (namespace, job, status) label_replace(group by (namespace, job, status) (deliverystat_deliveries{" + installs + "}" +
		" or deliverystat_closed_deliveries{" + installs + `}), "status_label", "$1", "status", "(.*)"))`
}

// timeInStatus returns a quantile by status. The comparison drops the NaN of a status without observations.
func timeInStatus(quantile float64) string {
	return fmt.Sprintf("(histogram_quantile(%v, sum by (namespace, job, status, le) (rate(deliverystat_status_duration_seconds_bucket{%s}[1h]))) >= 0)", quantile, installs)
}

func deliveryTime(quantile float64, offset string) string {
	return fmt.Sprintf(`histogram_quantile(%v, sum by (namespace, job, le) (rate(deliverystat_delivery_duration_seconds_bucket{%s,status!~".*(FAIL|CANCEL|RETURN|ERROR|EXPIRE|LOST|VOID).*"}[1h]%s))) >= 0`,
		quantile, installs, offset)
}

// comparison draws the present in blue and last week in grey. The palette would start with green.
func comparison() []cog.Builder[dashboard.DashboardFieldConfigSourceOverrides] {
	color := func(names, color string, more ...dashboard.DynamicConfigValue) cog.Builder[dashboard.DashboardFieldConfigSourceOverrides] {
		return dashboard.NewDashboardFieldConfigSourceOverridesBuilder().Matcher(dashboard.MatcherConfig{Id: "byRegexp", Options: names}).
			Properties(append(more, fixed(color)))
	}
	dashed := dashboard.DynamicConfigValue{Id: "custom.lineStyle", Value: common.LineStyle{Fill: new(common.LineStyleFillDash), Dash: []float64{10, 10}}}
	return []cog.Builder[dashboard.DashboardFieldConfigSourceOverrides]{
		color("/^(now|median)$/", "blue"), color("/^90th percentile$/", "purple"), color("/last week$/", unknown, dashed),
	}
}

func fixed(color string) dashboard.DynamicConfigValue {
	return dashboard.DynamicConfigValue{Id: "color", Value: map[string]string{"mode": "fixed", "fixedColor": color}}
}
