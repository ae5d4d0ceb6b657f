//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// displayed is one value of a panel, as Grafana's library formats it.
type displayed struct {
	Name, Text, Color string
	Value             *float64 // nil without data
	Link              string
}

const grey = "#8e8e8e"

// comparisonPanel is empty without a recorded comparison. TestTheDashboardShowsTheComparison has such data.
const comparisonPanel = "Comparison with the database"

// The views of render, which variables follow.
const deliveriesView, healthView = "deliverystat.json?namespace=", "deliverystat-health.json?namespace="

// render returns the panels of each view by title.
func (p *prometheus) render(t *testing.T, at time.Time, views ...string) (panels map[string]map[string][]displayed) {
	t.Helper()
	args := append([]string{"testdata/render.mjs", p.url, fmt.Sprintf("%.3f", float64(at.UnixMilli())/1000)}, views...)
	require.NoError(t, json.Unmarshal([]byte(output(t, "node", args...)), &panels))
	return panels
}

// Prometheus scrapes three replicas, one with only the role counts, with the labels and the relabeling that the Operator makes of the
// chart. The dashboards then show the API's values, and the stuck region reaches a receiver.
func TestDashboardsAndTheStuckAlert(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // for the timers of Prometheus and Alertmanager
	d := harness.Install(t)
	d.CreateTopics("--notify")
	zone, midnight := zoneAtTwo()
	flags := []string{"--dimensions=region,service", "--stuck-after=2h", "--audit-interval=2s", "--notify", "--time-zone=" + zone}
	one, two := d.Serve("one", flags...), d.Serve("two", flags...)
	counts := d.Serve("counts", append(flags, "--roles=counts")...)
	harness.AwaitReady(t, one, two, counts)
	d.AwaitOwns(one, harness.Partitions/2)
	d.AwaitOwns(two, harness.Partitions/2)
	alertmanager, notifications := startAlertmanager(t)
	rules := filepath.Join(t.TempDir(), "operations.yaml")
	require.NoError(t, os.WriteFile(rules, []byte(strings.Replace(scenario.DeployedFile(t, "prometheus/operations.yaml"), "for: 10m", "for: 1s", 1)), 0o600))
	p := runPrometheus(t, t.TempDir(), fmt.Sprintf(`global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%s]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
scrape_configs:
  - job_name: deliverystat
    static_configs: [{targets: [%q, %q, %q], labels: {namespace: shop, service: deliverystat-pods}}]
    metric_relabel_configs: %s
`, rules, alertmanager, one.Admin, two.Admin, counts.Admin, chartRelabelings(t)))
	waitQuery := func(what, expr string, want float64) {
		harness.Eventually(t, what, func() (string, bool) {
			found := p.query(expr)
			return fmt.Sprint(found), len(found) == 1 && found[0].Value[1] == strconv.FormatFloat(want, 'f', -1, 64)
		})
	}
	waitQuery("the histograms are scraped while empty", "count(deliverystat_status_duration_seconds_count{status='CREATED'})", 2)

	d.Produce(scenario.OperationsDay(d)...)
	day := scenario.ModelDay(d)
	for _, r := range []*replica.Replica{one, two} {
		d.CountsAtEnd(r)
		day.RequireBreakdown(t, r, d.End())
	}
	settled := time.Now()
	for status, all := range day.Durations {
		histogram, total := `sum({__name__=~"deliverystat_(status|delivery)_duration_seconds_%s",status=%q})`, 0.0
		for _, seconds := range all {
			total += seconds
		}
		waitQuery("observations of "+status, fmt.Sprintf(histogram, "count", status), float64(len(all)))
		waitQuery("the seconds of "+status, fmt.Sprintf(histogram, "sum", status), total)
	}
	at := p.scrapedAfter(settled)

	const shop = deliveriesView + "shop&"
	requireSelections := func(t *testing.T, at time.Time, promises bool, filters ...string) (all map[string][]displayed) {
		views := []string{shop}
		for _, filter := range filters {
			views = append(views, shop+filter)
		}
		rendered := p.render(t, at, views...)
		for view, panels := range rendered {
			api := askAPI(t, one, strings.TrimPrefix(view, shop), midnight)
			requireWall(t, panels, api, zone, promises)
			requireTrends(t, panels, api, promises)
		}
		return rendered[shop]
	}
	t.Run("without promises", func(t *testing.T) {
		panels := requireSelections(t, at, false, "region=daegu", "service=bike", "region=busan&service=car")
		api := askAPI(t, two, "", midnight)
		require.Less(t, api.today.Closed["DELIVERED"], api.window.Closed["DELIVERED"], "some closed before midnight")
		require.Positive(t, api.today.Closed["DELIVERED"])
		for title, quantile := range map[string]float64{"Time in status of completed stays, median": 0.5, "Time in status of completed stays, 90th percentile": 0.9} {
			require.Equal(t, []string{"Created", "Assigned", "Picked up", "Delivering"}, namesOf(panels[title]))
			require.InDelta(t, scenario.NearestRank(day.Durations["CREATED"], quantile), *panels[title][0].Value, 300, "within a bucket")
			require.Regexp(t, `^[\d.]+ mins?$`, panels[title][0].Text)
		}
		require.InDelta(t, scenario.NearestRank(day.Durations["DELIVERED"], 0.5), *panels["Delivery time, and last week"][0].Value, 600, "within a bucket")
	})

	waitQuery("all partitions are audited", "count(deliverystat_count_drift{status='CREATED'})", 3)
	d.Produce(promisedDeliveries(d, midnight)...)
	for _, r := range []*replica.Replica{one, two} {
		harness.GetBreakdown(t, r, "/v1/counts?stuck=true&wait=30s&min_position="+d.End())
		d.CountsAtEnd(r)
	}
	d.CountsAtEnd(counts)
	at = p.scrapedAfter(time.Now())
	t.Run("with promises, and a region of one delivery", func(t *testing.T) {
		panels := requireSelections(t, at, true, "region=daegu", "region=seoul", "service=bike", "region=seoul&service=bike", "region=je+ju")
		regions := namesOf(panels["Worst regions: stuck of live"])
		require.Contains(t, regions[0], "daegu")
		require.Contains(t, regions[1:], "je ju · 1 of 1")
		require.Equal(t, []string{"80.0%", "2", "3"}, []string{panels["Outcomes"][1].Text, panels["Now"][3].Text, panels["Now"][4].Text})
	})
	t.Run("the indicator and the sources in other states", func(t *testing.T) { requireStates(t, at) })
	t.Run("sources and audit", func(t *testing.T) {
		panels := p.render(t, at, healthView+"shop")[healthView+"shop"]
		require.Equal(t, []string{"Replicas ready: 100%", "Warnings: 0"}, valuesOf(slices.Concat(panels["Replicas ready"], panels["Warnings"])))
		require.Regexp(t, `^[\d.]+ [mµ]?s green$`, panels["Staleness"][0].Text+" "+panels["Staleness"][0].Color)
		for title, name := range map[string]string{"Lag by source": "(input)", "Rejected events by source": "(input), none", "Count drift": "drift"} {
			require.Equal(t, []string{name + ": 0"}, valuesOf(panels[title]), title)
		}
		require.InDelta(t, at.Sub(harness.BaseTime).Seconds(), *panels["Silence by source"][0].Value, 16, "within a step of the graph")
	})
	t.Run("the label service is ours", func(t *testing.T) {
		var services []string
		for _, s := range p.query(fmt.Sprintf("group by (service) (deliverystat_stuck_deliveries_by_service @ %d)", at.Unix())) {
			services = append(services, s.Metric["service"])
		}
		require.ElementsMatch(t, []string{"bike", "car", ""}, services)
	})
	t.Run("scrape intervals of 15 s and 1 m, and last week", func(t *testing.T) {
		replayed, end := p.replay(t, at, copyOf{"every15s", "", 15, 1}, copyOf{"every60s", "", 60, 1})
		for view, panels := range replayed.render(t, end, deliveriesView+"every15s", deliveriesView+"every60s", healthView+"every15s", healthView+"every60s") {
			for title, values := range panels {
				if strings.HasPrefix(title, "link: ") || title == comparisonPanel {
					continue
				}
				require.True(t, slices.ContainsFunc(values, func(v displayed) bool { return v.Value != nil }), "%s: %s", view, title)
				if title == "Live, and last week" || title == "Stuck, and last week" {
					require.Equal(t, []displayed{{"now", values[0].Text, "blue", values[0].Value, ""}, {"last week", values[1].Text, grey, new(*values[0].Value * 2), ""}}, values[:2])
				}
				if title == "Delivery time, and last week" {
					require.Equal(t, []string{"median", "90th percentile", "median, last week", "90th percentile, last week"}, namesOf(values))
				}
			}
		}
	})
	t.Run("a second cluster changes no panel", func(t *testing.T) {
		replayed, end := p.replay(t, at, copyOf{"alone", "", 60, 1}, copyOf{"shared", "production", 60, 1}, copyOf{"shared", "staging", 60, 0.5})
		for _, view := range []string{deliveriesView, healthView} {
			alone, production, staging := view+"alone", view+"shared&cluster=production", view+"shared&cluster=staging"
			rendered := replayed.render(t, end, alone, production, staging)
			require.NotEqual(t, rendered[alone], rendered[staging])
			for title, values := range rendered[alone] {
				require.ElementsMatch(t, valuesOf(values), valuesOf(rendered[production][title]), title)
			}
		}
	})
	t.Run("the alert", func(t *testing.T) {
		daegu := harness.GetBreakdown(t, one, "/v1/counts?region=daegu&stuck=true")
		var last string
		harness.Eventually(t, "a notification of the operations desk", func() (string, bool) {
			select {
			case last = <-notifications:
			default:
			}
			return last, strings.HasPrefix(last, "/operations ") && strings.Contains(last, `"board_url":"http://localhost:8080/?region=daegu"`) &&
				strings.Contains(last, fmt.Sprintf("%.4g%% of the live deliveries in daegu are stuck", 100*float64(daegu.StuckTotal)/float64(daegu.Live)))
		})
	})
	t.Run("only the role counts is left", func(t *testing.T) {
		live := d.CountsAtEnd(counts).Live
		require.NoError(t, one.Kill())
		require.NoError(t, two.Kill())
		waitQuery("two are down", "sum(up) + count(deliverystat_ready) + on () 0 * absent(deliverystat_limits_version)", 2)
		panels := p.render(t, time.Now(), shop)[shop]
		require.Equal(t, []string{fmt.Sprint("Live: ", live), "Stuck: unknown"}, valuesOf(panels["Now"]))
		require.Equal(t, "current", panels["Counts are"][0].Text)
		require.Positive(t, *panels["Delivered today"][0].Value)
		require.Equal(t, "unknown", panels["Worst regions: stuck of live"][0].Text)
	})
	t.Run("unknown and down are not green", func(t *testing.T) {
		require.NoError(t, counts.Kill())
		waitQuery("all are down", "sum(up) + on () 0 * absent(deliverystat_ready)", 0)
		views := p.render(t, time.Now(), deliveriesView+"shop", healthView+"shop", deliveriesView+"nowhere", healthView+"nowhere")
		for _, view := range []string{deliveriesView + "shop", deliveriesView + "nowhere"} {
			for title, values := range views[view] {
				if regexp.MustCompile(`last week|over time|^Time in status|^link: `).MatchString(title) { // those show the past, or no value
					continue
				}
				for _, v := range values {
					require.Equal(t, "unknown "+grey, v.Text+" "+v.Color, title)
				}
			}
			require.Equal(t, []string{"Live", "Stuck"}, namesOf(views[view]["Now"]))
		}
		require.Equal(t, []displayed{{"Replicas ready", "0%", "red", new(0.0), ""}}, views[healthView+"shop"]["Replicas ready"])
		for _, state := range views[healthView+"shop"]["Ready"] {
			require.Equal(t, "down red", state.Text+" "+state.Color)
		}
		for title, values := range views[healthView+"nowhere"] {
			require.Nil(t, values[0].Value, title)
			require.NotEqual(t, "green", values[0].Color, title)
		}
	})
}

