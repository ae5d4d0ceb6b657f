//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/s3"
)

const (
	stagingAdmin = "127.0.0.1:8091"
	// serviceAddress stands in for the Service, because the cluster has neither DNS nor kube-proxy.
	serviceAddress = nodeIP + ":8000"
	// labValues adapt the chart to that, and to a small machine.
	labValues = "tests: {url: 'http://" + serviceAddress + "'}\nresources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 512Mi}}\n"
)

// A reader follows First day and then the Kubernetes page, with the commands and files as they are printed.
func TestFromTheFirstDayToPrometheus(t *testing.T) {
	l := &lab{t: t, dir: os.Getenv(envDir)}
	shopDir := filepath.Join(l.dir, "shop")
	require.NoError(t, os.Mkdir(shopDir, 0o750))
	s := openShop(t, shopDir)
	s.store("OLD-", 70, 48*time.Hour) // older than the topic
	s.deliver("D-", 700)
	l.pushImages()
	l.run("crane", "tag", testImage, chartVersion(l))
	chartPath, err := filepath.Abs(chart)
	require.NoError(t, err)
	psql, err := filepath.Glob("/usr/lib/postgresql/*/bin/psql")
	require.NoError(t, err)
	require.NotEmpty(t, psql)
	r := newReader(l, "my-kafka:9092", loginAddress, "registry.example", registry, "deploy/helm/deliverystat", chartPath,
		"postgres:17-alpine", l.pushClient(psql[0]), "orders-db.shop", nodeIP,
		"KEY_ID=…", "KEY_ID="+s3.Key, "ACCESS_KEY=…", "ACCESS_KEY="+s3.Secret, "=…", "=secret",
		"\n  enabled: true\n", "\n  enabled: true\n  cluster: production\n") // as the manual says for a central ruler
	t.Cleanup(func() { l.removeNamespace(namespace) })

	followFirstDay(r, s)
	installAsPrinted(r)
	requireStatus(r, s.live("%"))

	// Staging starts now, and so has the same events without what the first day has added from the database.
	staging := "--topic-prefix=staging- "
	r.run("bash", r.terminal("deliverystat topics create --partitions=1 "+staging)...)
	r.start("staging", "deliverystat serve "+staging+"--instance-id="+pod(0)+" --state-dir=staging --http-address=127.0.0.1:8090 --admin-address="+stagingAdmin)
	l.defineKinds("monitoring.coreos.com", "ServiceMonitor", "PrometheusRule")
	r.add("values.yaml", r.example(kubernetesPage, "monitoring"))
	r.follow(kubernetesPage, "upgrade")
	p := startPrometheus(r, stagingAdmin)
	s.deliver("D-NEW-", 140) // which only the pods can count
	live := map[string]map[string]float64{"production": s.live("%"), "staging": s.live("D-%")}
	want := map[string]float64{}
	for cluster, counts := range live {
		for status, n := range counts {
			want[cluster+" "+status] = n
		}
	}
	p.await(r.example(kubernetesPage, "query"), []string{"cluster", "status"}, want)
	t.Log("Prometheus has the counts of the database: ", want)

	compareAsPrinted(r, p)
	for cluster, counts := range live {
		requireDashboards(p, cluster, counts)
	}
	requireRepairs(r, p, s)
	requireRepairsByHand(r, p, s)
	archiveAsPrinted(r, s)
	requirePendingPodsAreMissed(p)
}

func chartVersion(l *lab) string {
	l.t.Helper()
	_, rest, found := strings.Cut(l.run("helm", "show", "chart", chart), "appVersion: ")
	require.True(l.t, found)
	return strings.Fields(rest)[0]
}

