//go:build e2e

package integrations_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// The pages of deploy, run unchanged, section by section, on a real Kafka while events flow. Helm renders the
// chart; its pods are processes here, and e2e/kubernetes has real ones. After each section every replica of
// every install serves what the model makes of the input, and in the end what the simulator says: rebuilding,
// other partitions and the loss of all pods have cost nothing.
func TestTheGuideHolds(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // consumers are killed, and their sessions must expire
	d := newDesk(t)
	var flow *harness.Simulation
	var names []string
	var upgrade string
	for _, s := range d.Sections {
		if s.Name == "mirror-settings" || s.Name == "moved-settings" { // TestAMoveKeepsWhatOnlyThreeTopicsHave
			continue
		}
		names = append(names, s.Name)
		t.Logf("== %s", s.Title)
		switch s.Name {
		case "secrets": // the section that installs the chart
			d.liveTheFirstDay()
		case "upgrade":
			d.change("deliverystat.yaml", "\nsources:", "\nstale-after: 20s\nsources:")
			upgrade = s.Commands[0]
		case "scale-down":
			d.typed(upgrade + " --set=replicas=4")
			d.typed(upgrade + " --set=replicas=3")
		case "rebuild": // first in the variant that keeps the input
			d.rebuildOnTheSameInput(s.Commands)
		case "restore":
			d.loseAllPods()
		}
		for _, line := range s.Commands {
			t.Log(line)
			d.typed(line)
		}
		if s.Name == "secrets" {
			flow = d.installs["deliverystat"].Simulate("--events=30000", "--deliveries=6000", "--rate=500", "--seed=53",
				"--duplicates=0.1", "--out-of-order=0.1")
		}
		for _, in := range d.installs {
			in.requireModel()
		}
	}
	require.Subset(t, names, []string{"secrets", "upgrade", "restore", "rebuild"}, "something is done to each")
	truth := flow.Wait(t)
	require.Len(t, d.installs, 1)
	d.waitLag("v2-normalize-acme-delivery-events", 0)
	last := d.installs["deliverystat"]
	require.Equal(t, "v2-delivery-events", last.Events())
	last.RequireExact(truth, last.pods...)
	for _, pod := range last.pods {
		former, err := filepath.Glob(filepath.Join(d.dir, pod.Name, "state", "*", "same-*"))
		require.NoError(t, err)
		require.Empty(t, former, "copies of tables that are not used any more")
	}
}

// rebuildOnTheSameInput runs the commands of a rebuild as the page adapts them for a deployment that keeps its input.
func (d *desk) rebuildOnTheSameInput(commands []string) {
	d.t.Helper()
	adapt := strings.NewReplacer(
		"v2-delivery-events", "acme-delivery-events", ", acme-delivery-events=built-in", "", "--partitions=24", "--events-topic=acme-delivery-events",
		"v2.yaml", "same.yaml", "deliverystat-v2", "deliverystat-same", "v2-", "same-",
	)
	values, err := os.ReadFile(filepath.Join(d.dir, "v2.yaml"))
	require.NoError(d.t, err)
	require.NoError(d.t, os.WriteFile(filepath.Join(d.dir, "same.yaml"), []byte(adapt.Replace(string(values))), 0o600))
	for _, line := range commands {
		d.typed(adapt.Replace(line))
	}
	d.installs["deliverystat"].requireModel()
}

// liveTheFirstDay creates the topics, and runs the replica that the pods replace.
func (d *desk) liveTheFirstDay() {
	d.t.Helper()
	first := &harness.Deployment{T: d.t, Cluster: d.cluster, Client: harness.Connect(d.t, d.cluster), Dir: d.dir, Prefix: "acme-"}
	require.NoError(d.t, first.Client.CreateTopics(d.t.Context(), kafka.Topic{Name: "my-events", Partitions: 1}))
	d.typed(scenario.FirstDayExamples(d.t, "topics"))
	one := first.Serve("one", "--config="+filepath.Join(d.dir, "deliverystat.yaml"), "--profile="+filepath.Join(d.dir, "acme.yaml"))
	harness.AwaitReady(d.t, one)
	_, err := one.Stop()
	require.NoError(d.t, err)
}

