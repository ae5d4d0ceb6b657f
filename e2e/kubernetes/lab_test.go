//go:build kubernetes

package kubernetes_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
)

const (
	nodeIP    = "10.89.76.1"
	registry  = "127.0.0.1:15998"
	namespace = "delivery"
	release   = "deliverystat" // whose service's variables would look like settings
	chart     = "../../deploy/helm/deliverystat"
	patience  = 3 * time.Minute
)

// lab is the cluster, a Kafka beside it, and an install of the chart.
type lab struct {
	t       *testing.T
	dir     string
	brokers string
	profile string // the file of the installed profile; "" for the built-in one
	digest  string // of the image of this revision
	client  *client
}

// newLab fills the registry, starts Kafka, creates topics and namespace. name is that of Kafka's folder.
func newLab(t *testing.T, name string) *lab {
	t.Helper()
	l := &lab{t: t, dir: os.Getenv(envDir)}
	l.pushImages()
	kafkaDir := filepath.Join(l.dir, name)
	require.NoError(t, os.Mkdir(kafkaDir, 0o750))
	cluster, err := broker.StartAt(t.Context(), kafkaDir, nodeIP)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	l.brokers = cluster.Addresses()
	l.run(l.previousBinary(), "topics", "create", "--kafka-brokers="+l.brokers, "--partitions=8", "--replication-factor=1", "--allow-unsafe")
	l.run("kubectl", "create", "namespace", namespace)
	t.Cleanup(func() { l.removeNamespace(namespace) })
	l.restrict(namespace)
	l.client = newClient(t, l.dir)
	return l
}

// restrict makes a namespace refuse pods that violate the "restricted" Pod Security Standard.
func (l *lab) restrict(name string) {
	l.t.Helper()
	l.run("kubectl", "label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted", "pod-security.kubernetes.io/warn=restricted")
}

// removeNamespace makes room for the next test. After a failure, the pods stay, so that their logs are kept.
func (l *lab) removeNamespace(name string) {
	l.t.Helper()
	if !l.t.Failed() {
		l.run("kubectl", "delete", "namespace", name)
	}
}

// defineKinds lets the API server store an operator's resources without validation, until the test ends.
func (l *lab) defineKinds(group string, kinds ...string) {
	l.t.Helper()
	for _, kind := range kinds {
		plural := strings.ToLower(kind) + "s"
		file := filepath.Join(l.dir, plural+".yaml")
		require.NoError(l.t, os.WriteFile(file, fmt.Appendf(nil, `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s}
spec:
  group: %[2]s
  scope: Namespaced
  names: {kind: %[3]s, plural: %[1]s}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`, plural, group, kind), 0o600))
		l.run("kubectl", "create", "--filename", file)
		l.t.Cleanup(func() { l.run("kubectl", "delete", "--filename", file) })
		l.eventually(kind+" is served", func() (string, bool) {
			_, errs, err := try("kubectl", "get", plural+"."+group)
			return errs, err == nil
		})
	}
}

// run runs a program that must succeed, and returns what it printed.
func (l *lab) run(name string, args ...string) string {
	l.t.Helper()
	out, errs, err := try(name, args...)
	require.NoError(l.t, err, "%s %s\n%s%s", name, strings.Join(args, " "), out, errs)
	return out
}

// try runs a program and returns what it printed on both outputs.
func try(name string, args ...string) (out, errs string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err = cmd.Run()
	return stdout.String(), stderr.String(), err
}

func (l *lab) kubectl(args ...string) string {
	l.t.Helper()
	return l.run("kubectl", append([]string{"--namespace", namespace}, args...)...)
}

func (l *lab) helm(args ...string) string {
	l.t.Helper()
	return l.run("helm", append([]string{"--namespace", namespace}, args...)...)
}

// deliverystat runs the binary beside the cluster.
func (l *lab) deliverystat(args ...string) {
	l.t.Helper()
	l.run("deliverystat", append(args, "--kafka-brokers="+l.brokers)...)
}

// install installs or upgrades the release with an API for anonymous readers, and waits until all pods are ready.
func (l *lab) install(values ...string) {
	l.t.Helper()
	l.installChart(chart, append([]string{"image.digest=" + l.digest, "config.api-allow-anonymous=true"}, values...)...)
}

// installPrevious installs the chart and image of the previous release.
func (l *lab) installPrevious(values ...string) {
	l.t.Helper()
	l.installChart(filepath.Join(l.dir, "previous", "deploy", "helm", "deliverystat"), append(values, "image.tag=previous")...)
}

func (l *lab) installChart(chart string, values ...string) {
	l.t.Helper()
	args := []string{
		"upgrade", "--install", release, chart, "--wait", "--timeout", "5m",
		"--set", "image.repository=" + registry + "/deliverystat",
		"--set", `config.kafka-brokers=` + l.brokers + `,config.allow-unsafe=true`,
		"--set", "persistence.storageClass=local",
		"--set", small("resources"), "--set", small("api.resources"),
		"--set", "tests.url=http://" + l.client.address(),
	}
	if l.profile != "" {
		args = append(args, "--set-file", "profiles.lockers="+l.profile, "--set", "config.profile=/etc/deliverystat/profiles/lockers")
	}
	for _, v := range values {
		args = append(args, "--set", v)
	}
	l.helm(args...)
}

