//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/process"
)

// With only a Secret of tokens, the chart installs an API that needs a token. A release with that Secret upgrades without a new value.
func TestTheDefaultsInstallAnAPIThatNeedsItsToken(t *testing.T) {
	l := newLab(t, "defaults")
	l.run("crane", "tag", testImage, chartVersion(l))
	const token = "5d1c0e7a9b3f48c2a6e4d8f0b7c91a35"
	requireToken := func(pods int) {
		l.waitReady(pods)
		for _, ip := range l.servingPods() {
			require.Equal(t, http.StatusUnauthorized, l.status("http://"+ip+":8080/v1/deliveries", ""))
			require.Equal(t, http.StatusOK, l.status("http://"+ip+":8080/v1/deliveries", token))
			require.Equal(t, http.StatusOK, l.status("http://"+ip+":8081/metrics", ""))
			require.Equal(t, http.StatusForbidden, l.status("http://"+ip+":8081/config", ""))
			require.Equal(t, http.StatusForbidden, l.status("http://"+ip+":8081/debug/pprof/heap", ""))
		}
		require.Equal(t, ":8080", l.settings(pod(0))["http-address"])
	}

	l.kubectl("create", "secret", "generic", "deliverystat-tokens", "--from-literal=tokens="+token)
	l.helm("install", release, chart, "--set", "api.tokenSecret=deliverystat-tokens", "--set", "image.repository="+registry+"/deliverystat",
		"--set", "config.kafka-brokers="+l.brokers+",config.allow-unsafe=true")
	requireToken(3)

	l.helm("uninstall", release, "--wait")
	l.kubectl("wait", "--for=delete", "pods", "--selector=app.kubernetes.io/name=deliverystat", "--timeout=2m")
	l.installPrevious("api.tokenSecret=deliverystat-tokens", "replicas=2")
	l.helm("upgrade", release, chart, "--reuse-values", "--set", "image.digest="+l.digest, "--wait", "--timeout", "5m")
	requireToken(2)
}

// requireUpgradeRefused requires that Helm refuses an upgrade without a credential, says why, and changes nothing.
func (l *lab) requireUpgradeRefused() {
	l.t.Helper()
	state := func() string {
		return l.helm("history", release) + l.kubectl("get", "statefulset,configmap", "--selector=app.kubernetes.io/instance="+release,
			"--output=jsonpath={.items[*].metadata.generation} {.items[*].data}")
	}
	before := state()
	_, refusal, err := try("helm", "--namespace", namespace, "upgrade", release, chart, "--reuse-values", "--set", "image.digest="+l.digest,
		"--set", "config.api-allow-anonymous=false")
	require.Error(l.t, err)
	require.Regexp(l.t, `api\.tokenSecret.*config\.api-jwt-issuer.*config\.api-allow-anonymous=true`, refusal)
	require.Equal(l.t, before, state())
}

// status returns the HTTP status of a request from outside the pods. token may be empty.
func (l *lab) status(url, token string) int {
	l.t.Helper()
	request, err := http.NewRequestWithContext(l.t.Context(), http.MethodGet, url, nil)
	require.NoError(l.t, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(l.t, err)
	require.NoError(l.t, response.Body.Close())
	return response.StatusCode
}

// settings returns the settings in /config of a pod, which only kubectl port-forward can reach.
func (l *lab) settings(name string) map[string]string {
	l.t.Helper()
	ports, err := process.FreePorts(1)
	require.NoError(l.t, err)
	log := filepath.Join(l.t.TempDir(), "log")
	forwarding, err := process.Start(log, nil, "kubectl", "--namespace", namespace, "port-forward", "pod/"+name, fmt.Sprint(ports[0], ":8081"))
	require.NoError(l.t, err)
	defer func() { require.NoError(l.t, forwarding.Kill()) }()
	l.eventually("the port is forwarded", func() (string, bool) {
		said, _ := os.ReadFile(log) // empty at first
		return string(said), strings.Contains(string(said), "Forwarding from 127.0.0.1")
	})
	var config struct{ Settings map[string]string }
	l.get(fmt.Sprintf("http://127.0.0.1:%d/config", ports[0]), &config)
	return config.Settings
}
