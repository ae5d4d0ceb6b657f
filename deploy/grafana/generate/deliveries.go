package main

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// deliveries is the dashboard for the operations desk. Its UID must not change, because links have it.
func deliveries(meanings map[string][]meaning) *dashboard.DashboardBuilder {
	b := base("deliverystat", "Deliveries", "How many deliveries are live, stuck, overdue and delivered, where, and how long they take.").
		WithVariable(anyOrOne("region", "label_values(deliverystat_deliveries_by_region{"+installs+`,region!="_other"}, region)`)).
		WithVariable(anyOrOne("service", "label_values(deliverystat_deliveries_by_service{"+installs+`,service!="_other"}, service)`)).
		WithVariable(textBox("board", boardURL).Label("Board URL")).
		WithVariable(boardParameter("region")).WithVariable(boardParameter("service")).
		Link(link("Board", boardLink(boardFilter("region"))).TargetBlank(true)).
		Link(link("Service health", "/d/deliverystat-health").IncludeVars(true).KeepTime(true))
	for _, p := range wall(meanings) {
		b.WithPanel(p)
	}
	addRow(b, "Trends and durations", trends()...)
	return b
}

// wall is the first screen. Its 22 grid rows of 38 pixels leave room for Grafana's own bars in 1,080.
func wall(meanings map[string][]meaning) []cog.Builder[dashboard.Panel] {
	live, stuck := selected("deliveries", ""), selected("stuck_deliveries", "")
	large := func(name float64) *common.VizTextDisplayOptionsBuilder {
		return common.NewVizTextDisplayOptionsBuilder().TitleSize(name)
	}
	return []cog.Builder[dashboard.Panel]{
		numbers("Now", "Live deliveries, and those over a stuck threshold. If deliveries have promised times, also those that are past theirs, or close to it. Unknown is not 0.",
			orUnknown(total(live)), "Live", orUnknown(total(stuck)), "Stuck", share(total(stuck), total(live)), "Stuck share",
			total(selected("overdue_deliveries", "")), "Overdue", total(selected("at_risk_deliveries", "")), "At risk").
			OverrideByQuery("C", []dashboard.DynamicConfigValue{{Id: "unit", Value: units.PercentUnit}, {Id: "decimals", Value: 1}, {Id: "thresholds", Value: built(stuckShare())}}).
			Text(large(18).ValueSize(60)).Span(15).Height(4),
		numbers("Delivered today", "Deliveries with a successful outcome since midnight in --time-zone. Unknown while the window (--allowed-lateness) does not reach back to midnight.",
			sinceMidnight(), "{{note}}").Text(large(18).ValueSize(60)).Span(5).Height(4),
		signal("Counts are", "The state of the replica that supplied these counts. Delayed: they may be over 30 seconds old, or a busy source has stopped. Unreliable: it has a warning, or deployments are mixed. The panel Warnings explains which.",
			trust(), units.Short, steps(unknown)).ColorMode(common.BigValueColorModeBackgroundSolid).
			Mappings(words(map[string]word{"0": {"current", "green"}, "1": {"delayed", "orange"}, "2": {"unreliable", "red"}})).
			OverrideByFieldType("number", dataLink("Open the board", boardLink(boardFilter("region")))).Height(4),

		gauges("Live by status", "Live deliveries by their latest status, relative to the largest count.", labelled(live)).Height(7).Id(5),
		// A bar gauge would cut the names. At the same width and in the same order, each number stands below its gauge.
		numbersByStatus("Stuck by status", "Live deliveries that are over a stuck threshold, by their latest status.", labelled(stuck)).
			Text(large(16).ValueSize(36)).Span(24).Height(3).Id(7),

		banner(meanings).Text(common.NewVizTextDisplayOptionsBuilder().ValueSize(22)).Id(4),

		// Only the names are shown, because the value is not the share of a small region. A bar gauge would omit the name of a single row.
		numbers("Worst regions: stuck of live", fmt.Sprintf("The five regions with the highest stuck share, where fewer than %[1]d live deliveries count as %[1]d. "+
			"Orange from 10 %%, and red from 20 %%, at which the alert fires by default. Requires --dimensions=region.", minLive)).
			WithTarget(table(worstRegions())).Transformations(rowsOf("Value", true, "region", "summary")).ReduceOptions(everyRow().Limit(5)).
			Unit(units.PercentUnit).Thresholds(stuckShare()).TextMode(common.BigValueTextModeName).JustifyMode(common.BigValueJustifyModeAuto).
			Orientation(common.VizOrientationHorizontal).Text(common.NewVizTextDisplayOptionsBuilder().ValueSize(22)).
			OverrideByFieldType("string", verbatim()).
			OverrideByFieldType("number", dataLink("Open the region on the board", boardLink("region=${__data.fields.region:percentencode}"))).Span(12).Height(5).Id(6),
		numbers("Outcomes", "Unsuccessful: the share of today's closed deliveries whose outcome the profile does not call successful. "+
			"On time: the share of arrivals that met their first promise, among those for which that is known. A parcel in a locker has arrived. Coverage: the share for which it is known.",
			unsuccessfulToday(), "Unsuccessful today", punctuality("on_time", "on_time|late"), "On time, last {{hours}} h",
			punctuality("on_time|late", ".+"), "Coverage of on time").
			Unit(units.PercentUnit).Decimals(1).Text(large(20).ValueSize(44)).Span(12).Height(5),
	}
}