// scrapedAfter returns a moment at which all replicas had been scraped successfully since settled.
// A scrape that takes over a second fails.
func (p *prometheus) scrapedAfter(settled time.Time) (at time.Time) {
	harness.Eventually(p.t, "all replicas are scraped at the end of the input", func() (string, bool) {
		at = time.Now().Add(-2 * time.Second).Truncate(time.Second)
		found := p.query(fmt.Sprintf("min_over_time(up[2s] @ %d) == 1", at.Unix()))
		return fmt.Sprint(found), len(found) == 3 && at.After(settled.Add(2*time.Second))
	})
	return at
}

// copyOf describes one copy of a deployment's samples.
type copyOf struct {
	namespace, cluster string
	interval           int64   // in seconds
	factor             float64 // of every value
}

// replay starts another Prometheus with copies of the samples of one moment, repeated for six minutes,
// now and a week ago. Counters grow, and last week's gauges are doubled.
func (p *prometheus) replay(t *testing.T, at time.Time, copies ...copyOf) (replayed *prometheus, end time.Time) {
	t.Helper()
	used := scenario.DeployedFile(t, "grafana/deliverystat.json") + scenario.DeployedFile(t, "grafana/deliverystat-health.json")
	counter := regexp.MustCompile(`_(total|bucket|count)$`)
	end = at.Truncate(time.Minute)
	var samples strings.Builder
	for _, s := range p.query(fmt.Sprintf(`{job="deliverystat"} @ %d`, at.Unix())) {
		name := s.Metric["__name__"]
		if !strings.Contains(used, name+"{") {
			continue
		}
		value, err := strconv.ParseFloat(s.Value[1].(string), 64)
		require.NoError(t, err)
		var labels string
		for _, label := range slices.Sorted(maps.Keys(s.Metric)) {
			if label != "__name__" && label != "namespace" {
				labels += fmt.Sprintf(",%s=%q", label, s.Metric[label])
			}
		}
		for _, c := range copies {
			for _, weeks := range []int64{1, 0} {
				if weeks == 1 && !strings.Contains(name, "deliveries") && !strings.Contains(name, "delivery_duration") && name != "deliverystat_staleness_seconds" {
					continue
				}
				for second := int64(0); second <= 360; second += c.interval {
					v := value * float64(1+weeks)
					if counter.MatchString(name) {
						v = value * float64(second)
					}
					fmt.Fprintf(&samples, "%s{cluster=%q,namespace=%q%s} %v %d\n", name, c.cluster, c.namespace, labels, v*c.factor, end.Unix()-weeks*7*86400-360+second)
				}
			}
		}
	}
	return backfill(t, samples.String()), end.Add(7 * time.Second)
}