// followFirstDay ends with the replica on the reader's machine stopped.
func followFirstDay(r *reader, s *shop) {
	r.t.Helper()
	r.add("kafka-password", kafkaPassword+"\n")
	r.add("ca.crt", string(s.authority))
	for _, part := range []string{"settings", "login", "single-broker"} {
		r.add("deliverystat.yaml", r.example(firstDayPage, part))
	}
	r.exports = r.example(firstDayPage, "environment") + "export DATABASE=postgresql://deliverystat@" + nodeIP + "/shop\n"
	for _, step := range []string{"token", "propose", "check", "topics"} {
		r.follow(firstDayPage, step)
	}
	serve := r.start("first-day", r.example(firstDayPage, "serve"))
	r.repeat(firstDayPage, "status")
	r.follow(firstDayPage, "export-postgres")
	r.follow(firstDayPage, "apply")
	r.follow(firstDayPage, "compare")
	require.NoError(r.t, serve.Stop(r.t.Context()))
	require.Zero(r.t, serve.ExitCode())
}

func installAsPrinted(r *reader) {
	r.t.Helper()
	r.follow(kubernetesPage, "secrets")
	r.restrict(namespace)
	r.add("values.yaml", r.example(kubernetesPage, "values")+labValues)
	notes := r.follow(kubernetesPage, "install")
	require.Regexp(r.t, `NOTES:\n.*\n\n  kubectl .* -- deliverystat status\n`, notes)
	forward(r.t, serviceAddress, r.ip(pod(0))+":8080")
	require.Contains(r.t, r.repeat(kubernetesPage, "check"), "Phase:          Succeeded")
	// The token of the first day can change a threshold.
	r.run("bash", r.terminal(`curl --silent --fail --noproxy '*' -X PUT -H "Authorization: Bearer $(cut -d' ' -f1 tokens)" `+
		`http://`+serviceAddress+`/v1/rules/stuck-after/CREATED -d '{"after":"4h"}'`)...)
}

// requireStatus requires that the command with which the runbooks begin shows the source and the live count.
func requireStatus(r *reader, live map[string]float64) {
	r.t.Helper()
	screen := r.repeat(runbooksPage, "status")
	require.Contains(r.t, screen, source)
	require.Regexp(r.t, fmt.Sprintf(`Live deliveries +%v\n`, total(live)), screen)
}

func total(counts map[string]float64) (sum float64) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

// compareAsPrinted requires that the first run, and then a scheduled one, find no difference.
func compareAsPrinted(r *reader, p *prometheus) {
	r.t.Helper()
	r.follow(kubernetesPage, "database-secret")
	// As large as a cloud provider's bundle, and too large for an environment variable.
	r.add("bundle.pem", strings.Repeat("#\n", 100_000))
	r.kubectl("create", "secret", "generic", "database-ca", "--from-file="+filepath.Join(r.folder, "bundle.pem"))
	values := r.example(kubernetesPage, "comparison")
	require.Contains(r.t, values, "  client:\n")
	r.add("values.yaml", strings.Replace(values, "  client:\n", "  client:\n    caSecret: database-ca\n", 1))
	r.follow(kubernetesPage, "upgrade")
	require.Contains(r.t, r.follow(kubernetesPage, "first-comparison"), " 0 different")

	// The next run would be due in up to 15 minutes.
	advanced := time.Now().Unix()
	r.kubectl("patch", "cronjob", release+"-database-comparison", "--patch", `{"spec":{"schedule":"* * * * *"}}`)
	clean := fmt.Sprintf("count by (cluster) (deliverystat_comparison_differences == 0 and deliverystat_comparison_timestamp_seconds >= %d)", advanced)
	p.await(clean, []string{"cluster"}, map[string]float64{"production": 3})
	r.kubectl("patch", "cronjob", release+"-database-comparison", "--patch", `{"spec":{"suspend":true}}`)
	// The CronJob keeps only its last two successful Jobs, and kubectl wait fails if one of its Jobs is deleted.
	r.eventually("only two Jobs remain, which have succeeded", func() (string, bool) {
		succeeded := r.kubectl("get", "jobs", "--output", "jsonpath={range .items[*]}{.status.succeeded};{end}")
		return r.kubectl("get", "jobs"), succeeded == "1;1;"
	})
	r.repeat(runbooksPage, "status")
}

