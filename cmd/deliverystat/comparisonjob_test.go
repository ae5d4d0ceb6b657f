package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/config"
)

const comparisonJob = "deliverystat-database-comparison"

// comparisonPod is the pod of the chart's comparison, with its files in a temporary directory.
type comparisonPod struct {
	podSpec

	manifest manifest
	dir      string
	here     *strings.Replacer
}

func newComparisonPod(t *testing.T) *comparisonPod {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("the script needs the date of a Linux image")
	}
	p := &comparisonPod{manifest: readManifest(t, deployed(t, "manifests/everything.yaml")["everything.yaml"]), dir: t.TempDir()}
	p.podSpec = p.manifest.named(t, "CronJob", comparisonJob).Spec.JobTemplate.Spec.Template.Spec
	// The script's name begins like the directory, and the first match wins.
	p.here = strings.NewReplacer("/etc/deliverystat", p.dir, "/export.sh", "/export.sh", "/export", p.dir)
	mountFiles(t, p.manifest, p.podSpec, p.here)
	return p
}

func (p *comparisonPod) local(args []string) (translated []string) {
	for _, arg := range args {
		translated = append(translated, p.here.Replace(arg))
	}
	return translated
}

// export runs the first container with a shell script in place of the database client.
func (p *comparisonPod) export(t *testing.T, client string) error {
	t.Helper()
	argv := slices.Concat(p.local(p.InitContainers[0].Command), []string{"sh", "-c", client})
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Stderr = t.Output()
	return cmd.Run()
}

// parse reads the command line of the second container. The container's variables override the shared ones, as those of envFrom.
func (p *comparisonPod) parse(t *testing.T, shared ...string) *cli.Grammar {
	t.Helper()
	env := slices.Clone(shared)
	for _, v := range p.Containers[0].Env {
		env = append(env, v.Name+"="+v.Value)
	}
	var grammar cli.Grammar
	_, err := config.Parse(&grammar, config.Invocation{Args: p.local(p.Containers[0].Args), Env: env, Stdout: t.Output(), Stderr: t.Output()})
	require.NoError(t, err)
	return &grammar
}

func TestTheComparisonJobPassesTheExportAndItsTime(t *testing.T) {
	p := newComparisonPod(t)
	const replicaLag = 2 * time.Minute
	began := time.Now().Truncate(time.Second)

	require.NoError(t, p.export(t, "cat"))

	c := p.parse(t, "DELIVERYSTAT_AS_OF=now").Reconcile
	rows, err := os.ReadFile(c.File)
	require.NoError(t, err)
	require.Equal(t, p.manifest.named(t, "ConfigMap", comparisonJob).Data["query.sql"], string(rows), "the client has echoed the query")
	asOf, err := time.Parse(time.RFC3339, c.AsOf)
	require.NoError(t, err)
	require.WithinRange(t, asOf, began.Add(-replicaLag), time.Now().Add(-replicaLag))
	require.Equal(t, "1h", c.Record)
	require.Equal(t, podCommand(t, p.manifest, p.manifest.workloads()[0]).KafkaBrokers, c.KafkaBrokers)
}

func TestTheComparisonJobDatesASlowQueryByItsStart(t *testing.T) {
	p := newComparisonPod(t)
	const replicaLag = 2 * time.Minute

	// The client prints the second in which it has started, and ends in a later one.
	require.NoError(t, p.export(t, `now() { date -u +%Y-%m-%dT%H:%M:%SZ; }; began=$(now); while [ "$(now)" = "$began" ]; do :; done; printf %s "$began"`))

	c := p.parse(t).Reconcile
	began, err := os.ReadFile(c.File)
	require.NoError(t, err)
	asOf, err := time.Parse(time.RFC3339, c.AsOf)
	require.NoError(t, err)
	require.LessOrEqual(t, asOf.Add(replicaLag).Format(time.RFC3339), string(began))
}

func TestAFailedQueryStopsTheComparisonJob(t *testing.T) {
	p := newComparisonPod(t)

	err := p.export(t, "echo delivery_id,status; exit 3")

	var failed *exec.ExitError
	require.ErrorAs(t, err, &failed)
	require.Equal(t, 3, failed.ExitCode())
}

func TestNoSettingMakesTheComparisonJobDoMoreThanRepair(t *testing.T) {
	p := newComparisonPod(t)
	settings := filepath.Join(p.dir, "config", "deliverystat.yaml")
	shared, err := os.ReadFile(settings)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(settings, append(shared, "apply: true\nremove-missing: true\n"...), 0o600))
	require.NoError(t, p.export(t, "true"))

	c := p.parse(t, "DELIVERYSTAT_APPLY=true", "DELIVERYSTAT_REMOVE_MISSING=true").Reconcile

	require.True(t, c.Repair)
	require.False(t, c.Apply)
	require.False(t, c.RemoveMissing)
}

func TestOnlyItsOwnPolicySelectsTheComparisonJob(t *testing.T) {
	m := readManifest(t, deployed(t, "manifests/everything.yaml")["everything.yaml"])
	pod := m.named(t, "CronJob", comparisonJob).Spec.JobTemplate.Spec.Template.Metadata.Labels
	var selecting []string
	for _, o := range m.kind("Service", "PodDisruptionBudget", "NetworkPolicy") {
		selector := o.Spec.Selector
		if o.Kind == "NetworkPolicy" {
			selector = o.Spec.PodSelector
		}
		if selects(labels(t, selector), pod) {
			selecting = append(selecting, o.Kind+" "+o.Metadata.Name)
		}
	}
	require.Equal(t, []string{"NetworkPolicy " + comparisonJob}, selecting)
}