func trends() []cog.Builder[dashboard.Panel] {
	const stays = "Stays that ended in the last hour, in all regions and services. The board shows how long live deliveries have waited so far."
	live := selected("deliveries", "")
	return []cog.Builder[dashboard.Panel]{
		lines("Live, and last week", "A gap means that no replica had fresh counts.", units.LocaleFormat, 12,
			total(live), "now", total(selected("deliveries", lastWeek)), "last week").Overrides(comparison()),
		lines("Stuck, and last week", "A rising line indicates unattended deliveries. If deliveries have promised times, the overdue ones are shown too.", units.LocaleFormat, 12,
			total(selected("stuck_deliveries", "")), "now", total(selected("stuck_deliveries", lastWeek)), "last week",
			total(selected("overdue_deliveries", "")), "overdue").Overrides(comparison()),

		bars("Time in status of completed stays, median", stays, labelled(timeInStatus(0.5))).Unit(units.Seconds).Span(6),
		bars("Time in status of completed stays, 90th percentile", stays, labelled(timeInStatus(0.9))).Unit(units.Seconds).Span(6),
		lines("Delivery time, and last week", "From the first event to a successful outcome, over one hour, in all regions and services.",
			units.Seconds, 12, deliveryTime(0.5, ""), "median", deliveryTime(0.9, ""), "90th percentile",
			deliveryTime(0.5, lastWeek), "median, last week", deliveryTime(0.9, lastWeek), "90th percentile, last week").Overrides(comparison()),

		stacked("Live by status, over time", "A gap means that no replica had fresh counts.", units.LocaleFormat, 12, labelled(live), "{{status_label}}").
			OverrideByRegexp("/^unknown$/i", []dashboard.DynamicConfigValue{fixed(unknown)}),
		bars("Closed today", "Deliveries that closed since midnight in --time-zone, for a region or a service, but not both.", labelled(selected(closedToday, ""))).Span(6),
		bars("Closed in the window (24 h by default), unfiltered", "Deliveries that closed within --allowed-lateness, in all regions and services.",
			labelled(supplied("status", "deliverystat_closed_deliveries{"+installs+"}", ""))).Span(6),
	}
}

// boardParameter is a hidden variable with the name of the board's parameter for a dimension. A link
// cannot omit a parameter, so for All the name is one that the board ignores.
func boardParameter(dimension string) *dashboard.QueryVariableBuilder {
	return variable(dimension+"_parameter", fmt.Sprintf(
		`query_result(label_replace(group(deliverystat_build_info{%[1]s,instance!~"$%[2]s"}), "parameter", "%[2]s", "", "")`+
			` or on () label_replace(vector(1), "parameter", "any_%[2]s", "", ""))`, installs, dimension)).
		Regex(`/parameter="(\w+)"/`).Hide(dashboard.VariableHideHideVariable)
}

func boardFilter(dimension string) string {
	return fmt.Sprintf("${%[1]s_parameter}=${%[1]s:percentencode}", dimension)
}

func boardLink(region string) string { return "${board:raw}/?" + region + "&" + boardFilter("service") }

// built is for a value that a builder takes as any.
func built[T any](b cog.Builder[T]) T {
	value, err := b.Build()
	if err != nil { // all arguments are constants
		panic(err)
	}
	return value
}

// boardURL is the default for kubectl port-forward. The chart replaces it with monitoring.boardURL.
const boardURL = "http://localhost:8080"

const lastWeek = " offset 1w"

// stuckShare turns red where the alert DeliverystatRegionStuck fires by default.
func stuckShare() *dashboard.ThresholdsConfigBuilder {
	return steps(unknown, threshold{0, "green"}, threshold{0.1, "orange"}, threshold{0.2, "red"})
}

// comparison draws the present in blue and last week in grey. The palette would start with green.
func comparison() []cog.Builder[dashboard.DashboardFieldConfigSourceOverrides] {
	color := func(names, color string, more ...dashboard.DynamicConfigValue) cog.Builder[dashboard.DashboardFieldConfigSourceOverrides] {
		return dashboard.NewDashboardFieldConfigSourceOverridesBuilder().Matcher(dashboard.MatcherConfig{Id: "byRegexp", Options: names}).
			Properties(append(more, fixed(color)))
	}
	dashed := dashboard.DynamicConfigValue{Id: "custom.lineStyle", Value: common.LineStyle{Fill: new(common.LineStyleFillDash), Dash: []float64{10, 10}}}
	return []cog.Builder[dashboard.DashboardFieldConfigSourceOverrides]{
		color("/^(now|median)$/", "blue"), color("/^(overdue|90th percentile)$/", "purple"), color("/last week$/", unknown, dashed),
	}
}

func fixed(color string) dashboard.DynamicConfigValue {
	return dashboard.DynamicConfigValue{Id: "color", Value: map[string]string{"mode": "fixed", "fixedColor": color}}
}