// desk is where the commands of the pages are typed.
type desk struct {
	*guide.Guide

	t        *testing.T
	cluster  *broker.Cluster
	dir      string
	env      []string
	installs map[string]*installed // by the name of the release
}

func newDesk(t *testing.T) *desk {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	dir := t.TempDir()
	cluster, err := broker.Start(ctx, dir, 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	deploy, err := filepath.Abs(filepath.Join("../..", "deploy"))
	require.NoError(t, err)
	require.NoError(t, os.Symlink(deploy, filepath.Join(dir, "deploy")))
	pages := []string{"../../deploy/README.md", "../../deploy/disasters.md", "../../docs/how-to/rebuild.md"}
	read, err := guide.Read(pages, "my-kafka:9092", cluster.Addresses())
	require.NoError(t, err)
	require.NoError(t, read.Write(dir))
	d := &desk{Guide: read, t: t, cluster: cluster, dir: dir, installs: map[string]*installed{}}
	settings := strings.ReplaceAll(scenario.FirstDayExamples(t, "settings", "single-broker"), "my-kafka:9092", cluster.Addresses())
	require.NoError(t, os.WriteFile(filepath.Join(dir, "deliverystat.yaml"), []byte(settings), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "acme.yaml"), []byte("name: acme\naliases: {SHIPPED: DELIVERING}\n"), 0o600))
	d.env = []string{"DELIVERYSTAT_CONFIG=" + filepath.Join(dir, "deliverystat.yaml"), "DELIVERYSTAT_PROFILE=" + filepath.Join(dir, "acme.yaml")}
	// Processes have no Secrets. e2e/kubernetes follows those steps.
	d.change("deliverystat.yaml", "api-token-file:", "api-allow-anonymous: true #")
	for _, value := range []string{"api:", "  tokenSecret:", "kafka:", "  sasl:", "  tls:"} {
		d.change("values.yaml", "\n"+value, "\n#")
	}
	return d
}

// change edits a file that a page has written.
func (d *desk) change(file, from, to string) {
	d.t.Helper()
	path := filepath.Join(d.dir, file)
	text, err := os.ReadFile(path)
	require.NoError(d.t, err)
	require.Contains(d.t, string(text), from)
	require.NoError(d.t, os.WriteFile(path, []byte(strings.Replace(string(text), from, to, 1)), 0o600))
}

// typed does what a line says.
func (d *desk) typed(line string) {
	d.t.Helper()
	words := strings.Fields(strings.ReplaceAll(line, "'", ""))
	switch words[0] {
	case "make", "go": // .ci/image builds and pushes the image
	case "kubectl": // there are processes here, whose ends are waited for
		if strings.Contains(line, "exec statefulset/deliverystat-v2 ") { // status, until it shows no lag
			d.waitLag("v2-normalize-acme-delivery-events", 100) // as small as new events make it
		}
	case "deliverystat":
		result, err := harness.Binary.Run(d.t.Context(), d.env, words[1:]...)
		require.NoError(d.t, err)
		require.Zero(d.t, result.ExitCode, "%s\n%s%s", line, result.Stdout, result.Stderr)
	case "kafka-topics.sh":
		d.tool("org.apache.kafka.tools.TopicCommand", words[1:]...)
	case "helm":
		if words[2] == "--install" { // or upgrade
			words = slices.Delete(words, 2, 3)
			if d.installs[words[2]] == nil {
				words[1] = "install"
			}
		}
		d.helm(words[1], words[2], words[3:])
	default:
		d.t.Fatalf("nobody runs this: %s", line)
	}
}

func (d *desk) tool(class string, args ...string) string {
	return harness.KafkaTool(d.t, class, args...)
}

// waitLag waits until at most so many events are left in each
// partition.
func (d *desk) waitLag(group string, maxLag int) {
	d.t.Helper()
	harness.Eventually(d.t, "group "+group+" has caught up", func() (string, bool) {
		out := d.tool("org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--bootstrap-server="+d.cluster.Addresses(), "--describe", "--group="+group)
		column, seen := -1, 0
		for _, line := range harness.Lines(out) {
			words := strings.Fields(line)
			if column < 0 {
				column = slices.Index(words, "LAG")
				continue
			}
			if lag, err := strconv.Atoi(words[column]); err != nil || lag > maxLag {
				return out, false
			}
			seen++
		}
		return out, seen > 0
	})
}
