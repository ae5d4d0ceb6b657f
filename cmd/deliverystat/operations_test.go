package main

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/schemas"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
)

// rule is an alert or a recording rule.
type rule struct {
	Record, Alert, Expr, For string
	Labels, Annotations      map[string]string
}

func rules(t *testing.T) (recorded, alerts []rule) {
	t.Helper()
	for name, text := range deployed(t, "prometheus/*.yaml") {
		if strings.HasSuffix(name, "_test.yaml") {
			continue
		}
		var file struct {
			Groups []struct{ Rules []rule }
		}
		require.NoError(t, yaml.Unmarshal([]byte(text), &file), name)
		for _, g := range file.Groups {
			for _, r := range g.Rules {
				if r.Alert != "" {
					alerts = append(alerts, r)
				} else {
					recorded = append(recorded, r)
				}
			}
		}
	}
	require.NotEmpty(t, alerts)
	require.NotEmpty(t, recorded)
	return recorded, alerts
}

// deployed returns the files of deploy that match, by their base name.
func deployed(t *testing.T, pattern string) map[string]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("..", "..", "deploy", filepath.FromSlash(pattern)))
	require.NoError(t, err)
	require.NotEmpty(t, paths, pattern)
	files := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		files[filepath.Base(path)] = string(text)
	}
	return files
}

// alertCases returns, for each alert, how many promtool cases expect it to fire and to be silent.
func alertCases(t *testing.T) (firing, silent map[string]int) {
	t.Helper()
	type alertTest struct {
		Queries []struct {
			Expr    string
			Samples []any `yaml:"exp_samples"`
		} `yaml:"promql_expr_test"`
	}
	var tests []alertTest
	for name, text := range deployed(t, "prometheus/*_test.yaml") {
		var file struct{ Tests []alertTest }
		require.NoError(t, yaml.Unmarshal([]byte(text), &file), name)
		tests = append(tests, file.Tests...)
	}
	firing, silent = map[string]int{}, map[string]int{}
	selector := regexp.MustCompile(`^ALERTS\{alertname="(\w+)"(?:,alertstate="firing")?\}$`)
	for _, test := range tests {
		for _, q := range test.Queries {
			switch m := selector.FindStringSubmatch(q.Expr); {
			case m == nil:
			case len(q.Samples) > 0:
				firing[m[1]]++
			default:
				silent[m[1]]++
			}
		}
	}
	return firing, silent
}

func TestEachAlertHasARunbookAndTests(t *testing.T) {
	_, alerts := rules(t)
	books := deployed(t, "runbooks/Deliverystat*.md")
	firing, silent := alertCases(t)
	unused := maps.Clone(books) // an alert may have several rules
	for _, a := range alerts {
		require.NotEmpty(t, books[a.Alert+".md"], "no runbook of %s", a.Alert)
		require.True(t, strings.HasSuffix(a.Annotations["runbook_url"], "/runbooks/"+a.Alert+".md"), a.Alert)
		require.NotEmpty(t, a.Annotations["summary"], a.Alert)
		require.NotEmpty(t, a.Annotations["description"], a.Alert)
		require.Contains(t, []string{"critical", "warning", "info"}, a.Labels["severity"], a.Alert)
		require.NotEmpty(t, a.For, a.Alert)
		require.NotZero(t, firing[a.Alert], "no test expects %s to fire", a.Alert)
		require.NotZero(t, silent[a.Alert], "no test expects %s to be silent", a.Alert)
		delete(unused, a.Alert+".md")
	}
	require.Empty(t, unused, "runbooks of no alert")
}

// Two clusters can have the same namespace and job, so whatever groups or joins by those needs the cluster too.
func TestRulesKeepClustersApart(t *testing.T) {
	const deliberate = `unless on (namespace, job) last_over_time(deliverystat_build_info{cluster!=""}`
	recorded, alerts := rules(t)
	checked := 0
	for _, r := range append(recorded, alerts...) {
		for _, labels := range regexp.MustCompile(`\b(?:by|on) ?\([^)]+\)`).FindAllString(strings.ReplaceAll(r.Expr, deliberate, ""), -1) {
			checked++
			require.Contains(t, labels, "(cluster, namespace", r.Record+r.Alert)
		}
	}
	require.Positive(t, checked)
}

