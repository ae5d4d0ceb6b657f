package scenario

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// Manifest has those fields of a Kubernetes object that let a test run a pod as a process.
type Manifest struct {
	Kind string
	Data map[string]string
	Spec struct {
		Replicas int
		Template struct {
			Spec struct{ Containers []Container }
		}
		Volumes []struct {
			Spec struct{ Resources Resources }
		} `yaml:"volumeClaimTemplates"`
	}
}

// Container is a container of a [Manifest].
type Container struct {
	Args      []string
	Env       []struct{ Name, Value string }
	Resources Resources
}

// Resources are the quantities of a container or a volume, such as "2Gi", by the name of the resource.
type Resources struct{ Requests, Limits map[string]string }

// RenderChart runs helm template in the folder dir.
func RenderChart(t *testing.T, dir string, args ...string) (manifests []Manifest) {
	t.Helper()
	helm, err := filepath.Abs("../../.ci/helm")
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), helm, append([]string{"template", "--kube-version=1.36.0"}, args...)...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	rendered, err := cmd.Output()
	require.NoError(t, err, "helm template %v\n%s", args, stderr.Bytes())
	for document := range strings.SplitSeq(string(rendered), "\n---\n") {
		var m Manifest
		require.NoError(t, yaml.Unmarshal([]byte(document), &m))
		manifests = append(manifests, m)
	}
	return manifests
}