// backfill starts a Prometheus with samples in the OpenMetrics format.
func backfill(t *testing.T, samples string) *prometheus {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "samples")
	require.NoError(t, os.WriteFile(file, []byte(samples+"# EOF\n"), 0o600))
	output(t, "promtool", "tsdb", "create-blocks-from", "openmetrics", file, filepath.Join(dir, "data"))
	return runPrometheus(t, dir, "{}")
}

// chartRelabelings returns the metricRelabelings of the chart's ServiceMonitor as Prometheus spells them.
func chartRelabelings(t *testing.T) string {
	t.Helper()
	for documents := yaml.NewDecoder(strings.NewReader(scenario.DeployedFile(t, "manifests/everything.yaml"))); ; {
		var object struct {
			Kind string
			Spec struct {
				Endpoints []struct {
					Relabelings []map[string]any `yaml:"metricRelabelings"`
				}
			}
		}
		require.NoError(t, documents.Decode(&object))
		if object.Kind == "ServiceMonitor" {
			text, err := json.Marshal(object.Spec.Endpoints[0].Relabelings)
			require.NoError(t, err)
			return strings.NewReplacer("sourceLabels", "source_labels", "targetLabel", "target_label").Replace(string(text))
		}
	}
}

// startAlertmanager runs Alertmanager with the example configuration. It returns its address, and
// the path and body of each notification.
func startAlertmanager(t *testing.T) (address string, notifications <-chan string) {
	t.Helper()
	received := make(chan string, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a partial one fails the comparison
		select {
		case received <- r.URL.Path + " " + string(body):
		default: // it is repeated
		}
	}))
	t.Cleanup(receiver.Close)
	dir := t.TempDir()
	configuration := filepath.Join(dir, "alertmanager.yml")
	text := strings.NewReplacer(
		"https://alerts.example", receiver.URL, "group_wait: 30s", "group_wait: 0s\n      group_interval: 1s",
		"repeat_interval: 1h", "repeat_interval: 1s", // the first notification may have the share of a part of the input
	).Replace(scenario.DeployedFile(t, "prometheus/alertmanager.yml"))
	require.NoError(t, os.WriteFile(configuration, []byte(text), 0o600))
	ports, err := process.FreePorts(1)
	require.NoError(t, err)
	address = fmt.Sprintf("127.0.0.1:%d", ports[0])
	running, err := process.Start(filepath.Join(dir, "log"), nil, "prometheus-alertmanager", "--config.file="+configuration,
		"--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address=")
	require.NoError(t, err, "install Debian's package prometheus-alertmanager")
	t.Cleanup(func() { _ = running.Kill() })
	return address, received
}