func TestRunbooksBeginWithStatus(t *testing.T) {
	for name, book := range deployed(t, "runbooks/Deliverystat*.md") {
		beforeAnyCommand, _, _ := strings.Cut(book, "```")
		require.Contains(t, beforeAnyCommand, "[`deliverystat status`](README.md#begin-with-status)", name)
	}
}

// An alert can fire during an upgrade, and an earlier release may misread what the new one has stored.
func TestRunbooksPrintNoRollback(t *testing.T) {
	for name, book := range deployed(t, "runbooks/*.md") {
		require.NotRegexp(t, `helm .*rollback|rollout undo`, book, name)
	}
}

// An operator who is paged must not have to guess what to fill in.
func TestRunbookVariablesAreInTheLegend(t *testing.T) {
	legend := deployed(t, "runbooks/README.md")["README.md"]
	for name, book := range deployed(t, "runbooks/Deliverystat*.md") {
		for _, variable := range regexp.MustCompile(`\$[A-Z][A-Z_]+`).FindAllString(strings.ReplaceAll(book, "${", "$"), -1) {
			if !strings.Contains(legend, "`"+variable+"`") {
				t.Errorf("%s uses %s, which runbooks/README.md does not explain", name, variable)
			}
		}
	}
}

// Any other flag can make right deliveries wrong, so only the output of the command may suggest one.
func TestPagesPrintOneRepair(t *testing.T) {
	command := regexp.MustCompile("deliverystat reconcile (- |[^-])[^`\n]*")
	printed := map[string]bool{}
	for _, pattern := range []string{"*.md", "runbooks/*.md"} {
		for _, page := range deployed(t, pattern) {
			for _, found := range command.FindAllString(page, -1) {
				printed[found] = true
			}
		}
	}
	require.Equal(t, map[string]bool{
		"deliverystat reconcile - --as-of=now":          true,
		"deliverystat reconcile - --as-of=now --repair": true,
	}, printed)
}

var fenced = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")

// Every command in a runbook exists, flags included.
func TestRunbookCommandsExist(t *testing.T) {
	testtier.Slow(t)
	settings := filepath.Join(t.TempDir(), "deliverystat.yaml")
	require.NoError(t, os.WriteFile(settings, []byte("kafka-brokers: a:1\ndrain-delay: 5s\n"), 0o600))
	env := []string{"DELIVERYSTAT_CONFIG=" + settings}
	seen := 0
	for name, text := range deployed(t, "runbooks/*.md") {
		for _, block := range fenced.FindAllStringSubmatch(text, -1) {
			for line := range strings.Lines(block[2]) {
				if _, inPod, ok := strings.Cut(line, " -- "); ok {
					line = inPod
				}
				args := strings.Fields(strings.NewReplacer("$BROKERS", "a:1", "$DEAD", "one").Replace(line))
				if block[1] != "sh" || args[0] != "deliverystat" {
					continue
				}
				seen++
				var grammar cli.Grammar
				_, err := config.Parse(&grammar, config.Invocation{Args: args[1:], Env: env, Stdout: t.Output(), Stderr: t.Output()})
				require.NoError(t, err, "%s: %s", name, line)
			}
		}
	}
	require.NotZero(t, seen)
}

