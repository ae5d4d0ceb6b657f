//go:build kubernetes

package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"
)

const prometheusAddress = "127.0.0.1:9090"

// prometheus is a real Prometheus beside the cluster. The test stands in for the Operator: it makes targets of
// the ServiceMonitor, and a rule file of the PrometheusRule. Like a central ruler, it has the series of two clusters.
type prometheus struct {
	*reader

	staging string // the admin address of a replica in another cluster, with the same namespace and job
}

// serviceMonitor has what the test uses of the ServiceMonitor's spec.
type serviceMonitor struct {
	JobLabel  string
	Selector  struct{ MatchLabels map[string]string }
	Endpoints []struct {
		Port, Path        string
		MetricRelabelings json.RawMessage
	}
}

func startPrometheus(r *reader, staging string) *prometheus {
	r.t.Helper()
	p := &prometheus{reader: r, staging: staging}
	endpoint := p.monitor().Endpoints[0]
	relabelings := strings.NewReplacer("sourceLabels", "source_labels", "targetLabel", "target_label").Replace(string(endpoint.MetricRelabelings))
	p.add("rules.yaml", p.kubectl("get", "prometheusrule", release, "--output", "jsonpath={.spec}"))
	p.add("prometheus.yaml", fmt.Sprintf(`global: {scrape_interval: 3s, evaluation_interval: 3s}
rule_files: [rules.yaml]
scrape_configs:
  - job_name: servicemonitor
    metrics_path: %s
    file_sd_configs: [{files: [targets.json]}]
    metric_relabel_configs: %s
`, endpoint.Path, relabelings))
	p.discover()
	p.start("prometheus", "prometheus --config.file=prometheus.yaml --web.listen-address="+prometheusAddress)
	p.eventually("Prometheus is ready", func() (string, bool) {
		out, errs, err := try("curl", "--silent", "--fail", "--noproxy", "*", "http://"+prometheusAddress+"/-/ready")
		return out + errs, err == nil
	})
	return p
}

func (p *prometheus) monitor() (spec serviceMonitor) {
	p.t.Helper()
	require.NoError(p.t, json.Unmarshal([]byte(p.kubectl("get", "servicemonitor", release, "--output", "jsonpath={.spec}")), &spec))
	return spec
}

// discover makes a target of each endpoint of the Service that the ServiceMonitor selects.
func (p *prometheus) discover() {
	p.t.Helper()
	monitor := p.monitor()
	var selector []string
	for name, value := range monitor.Selector.MatchLabels {
		selector = append(selector, name+"="+value)
	}
	var list struct { // an EndpointSlice has the labels of its Service
		Items []struct {
			Metadata  struct{ Labels map[string]string }
			Endpoints []struct{ Addresses []string }
			Ports     []struct {
				Name string
				Port int
			}
		}
	}
	require.NoError(p.t, json.Unmarshal([]byte(p.kubectl("get", "endpointslices", "--selector", strings.Join(selector, ","), "--output", "json")), &list))
	type group struct {
		Targets []string          `json:"targets"`
		Labels  map[string]string `json:"labels"`
	}
	groups := []group{{[]string{p.staging}, map[string]string{"cluster": "staging", "namespace": namespace, "job": release}}}
	for _, slice := range list.Items {
		of := slice.Metadata.Labels
		labels := map[string]string{"cluster": "production", "namespace": namespace, "job": of[monitor.JobLabel], "service": of["kubernetes.io/service-name"]}
		for _, port := range slice.Ports {
			for _, endpoint := range slice.Endpoints {
				if port.Name == monitor.Endpoints[0].Port {
					groups = append(groups, group{[]string{fmt.Sprint(endpoint.Addresses[0], ":", port.Port)}, labels})
				}
			}
		}
	}
	text, err := json.Marshal(groups)
	require.NoError(p.t, err)
	require.NoError(p.t, os.WriteFile(filepath.Join(p.folder, "targets.json"), text, 0o600))
}

type sample struct {
	Metric map[string]string
	Value  [2]any
}

func (p *prometheus) query(expr string) []sample {
	p.t.Helper()
	var response struct {
		Data struct{ Result []sample }
	}
	p.get("http://"+prometheusAddress+"/api/v1/query?"+url.Values{"query": {expr}}.Encode(), &response)
	return response.Data.Result
}

// await waits until a query has these values other than 0, by the values of the labels in key.
func (p *prometheus) await(expr string, key []string, want map[string]float64) {
	p.t.Helper()
	p.eventually(fmt.Sprintf("%.200s returns %v", expr, want), func() (string, bool) {
		got := map[string]float64{}
		for _, s := range p.query(expr) {
			var values []string
			for _, label := range key {
				values = append(values, s.Metric[label])
			}
			value, err := strconv.ParseFloat(s.Value[1].(string), 64)
			require.NoError(p.t, err)
			if value != 0 {
				got[strings.Join(values, " ")] += value
			}
		}
		return fmt.Sprint(got), fmt.Sprint(got) == fmt.Sprint(want)
	})
}

// panelQueries returns the queries of the installed dashboards for one cluster, by the title of the panel and the name of the query.
func (p *prometheus) panelQueries(cluster string) map[string]string {
	p.t.Helper()
	var files map[string]string
	require.NoError(p.t, json.Unmarshal([]byte(p.kubectl("get", "configmap", release+"-dashboard", "--output", "jsonpath={.data}")), &files))
	chosen := strings.NewReplacer("$cluster", cluster, "$namespace", namespace, "$job", release,
		"$instance", ".*", "$region", ".*", "$service", ".*", "$__rate_interval", "1m")
	queries := map[string]string{}
	for _, text := range files {
		var dashboard struct {
			Title  string
			Panels []struct {
				Title   string
				Targets []struct{ Expr, RefID string }
			}
			Annotations struct{ List []struct{ Name, Expr string } }
		}
		require.NoError(p.t, json.Unmarshal([]byte(text), &dashboard))
		for _, panel := range dashboard.Panels {
			for _, target := range panel.Targets {
				queries[dashboard.Title+"/"+panel.Title+"/"+target.RefID] = chosen.Replace(target.Expr)
			}
		}
		for _, annotation := range dashboard.Annotations.List {
			queries[dashboard.Title+"/"+annotation.Name] = chosen.Replace(annotation.Expr)
		}
	}
	return queries
}