// requireRepairs loses events, and requires that the second run of the CronJob restores the counts of the database.
func requireRepairs(r *reader, p *prometheus, s *shop) {
	r.t.Helper()
	const lost = 3 // a step, a closing, and all events of a delivery
	s.sql(`UPDATE deliveries SET status = 'ASSIGNED' WHERE delivery_id = 'D-350';
		UPDATE deliveries SET status = 'DELIVERED', closed_at = now() - interval '1 minute' WHERE delivery_id = 'D-352';
		UPDATE deliveries SET status_changed_at = now() - interval '1 minute', updated_at = now() - interval '1 minute'
			WHERE delivery_id IN ('D-350', 'D-352');`)
	s.store("LOST-", 1, 5*time.Minute)
	requireRun := func(job string, differences, repaired int) {
		r.kubectl("create", "job", "--from=cronjob/"+release+"-database-comparison", job)
		r.t.Log(r.awaitReport(job, "complete"))
		const replicas = "count(deliverystat_comparison_differences == %d and deliverystat_comparison_repaired == %d)"
		p.await(fmt.Sprintf(replicas, differences, repaired), nil, map[string]float64{"": 3})
	}

	requireRun("finds", lost, 0)
	requireRun("repairs", 0, lost)

	queries := p.panelQueries("production")
	p.await(queries["Deliveries/Live by status/A"], []string{"status"}, s.live("%"))
	p.await(queries["Service health/Comparison with the database/B"], nil, map[string]float64{"": lost})
	requireStatus(r, s.live("%"))
}

// requireDashboards runs every query of both dashboards for one of the two clusters.
func requireDashboards(p *prometheus, cluster string, live map[string]float64) {
	p.t.Helper()
	queries := p.panelQueries(cluster)
	p.await(queries["Deliveries/Now/A"], nil, map[string]float64{"": total(live)})
	p.await(queries["Deliveries/Live by status/A"], []string{"status"}, live)
	p.await("1 + "+queries["Deliveries/Counts are/A"], nil, map[string]float64{"": 1}) // 0 is "current"
	p.await(queries["Service health/Replicas ready/A"], nil, map[string]float64{"": 1})
	withData := 0
	for name, expr := range queries {
		result := p.query(expr)
		if len(result) > 0 {
			withData++
		}
		for _, s := range result {
			if instance := s.Metric["instance"]; instance != "" {
				require.Equal(p.t, cluster == "staging", instance == stagingAdmin, "%s of %s has %s", name, cluster, instance)
			}
		}
	}
	require.Greater(p.t, withData, len(queries)/2)
	p.t.Logf("%s: %d queries ran, %d with data; %v live", cluster, len(queries), withData, total(live))
}

// requirePendingPodsAreMissed leaves two of three pods Pending. The unit tests of the rules cover the alert's delay.
func requirePendingPodsAreMissed(p *prometheus) {
	p.t.Helper()
	alerts := `ALERTS{alertname=~"Deliverystat(NoRedundancy|NoReadyReplica|Absent|DuplicateInstance)"}`
	key := []string{"cluster", "alertname"}
	p.await(alerts, key, map[string]float64{})
	p.kubectl("cordon", "node-1")
	defer p.kubectl("uncordon", "node-1")
	p.kubectl("delete", "pod", "--wait=false", pod(1), pod(2)) // it could wait for a Pending successor with the same name
	p.eventually("only one pod of the cluster is a target", func() (string, bool) {
		p.discover()
		targets := p.query(`up{cluster="production"}`)
		return fmt.Sprint(targets), len(targets) == 1
	})
	p.await(alerts, key, map[string]float64{"production DeliverystatNoRedundancy": 1})
	p.await(p.panelQueries("production")["Service health/Replicas ready/A"], nil, map[string]float64{"": 1.0 / 3})
	p.await(p.panelQueries("staging")["Service health/Replicas ready/A"], nil, map[string]float64{"": 1})
}
