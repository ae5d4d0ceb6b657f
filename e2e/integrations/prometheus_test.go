//go:build e2e

package integrations_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// A real Prometheus scrapes the replicas of two installs with the rules of
// deploy. Its responses to the documented queries are the truth before, during and
// after a takeover, none is counted twice, and every panel of the dashboard has
// data.
func TestPrometheusIsExactThroughATakeover(t *testing.T) {
	t.Parallel()
	north, south := harness.Install(t), harness.Install(t)
	north.CreateTopics("--notify")
	south.CreateTopics("--notify")
	flags := []string{"--session-timeout=6s", "--audit-interval=2s", "--notify"}
	one, two, three := north.Serve("one", flags...), north.Serve("two", flags...), south.Serve("three", flags...)
	harness.AwaitReady(t, one, two, three)
	north.AwaitOwns(two, harness.Partitions/2)
	p := startPrometheus(t, map[string][]*replica.Replica{"north": {one, two}, "south": {three}})

	truth := north.Simulate("--events=6000", "--deliveries=1200", "--seed=41", "--malformed=0.01").Wait(t)
	other := south.Simulate("--events=2000", "--deliveries=300", "--seed=43").Wait(t)
	north.RequireExact(truth, one, two)
	south.RequireExact(other, three)
	p.waitScraped("north", truth.Counts, truth.Closed)
	p.waitScraped("south", other.Counts, other.Closed)
	p.requireSum(truth.Counts, other.Counts)

	require.NoError(t, one.Kill())
	asked := 0
	harness.Eventually(t, "the other takes over", func() (string, bool) {
		live, closed := p.queryCounts("north")
		if len(live)+len(closed) == 0 {
			return "nothing told", false // a scrape took longer than a second: its series are gone until the next
		}
		require.Equal(t, harness.NonZero(truth.Counts), live, "during the takeover")
		require.Equal(t, harness.NonZero(truth.Closed), closed, "during the takeover")
		asked++
		owned, err := two.Owned(t.Context(), north.Topic("latest-delivery"))
		require.NoError(t, err)
		return strconv.Itoa(owned), owned == harness.Partitions
	})
	require.Greater(t, asked, 10, "questions during the takeover")

	north.Simulate("--events=3000", "--deliveries=600", "--seed=47").Wait(t)
	require.NoError(t, one.Start())
	harness.AwaitReady(t, one)
	at, err := north.CountsAtEnd(two).AsOf.Positions(harness.Partitions)
	require.NoError(t, err)
	live, closed := north.ModelHistory().Counts("", at)
	p.waitScraped("north", harness.Int64Counts(live), harness.Int64Counts(closed))
	p.waitScraped("south", other.Counts, other.Closed)

	p.requireRulesWork()
	p.requirePanelsHaveData()
}

// prometheus is a running Prometheus.
type prometheus struct {
	t   *testing.T
	url string
}

// startPrometheus runs a Prometheus that scrapes each install, by namespace,
// every second.
func startPrometheus(t *testing.T, installs map[string][]*replica.Replica) *prometheus {
	t.Helper()
	rules, err := filepath.Abs(filepath.Join("../..", "deploy", "prometheus"))
	require.NoError(t, err)
	var targets strings.Builder
	for namespace, replicas := range installs {
		for _, r := range replicas {
			fmt.Fprintf(&targets, "      - {targets: [%q], labels: {namespace: %s}}\n", r.Admin, namespace)
		}
	}
	p := runPrometheus(t, t.TempDir(), fmt.Sprintf(`global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%[1]s/recording.yaml, %[1]s/alerts.yaml]
scrape_configs:
  - job_name: deliverystat
    static_configs:
%[2]s`, rules, targets.String()))
	harness.Eventually(t, "all replicas are scraped", func() (string, bool) {
		up := len(p.query("up == 1"))
		return strconv.Itoa(up), up == strings.Count(targets.String(), "\n")
	})
	return p
}

// runPrometheus runs a Prometheus whose storage is the folder data in dir.
func runPrometheus(t *testing.T, dir, settings string) *prometheus {
	t.Helper()
	binary, err := exec.LookPath("prometheus")
	require.NoError(t, err, "install Debian's package prometheus")
	configuration := filepath.Join(dir, "prometheus.yaml")
	require.NoError(t, os.WriteFile(configuration, []byte(settings), 0o600))
	ports, err := process.FreePorts(1)
	require.NoError(t, err)
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	log := filepath.Join(dir, "log")
	running, err := process.Start(log, nil, binary, "--config.file="+configuration,
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address)
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = running.Kill()
		if t.Failed() {
			text, _ := os.ReadFile(log)
			t.Logf("log of Prometheus:\n%s", text)
		}
	})
	p := &prometheus{t: t, url: "http://" + address}
	harness.Eventually(t, "Prometheus is ready", func() (string, bool) {
		if !running.Running() {
			t.Fatalf("Prometheus ended with code %d", running.ExitCode())
		}
		_, err := p.get("/-/ready", nil)
		return fmt.Sprint(err), err == nil
	})
	return p
}

