//go:build e2e

package integrations_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// installed is a release of the chart. Its pods are processes on this machine,
// with the arguments and the settings that Helm renders for them.
type installed struct {
	*harness.Deployment // of the last revision

	revisions []revision
	pods      []*replica.Replica
}

// revision is what we need to know of rendered manifests.
type revision struct {
	replicas int
	args     []string // of a pod
	settings string   // the text of its settings
}

// helm does to processes what Helm does to pods.
func (d *desk) helm(verb, name string, args []string) {
	d.t.Helper()
	in := d.installs[name]
	if verb == "install" {
		require.Nil(d.t, in, "%s is installed already", name)
		in = &installed{}
		d.installs[name] = in
	}
	require.NotNil(d.t, in, "%s is not installed", name)
	switch verb {
	case "install", "upgrade":
		d.roll(name, in, d.render(append([]string{name}, args...)))
	case "rollback":
		d.roll(name, in, in.revisions[len(in.revisions)-2])
	case "test":
		result := in.Run([]string{"verify"}, "--url=http://"+in.pods[0].HTTP)
		require.Zero(d.t, result.ExitCode, "%s%s", result.Stdout, result.Stderr)
	case "uninstall":
		for _, pod := range in.pods {
			in.stop(pod)
		}
		delete(d.installs, name)
	default:
		d.t.Fatalf("nobody runs helm %s", verb)
	}
}

// render lets Helm make the manifests of a revision.
func (d *desk) render(args []string) (r revision) {
	d.t.Helper()
	for _, object := range scenario.RenderChart(d.t, d.dir, args...) {
		switch object.Kind {
		case "StatefulSet":
			r.replicas, r.args = object.Spec.Replicas, object.Spec.Template.Spec.Containers[0].Args
		case "ConfigMap":
			r.settings += object.Data["deliverystat.yaml"]
		}
	}
	require.Positive(d.t, r.replicas)
	require.Equal(d.t, []string{"serve", "--config=/etc/deliverystat/config/deliverystat.yaml"}, r.args[:2])
	return r
}

// roll brings a release to a revision: pods that are too many end, the others
// restart one by one if they would be different, and new ones start.
func (d *desk) roll(name string, in *installed, r revision) {
	d.t.Helper()
	var settings struct {
		Prefix  string `yaml:"topic-prefix"`
		Events  string `yaml:"events-topic"`
		Desk    string `yaml:"desk-topic"`
		History string `yaml:"history-topic"`
	}
	require.NoError(d.t, yaml.Unmarshal([]byte(r.settings), &settings))
	require.Equal(d.t, "acme-delivery-desk", cmp.Or(settings.Desk, settings.Prefix+"delivery-desk"), "all installs have one desk")
	history := cmp.Or(settings.History, settings.Prefix+"counts-history")
	require.Equal(d.t, name == "deliverystat", history == "acme-counts-history", "only the install that clients ask writes the history: %s writes %s", name, history)
	file := filepath.Join(d.dir, fmt.Sprintf("%s-%d.yaml", name, len(in.revisions)))
	require.NoError(d.t, os.WriteFile(file, []byte(strings.ReplaceAll(r.settings, "/etc/deliverystat/profiles", d.dir)), 0o600))
	in.Deployment = &harness.Deployment{
		T: d.t, Cluster: d.cluster, Client: harness.Connect(d.t, d.cluster), Dir: d.dir, Prefix: settings.Prefix, Input: settings.Events,
		Flags: []string{"--config=" + file},
	}
	changed := len(in.revisions) > 0 && in.revisions[len(in.revisions)-1].settings != r.settings
	in.revisions = append(in.revisions, r)

	start := func(i int) *replica.Replica {
		pod := fmt.Sprintf("%s-%d", name, i)
		flags := []string{"--drain-delay=0s", "--commit-interval=200ms"} // nobody asks, and the machine is small
		for _, arg := range r.args[2:] {
			flags = append(flags, strings.ReplaceAll(arg, "$(POD_NAME)", pod))
		}
		return in.Serve(pod, flags...)
	}
	for len(in.pods) > r.replicas {
		last := len(in.pods) - 1
		in.stop(in.pods[last])
		in.pods = in.pods[:last]
	}
	if changed {
		for i, pod := range slices.Backward(in.pods) {
			in.stop(pod)
			in.pods[i] = start(i)
			harness.AwaitReady(d.t, in.pods[i])
		}
	}
	for len(in.pods) < r.replicas {
		in.pods = append(in.pods, start(len(in.pods)))
	}
	harness.AwaitReady(d.t, in.pods...)
}

func (in *installed) stop(pod *replica.Replica) {
	in.T.Helper()
	code, err := pod.Stop()
	require.NoError(in.T, err)
	require.Zero(in.T, code, pod.Name)
}

// loseAllPods is the end of a Kubernetes cluster and of all its disks.
func (d *desk) loseAllPods() {
	d.t.Helper()
	for name, in := range d.installs {
		for _, pod := range in.pods {
			require.NoError(d.t, pod.Kill())
			require.NoError(d.t, pod.WipeDisk())
		}
		delete(d.installs, name)
	}
}

// requireModel requires that each pod serves what the model makes of the input,
// up to the position that the pod says, which is what was there or later.
func (in *installed) requireModel() {
	in.T.Helper()
	n, err := in.Client.Partitions(in.T.Context(), in.Events())
	require.NoError(in.T, err)
	query := ""
	if end := in.End(); end != "" {
		query = "wait=30s&min_position=" + end
	}
	var responses []replica.Counts
	for _, pod := range in.pods {
		response, err := pod.Counts(in.T.Context(), query)
		require.NoError(in.T, err)
		responses = append(responses, response)
	}
	world := in.ModelHistory()
	for i, response := range responses {
		at, err := response.AsOf.Positions(int(n))
		require.NoError(in.T, err)
		live, closed := world.Counts("", at)
		require.Equal(in.T, harness.NonZero(harness.Int64Counts(live)), harness.NonZero(response.Counts), "%s at %s", in.pods[i].Name, response.AsOf.Position)
		require.Equal(in.T, harness.NonZero(harness.Int64Counts(closed)), harness.NonZero(response.Closed), "%s at %s", in.pods[i].Name, response.AsOf.Position)
	}
}
