package main

import (
	"strings"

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

// unknown is the color of a missing value. Grafana shows that in the base color of the
// thresholds, so green may begin only at a step above it.
const unknown = "#8e8e8e"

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
func steps(baseColor string, more ...threshold) *dashboard.ThresholdsConfigBuilder {
	all := []dashboard.Threshold{{Color: baseColor}}
	for _, t := range more {
		all = append(all, dashboard.Threshold{Value: &t.from, Color: t.color})
	}
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).Steps(all)
}

// query has a minimum interval if it takes a rate. Grafana then makes $__rate_interval at least four
// minutes, whatever the data source says, which is enough for scrape intervals up to one minute.
func query(ref, expr, legend string) *prometheus.DataqueryBuilder {
	q := prometheus.NewDataqueryBuilder().RefId(ref).Expr(expr).LegendFormat(legend).Datasource(source())
	if strings.Contains(expr, "$__rate_interval") {
		q.Interval("1m")
	}
	return q
}

// Counts and shares are never negative, so a query returns these where it has a word to show instead.
const (
	isUnknown  = "-1"
	noneClosed = "-2"
)

// orUnknown keeps a value in its panel while it is absent.
func orUnknown(expr string) string { return expr + " or on () vector(" + isUnknown + ")" }

type word struct{ text, color string }

// words shows values as text.
func words(byValue map[string]word) []dashboard.ValueMapping {
	options := map[string]dashboard.ValueMappingResult{}
	for value, w := range byValue {
		options[value] = dashboard.ValueMappingResult{Text: &w.text, Color: &w.color}
	}
	return []dashboard.ValueMapping{{ValueMap: &dashboard.ValueMap{Type: "value", Options: options}}}
}

// numbers shows named counts, written out: 12,345 and not 12.3 K. A query without a result takes no
// space, so a deployment sees only what it has.
func numbers(title, description string, exprAndName ...string) *stat.PanelBuilder {
	p := stat.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.LocaleFormat).
		Span(4).Height(5).NoValue("unknown").ReduceOptions(common.NewReduceDataOptionsBuilder().Calcs([]string{"last"})).
		Orientation(common.VizOrientationVertical).TextMode(common.BigValueTextModeValueAndName).WideLayout(false).
		JustifyMode(common.BigValueJustifyModeCenter).GraphMode(common.BigValueGraphModeNone).ColorMode(common.BigValueColorModeValue).
		Mappings(words(map[string]word{isUnknown: {"unknown", unknown}, noneClosed: {"none closed", unknown}})).
		ColorScheme(byThreshold()).Thresholds(steps(unknown, threshold{0, "text"}))
	for i := 0; i+1 < len(exprAndName); i += 2 {
		p.WithTarget(query(string(rune('A'+i/2)), exprAndName[i], exprAndName[i+1]).Instant())
	}
	return p
}

// signal shows one value that is good or bad.
func signal(title, description, expr, unit string, thresholds *dashboard.ThresholdsConfigBuilder) *stat.PanelBuilder {
	return numbers(title, description, expr, title).TextMode(common.BigValueTextModeValue).Unit(unit).Thresholds(thresholds)
}

func byThreshold() *dashboard.FieldColorBuilder {
	return dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdThresholds)
}

// table is an instant query with one row for each series. Prometheus returns them in no order.
func table(expr string) *prometheus.DataqueryBuilder {
	return query("A", expr, "__auto").Instant().Format(prometheus.PromQueryFormatTable)
}

// rowsOf sorts a table and keeps only the columns that name each value.
func rowsOf(sortBy string, descending bool, names ...string) []dashboard.DataTransformerConfig {
	type object = map[string]any
	return []dashboard.DataTransformerConfig{
		{Id: "sortBy", Options: object{"sort": []object{{"field": sortBy, "desc": descending}}}},
		{Id: "filterFieldsByName", Options: object{"include": object{"names": append(names, "Value")}}},
	}
}

// verbatim keeps the names in a table as they are spelled. Grafana applies a panel's defaults to text too,
// also in links: the region 11 would become 1100%, and an empty one "unknown".
func verbatim() []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{
		{Id: "unit", Value: "string"},
		{Id: "noValue", Value: ""},
		{Id: "mappings"}, // no value removes the defaults, whereas a list is appended to them
	}
}

// everyRow shows each row of a table, up to the maximum number of statuses.
func everyRow() *common.ReduceDataOptionsBuilder {
	return common.NewReduceDataOptionsBuilder().Values(true).Calcs([]string{}).Limit(256)
}

// gauges shows a labelled query in lifecycle order.
func gauges(title, description, expr string) *gauge.PanelBuilder {
	return gauge.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.LocaleFormat).Min(0).
		Span(24).Height(6).NoValue("unknown").ReduceOptions(everyRow()).ShowThresholdMarkers(false).Orientation(common.VizOrientationAuto).
		ColorScheme(byThreshold()).Thresholds(steps(unknown, threshold{0, "blue"})).
		Transformations(rowsOf("rank", false, "status_label")).OverrideByFieldType("string", verbatim()).WithTarget(table(expr))
}

// numbersByStatus is gauges as plain numbers.
func numbersByStatus(title, description, expr string) *stat.PanelBuilder {
	return numbers(title, description).ReduceOptions(everyRow()).Thresholds(steps(unknown, threshold{0, "blue"})).
		Transformations(rowsOf("rank", false, "status_label")).OverrideByFieldType("string", verbatim()).WithTarget(table(expr))
}

// bars is gauges as horizontal bars.
func bars(title, description, expr string) *bargauge.PanelBuilder {
	return bargauge.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.LocaleFormat).Min(0).
		Span(8).Height(8).NoValue("unknown").ReduceOptions(everyRow()).
		Orientation(common.VizOrientationHorizontal).DisplayMode(common.BarGaugeDisplayModeBasic).
		ColorScheme(byThreshold()).Thresholds(steps(unknown, threshold{0, "blue"})).
		Transformations(rowsOf("rank", false, "status_label")).OverrideByFieldType("string", verbatim()).WithTarget(table(expr))
}

// states shows the state of each replica over time.
func states(title, description, expr, legend string) cog.Builder[dashboard.Panel] {
	return statetimeline.NewPanelBuilder().Title(title).Description(description).Datasource(source()).Unit(units.Short).
		Span(8).Height(8).ShowValue(common.VisibilityModeAuto).Legend(common.NewVizLegendOptionsBuilder().ShowLegend(false)).
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdFixed).FixedColor(unknown)).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeSingle).Sort(common.SortOrderNone)).
		Mappings(words(map[string]word{"-1": {"down", "red"}, "0": {"not ready", "orange"}, "1": {"ready", "green"}})).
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

// addRow adds a titled row of panels.
func addRow(b *dashboard.DashboardBuilder, title string, panels ...cog.Builder[dashboard.Panel]) {
	b.WithRow(dashboard.NewRowBuilder(title))
	for _, p := range panels {
		b.WithPanel(p)
	}
}