// small lets several pods run beside all else on a small machine.
func small(resources string) string {
	return fmt.Sprintf("%[1]s.requests.memory=128Mi,%[1]s.requests.cpu=50m,%[1]s.limits.memory=512Mi", resources)
}

func pod(i int) string { return release + "-" + strconv.Itoa(i) }

// eventually waits with the limit that pods need.
func (l *lab) eventually(what string, probe harness.Probe) {
	l.t.Helper()
	harness.Wait{Limit: patience, Interval: 200 * time.Millisecond}.Until(l.t, what, probe)
}

// waitReady waits until n pods exist and all are ready.
func (l *lab) waitReady(n int) {
	l.t.Helper()
	l.eventually(fmt.Sprintf("%d pods are ready", n), func() (string, bool) {
		out := l.kubectl("get", "pods", "--selector", "app.kubernetes.io/name=deliverystat", "--output",
			`jsonpath={range .items[*]}{.metadata.name} {.metadata.deletionTimestamp} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}`)
		lines := strings.Split(strings.TrimSpace(out), "\n")
		ready := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !strings.HasSuffix(line, "  True") })
		return out, len(lines) == n && len(ready) == n
	})
}

func (l *lab) ip(name string) string {
	l.t.Helper()
	return l.kubectl("get", "pod", name, "--output", "jsonpath={.status.podIP}")
}

// pid returns the process of a pod's container, as this namespace sees it.
func (l *lab) pid(name string) int {
	l.t.Helper()
	lines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(l.t, err)
	for _, path := range lines {
		line, _ := os.ReadFile(path) // it may have ended
		if bytes.Contains(line, []byte("\x00--instance-id="+name+"\x00")) {
			pid, err := strconv.Atoi(strings.Split(path, "/")[2])
			require.NoError(l.t, err)
			return pid
		}
	}
	require.Fail(l.t, "no process", name)
	return 0
}

func (l *lab) kill(name string) {
	l.t.Helper()
	require.NoError(l.t, syscall.Kill(l.pid(name), syscall.SIGKILL))
}

var generation = regexp.MustCompile(`"msg":"partitions assigned and recovered","group":"latest-delivery".*"generation":(\d+)`)

// generations returns the last generation of the first stage's group that each of
// three pods has joined. One that is the same as before was joined without a
// rebalance.
func (l *lab) generations() map[string]string {
	l.t.Helper()
	last := map[string]string{}
	for i := range 3 {
		all := generation.FindAllStringSubmatch(l.kubectl("logs", pod(i)), -1)
		require.NotEmpty(l.t, all, pod(i))
		last[pod(i)] = all[len(all)-1][1]
	}
	return last
}

// servingPods returns the addresses of the pods that the Service chooses.
func (l *lab) servingPods() []string {
	l.t.Helper()
	return strings.Fields(l.kubectl("get", "pods", "--selector", "deliverystat/api=true", "--output", "jsonpath={.items[*].status.podIP}"))
}

// requireExact requires that each serving pod returns what a recount of the table at the same position gives,
// and returns how many there are.
func (l *lab) requireExact() int {
	l.t.Helper()
	pods := l.servingPods()
	require.NotEmpty(l.t, pods)
	for _, ip := range pods {
		l.deliverystat("verify", "--url=http://"+ip+":8080", "--profile="+cmp.Or(l.profile, "built-in"))
	}
	return len(pods)
}

type counts struct {
	Counts, Closed map[string]int64
	Live           int64
}

// produce lets events of ever new deliveries flow until end is called, which
// returns what the counts must be.
func (l *lab) produce() (end func() counts) {
	const events, deliveries = 3000, 500 // five seconds of them at a time
	truth := counts{Counts: map[string]int64{}, Closed: map[string]int64{}}
	more := func(first int) error {
		file := filepath.Join(l.dir, "truth.json")
		_, complaints, err := try("deliverystat", "simulate", "--kafka-brokers="+l.brokers, "--allow-unsafe", "--rate=600",
			"--events="+strconv.Itoa(events), "--deliveries="+strconv.Itoa(deliveries), "--first-number="+strconv.Itoa(first),
			"--duplicates=0.1", "--out-of-order=0.1", "--truth="+file)
		if err != nil {
			return fmt.Errorf("simulating: %w\n%s", err, complaints)
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		var added counts
		if err := json.Unmarshal(text, &added); err != nil {
			return err
		}
		truth.Live += added.Live
		for status, n := range added.Counts {
			truth.Counts[status] += n
		}
		for status, n := range added.Closed {
			truth.Closed[status] += n
		}
		return nil
	}
	var ending atomic.Bool
	result := make(chan error, 1)
	go func() {
		var err error
		for first := 1; err == nil && (first == 1 || !ending.Load()); first += deliveries { // -run may skip all steps before the end
			err = more(first)
		}
		result <- err
	}()
	return func() counts {
		ending.Store(true)
		require.NoError(l.t, <-result)
		return truth
	}
}

func (l *lab) get(url string, into any) {
	l.t.Helper()
	resp, err := http.Get(url)
	require.NoError(l.t, err)
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	require.NoError(l.t, err)
	require.Equal(l.t, http.StatusOK, resp.StatusCode, "%s: %s", url, body)
	require.NoError(l.t, json.Unmarshal(body, into))
}