func (p *prometheus) get(path string, query url.Values) ([]byte, error) {
	ctx, cancel := context.WithTimeout(p.t.Context(), harness.LongPatience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+path+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("asking Prometheus for %s: %d %s", path, response.StatusCode, body)
	}
	return body, err
}

// sample is one series of a response, and its value.
type sample struct {
	Metric map[string]string
	Value  [2]any
}

func (p *prometheus) query(expr string) []sample {
	p.t.Helper()
	body, err := p.get("/api/v1/query", url.Values{"query": {expr}})
	require.NoError(p.t, err, expr)
	var response struct {
		Data struct{ Result []sample }
	}
	require.NoError(p.t, json.Unmarshal(body, &response), "%s", body)
	return response.Data.Result
}

// queryCounts runs the documented queries without a filter, and returns the non-zero counts of one install by status.
func (p *prometheus) queryCounts(namespace string) (live, closed map[string]int64) {
	p.t.Helper()
	counts := func(metric string) map[string]int64 {
		out := map[string]int64{}
		for _, s := range p.query("max by (cluster, namespace, job, status) (" + metric + ")") {
			if s.Metric["namespace"] != namespace {
				continue
			}
			_, twice := out[s.Metric["status"]]
			require.False(p.t, twice, "%v", s.Metric)
			n, err := strconv.ParseInt(s.Value[1].(string), 10, 64)
			require.NoError(p.t, err)
			out[s.Metric["status"]] = n
		}
		return harness.NonZero(out)
	}
	return counts("deliverystat_deliveries"), counts("deliverystat_closed_deliveries")
}

// waitScraped waits for the scrape that shows these counts of an install.
func (p *prometheus) waitScraped(namespace string, wantLive, wantClosed map[string]int64) {
	p.t.Helper()
	wantLive, wantClosed = harness.NonZero(wantLive), harness.NonZero(wantClosed)
	want := fmt.Sprint(wantLive, wantClosed)
	harness.Eventually(p.t, "Prometheus tells "+want+" of "+namespace, func() (string, bool) {
		live, closed := p.queryCounts(namespace)
		got := fmt.Sprint(live, closed)
		return got, got == want
	})
}

// requireSum requires that installs add up as deploy/disasters.md says.
func (p *prometheus) requireSum(installs ...map[string]int64) {
	p.t.Helper()
	const query = "sum by (status) (max by (cluster, namespace, job, status) (deliverystat_deliveries))"
	guide, err := os.ReadFile(filepath.Join("../..", "deploy", "disasters.md"))
	require.NoError(p.t, err)
	require.Contains(p.t, string(guide), query)
	want, got := map[string]int64{}, map[string]int64{}
	for _, counts := range installs {
		for status, n := range counts {
			want[status] += n
		}
	}
	for _, s := range p.query(query) {
		n, err := strconv.ParseInt(s.Value[1].(string), 10, 64)
		require.NoError(p.t, err)
		got[s.Metric["status"]] = n
	}
	require.Equal(p.t, harness.NonZero(want), harness.NonZero(got))
}

// requireRulesWork requires that each rule was evaluated without an error.
func (p *prometheus) requireRulesWork() {
	p.t.Helper()
	type rule struct{ Name, Health, LastError string }
	evaluated := 0
	harness.Eventually(p.t, "all rules are evaluated", func() (string, bool) {
		body, err := p.get("/api/v1/rules", nil)
		require.NoError(p.t, err)
		var response struct {
			Data struct{ Groups []struct{ Rules []rule } }
		}
		require.NoError(p.t, json.Unmarshal(body, &response))
		evaluated = 0
		for _, g := range response.Data.Groups {
			for _, r := range g.Rules {
				require.NotEqual(p.t, "err", r.Health, "%s: %s", r.Name, r.LastError)
				if r.Health != "ok" {
					return r.Name, false
				}
				evaluated++
			}
		}
		return strconv.Itoa(evaluated), true
	})
	require.Greater(p.t, evaluated, 20)
}

// requirePanelsHaveData asks the query of every panel of Service health for both installs.
func (p *prometheus) requirePanelsHaveData() {
	p.t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", "deploy", "grafana", "deliverystat-health.json"))
	require.NoError(p.t, err)
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	require.NoError(p.t, json.Unmarshal(text, &dashboard))
	chosen := strings.NewReplacer("$__rate_interval", "5m", "$cluster", "", "$namespace", "north|south", "$job", "deliverystat", "$instance", ".*")
	asked := 0
	for _, panel := range dashboard.Panels {
		if panel.Title == comparisonPanel {
			continue
		}
		for _, target := range panel.Targets {
			expr := chosen.Replace(target.Expr)
			require.NotRegexp(p.t, `\$\w`, expr, panel.Title)
			for _, namespace := range []string{"north", "south"} {
				harness.Eventually(p.t, panel.Title+" has data of "+namespace, func() (string, bool) {
					for _, s := range p.query(expr) {
						if s.Metric["namespace"] == namespace {
							return "", true
						}
					}
					return expr, false
				})
			}
			asked++
		}
	}
	require.Greater(p.t, asked, 20)
}
