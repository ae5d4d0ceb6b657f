package main

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// panel is what the checks look at in a panel of a dashboard.
type panel struct {
	ID                       int
	Type, Title, Description string
	Datasource               struct{ UID string }
	FieldConfig              struct {
		Defaults struct {
			Unit       string
			Thresholds struct{ Steps []any }
		}
		Overrides []struct {
			Matcher    struct{ Options string }
			Properties json.RawMessage
		}
	}
	Options struct {
		Legend struct{ ShowLegend bool }
	}
	GridPos struct{ X, Y, W, H int }
	Targets []struct{ Expr, RefID, LegendFormat, Format string }
	Panels  []panel
}

// panels returns the panels of a dashboard but its rows.
func panels(t *testing.T, text string) []panel {
	t.Helper()
	var dashboard struct{ Panels []panel }
	require.NoError(t, json.Unmarshal([]byte(text), &dashboard))
	var all []panel
	for _, p := range dashboard.Panels {
		all = append(all, p.Panels...)
		if p.Type != "row" {
			all = append(all, p)
		}
	}
	return all
}

// What Grafana does unless it is told otherwise is wrong here: lines without
// names, and counts that are red from 80.
func TestPanelsCanBeRead(t *testing.T) {
	for file, text := range deployed(t, "grafana/*.json") {
		kinds := map[string]int{}
		for _, p := range panels(t, text) {
			kinds[p.Type]++
			switch p.Type {
			case "timeseries":
				require.True(t, p.Options.Legend.ShowLegend, "%s: %s", file, p.Title)
			case "stat", "gauge", "bargauge":
				require.NotEmpty(t, p.FieldConfig.Defaults.Thresholds.Steps, "%s: %s", file, p.Title)
			}
		}
		require.Positive(t, kinds["timeseries"]*kinds["stat"], file)
	}
}

// A table has its names in text columns, to which Grafana would apply the panel's unit, noValue and mappings.
func TestPanelsDoNotFormatNamesAsNumbers(t *testing.T) {
	const verbatim = `[{"id":"unit","value":"string"},{"id":"noValue","value":""},{"id":"mappings"}]`
	tables := 0
	for _, text := range deployed(t, "grafana/*.json") {
		for _, p := range panels(t, text) {
			if p.Targets[0].Format != "table" {
				continue
			}
			tables++
			byType := map[string]string{}
			for _, override := range p.FieldConfig.Overrides {
				byType[override.Matcher.Options] = string(override.Properties)
			}
			require.JSONEq(t, verbatim, byType["string"], p.Title)
		}
	}
	require.Positive(t, tables)
}

// One selector without the cluster would mix production and staging.
func TestEverySelectorNamesOneDeployment(t *testing.T) {
	metric := regexp.MustCompile(`\b(?:(?:\w+:)?deliverystat_[\w:]+|(?:go|process)_\w+|up)\b(\{[^}]*\})?`)
	for file, text := range deployed(t, "grafana/*.json") {
		for _, p := range panels(t, text) {
			for _, target := range p.Targets {
				selectors := metric.FindAllStringSubmatch(target.Expr, -1)
				require.NotEmpty(t, selectors, "%s: %s", file, p.Title)
				for _, s := range selectors {
					require.Contains(t, s[1], `cluster=~"$cluster",namespace=~"$namespace",job=~"$job"`, "%s: %s: %s", file, p.Title, s[0])
				}
			}
		}
	}
}

// A grid row takes 38 pixels. Grafana's own bars, with two lines of controls, take about 200.
func TestTheWallFitsOneScreen(t *testing.T) {
	var titles []string
	var ids []int
	area, rows := 0, 0
	for _, p := range panels(t, deployed(t, "grafana/*.json")["deliverystat.json"]) {
		if bottom := p.GridPos.Y + p.GridPos.H; 200+38*bottom <= 1080 {
			titles, area, rows = append(titles, p.Title), area+p.GridPos.W*p.GridPos.H, max(rows, bottom)
			ids = append(ids, p.ID)
		}
	}
	require.Equal(t, []string{"Now", "Delivered today", "Counts are", "Live by status", "Stuck by status", "Warnings", "Worst regions: stuck of live", "Outcomes"}, titles)
	require.Equal(t, []int{1, 2, 3, 5, 7, 4, 6, 8}, ids, "links of users refer to these IDs")
	require.Equal(t, 24*rows, area, "without gaps")
}