// A rule, a panel or a runbook with a metric that nothing exports is silent for
// ever.
func TestMetricsOfOperationsAreExported(t *testing.T) {
	testtier.Slow(t)
	admin := clitest.FreeAddress(t)
	_, stop := clitest.Background(t, "demo", "--rate=500", "--audit-interval=1s", "--http-address="+clitest.FreeAddress(t), "--admin-address="+admin)
	var metrics string
	clitest.Eventually(t, "the counts are exported, and audited", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+admin+"/metrics")
		metrics = body
		return body, code == http.StatusOK && strings.Contains(body, "\ndeliverystat_newest_event_timestamp_seconds ") &&
			strings.Contains(body, "\ndeliverystat_audit_last_success_timestamp_seconds ") &&
			strings.Contains(body, "\ndeliverystat_notification_source_lag_seconds{") &&
			strings.Contains(body, "\ndeliverystat_comparison_timestamp_seconds ") &&
			strings.Contains(body, "\ndeliverystat_stuck_deliveries{") && strings.Contains(body, "\ndeliverystat_ready 1")
	})
	http.DefaultClient.CloseIdleConnections()
	require.Zero(t, stop().Code)

	known := map[string]bool{"deliverystat_source_lag_records": true, "deliverystat_source_newest_event_timestamp_seconds": true} // the chaos suite sees them
	// It needs two days of past. TestTheBoardSaysThatAFeedHasStopped in e2e sees it.
	known["deliverystat_source_silent"] = true
	known["deliverystat:declared_replicas"] = true // the chart records it
	for _, series := range regexp.MustCompile(`(?m)^\w+`).FindAllString(metrics, -1) {
		known[series] = true
	}
	sources := prometheus.NewRegistry() // the demo has none
	processors.NewSourceMetrics(sources, []string{"orders"}, processors.NewMetrics(nil, model.BuiltinLifecycle()))
	schemas.New(schemas.Options{Sources: []string{"orders"}, Registerer: sources})
	families, err := sources.Gather()
	require.NoError(t, err)
	for _, family := range families {
		known[family.GetName()] = true
	}
	recorded, alerts := rules(t)
	for _, r := range recorded {
		known[r.Record] = true
	}
	name := regexp.MustCompile(`\b(?:\w+:)?deliverystat[_:][\w:]+|\b(?:go|process)_\w+`)
	requireKnown := func(where, expression string) {
		expression = regexp.MustCompile(`"[^"]*"`).ReplaceAllString(expression, "")
		for _, metric := range name.FindAllString(expression, -1) {
			require.True(t, known[metric], "%s: %s is not exported", where, metric)
		}
	}
	for _, r := range append(recorded, alerts...) {
		requireKnown(r.Record+r.Alert, r.Expr)
	}
	for book, text := range deployed(t, "runbooks/*.md") {
		for _, block := range fenced.FindAllStringSubmatch(text, -1) {
			if block[1] == "promql" {
				requireKnown(book, block[2])
			}
		}
	}
	for file, text := range deployed(t, "grafana/*.json") {
		for _, p := range panels(t, text) {
			for _, target := range p.Targets {
				requireKnown(file+": "+p.Title, target.Expr)
			}
		}
	}
}

// No count is taken twice: what every replica exports alike is never summed
// over replicas.
func TestGlobalGaugesAreNeverSummed(t *testing.T) {
	recorded, alerts := rules(t)
	summed := regexp.MustCompile(`sum(?: by \([^)]*\))? ?\((?:\w+\()?deliverystat_(?:deliveries|(?:closed|closed_today|stuck|overdue|at_risk|promised|successful)_deliveries|rejected_events|lag_records|open_transaction_records|count_drift)`)
	expressions := map[string]string{}
	for _, r := range append(recorded, alerts...) {
		expressions[r.Record+r.Alert] = r.Expr
	}
	maps.Copy(expressions, deployed(t, "runbooks/*.md"))
	for _, text := range deployed(t, "grafana/*.json") {
		for _, p := range panels(t, text) {
			for _, target := range p.Targets {
				expressions[p.Title+target.RefID] = target.Expr
			}
		}
	}
	perReplica := regexp.MustCompile(`sum by \([^)]*\binstance\b[^)]*\)`)
	for where, expression := range expressions {
		require.NotRegexp(t, summed, perReplica.ReplaceAllString(expression, ""), where)
	}
}