// The SDK's defaults hide links in a menu, and are not valid for some enumerations.
func TestDashboardsOverrideTheDefaultsOfTheSDK(t *testing.T) {
	member := regexp.MustCompile(`"(placement|orientation|mode|sort|icon)": "(.*)"`)
	for file, text := range deployed(t, "grafana/*.json") {
		found := member.FindAllStringSubmatch(text, -1)
		require.NotEmpty(t, found, file)
		for _, m := range found {
			require.NotEmpty(t, m[2], "%s: %s", file, m[1])
			if m[1] == "placement" {
				require.Equal(t, "bottom", m[2], "%s: only legends have a placement", file)
			}
		}
	}
}

// The rules of Grafana's dashboard-linter, but those for log queries.
func TestDashboardsFollowTheRulesOfTheLinter(t *testing.T) {
	variable := regexp.MustCompile(`\$([a-z_]\w*)`)
	ranged := regexp.MustCompile(`(?:rate|increase)\([^\]]*\[([^\]]+)\]`)
	counter := regexp.MustCompile(`(\w+)\([^()]*_(?:total|count|sum|bucket)\b`)
	dashboards := deployed(t, "grafana/*.json")
	require.NotEmpty(t, dashboards)
	for file, text := range dashboards {
		var dashboard struct {
			UID, Title string
			Editable   *bool
			Templating struct {
				List []struct {
					Name, Type string
					Refresh    int
					Query      any
				}
			}
			Annotations struct{ List []struct{ Name, Expr string } }
		}
		require.NoError(t, json.Unmarshal([]byte(text), &dashboard), file)
		require.NotNil(t, dashboard.Editable)
		require.False(t, *dashboard.Editable, "%s is code", file)
		require.NotEmpty(t, dashboard.Annotations.List, file)
		declared := map[string]bool{"__rate_interval": true}
		for _, v := range dashboard.Templating.List {
			declared[v.Name] = true
			if v.Type == "query" {
				require.Equal(t, 2, v.Refresh, "%s: $%s is read again when the time range changes", file, v.Name)
				require.Regexp(t, `^(label_values|query_result)\(.*\bdeliverystat_`, v.Query, "$%s", v.Name)
			}
		}
		for _, name := range []string{"datasource", "namespace", "job", "cluster"} {
			require.True(t, declared[name], "%s: $%s", file, name)
		}
		all := panels(t, text)
		require.NotEmpty(t, all)
		ids := map[int]bool{}
		for i, p := range all {
			where := file + ": " + p.Title
			require.NotEmpty(t, p.Title, file)
			require.False(t, p.ID == 0 || ids[p.ID], "%s: number %d", where, p.ID)
			ids[p.ID] = true
			require.NotEmpty(t, p.Description, where)
			require.NotEmpty(t, p.FieldConfig.Defaults.Unit, where)
			require.Equal(t, "$datasource", p.Datasource.UID, where)
			require.NotEmpty(t, p.Targets, where)
			require.LessOrEqual(t, p.GridPos.X+p.GridPos.W, 24, where)
			for _, o := range all[:i] {
				a, b := p.GridPos, o.GridPos
				require.False(t, a.X < b.X+b.W && b.X < a.X+a.W && a.Y < b.Y+b.H && b.Y < a.Y+a.H, "%s lies on %s", where, o.Title)
			}
			for _, target := range p.Targets {
				require.NotEmpty(t, target.LegendFormat, where)
				require.True(t, strings.Contains(target.Expr, `instance=~"$instance"`) || strings.Contains(target.Expr, "by (namespace, job"),
					"%s: of the instances that were chosen, or of the install", where)
				for _, v := range variable.FindAllStringSubmatch(target.Expr, -1) {
					require.True(t, declared[v[1]], "%s: $%s", where, v[1])
				}
				for _, r := range ranged.FindAllStringSubmatch(target.Expr, -1) {
					require.Contains(t, []string{"$__rate_interval", "1h"}, r[1], where)
				}
				for _, c := range counter.FindAllStringSubmatch(target.Expr, -1) {
					require.Contains(t, []string{"rate", "increase"}, c[1], "%s: a counter is only looked at by its rate", where)
				}
			}
		}
	}
}
