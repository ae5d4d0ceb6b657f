//go:build kubernetes

package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const lockers = `name: lockers
lifecycle: [{name: CREATED}, {name: ASSIGNED}, {name: PICKUP_REQUESTED}, {name: PICKED_UP}, {name: DELIVERING}, {name: IN_LOCKER}, {name: RETURNING},
  {name: DELIVERED, terminal: true}, {name: CANCELLED, terminal: true}, {name: RETURNED, terminal: true}, {name: FAILED, terminal: true}]
aliases: {IN_TRANSIT: DELIVERING}
`

// A day of an install, while events flow and a client asks all the time.
func TestADayInKubernetes(t *testing.T) {
	l := newLab(t, "day")
	t.Run("the manifests are accepted", func(t *testing.T) { requireManifests(t) })
	endOfInput := l.produce()

	day := func(what string, pods int, do func(*testing.T)) {
		passed := t.Run(what, func(t *testing.T) {
			outer := l.t
			l.t = t
			defer func() { l.t = outer }()
			began := time.Now()
			do(t)
			l.waitReady(pods)
			took := time.Since(began).Round(100 * time.Millisecond)
			servingPods := l.requireExact()
			served, errors := l.client.drain()
			require.Empty(t, errors)
			t.Logf("%s: %v until all were ready; %d requests answered, none failed; counts exact on each of %d", what, took, served, servingPods)
		})
		require.True(t, passed, what)
	}
	// unmoved requires that the generation of the group stays what it was: there
	// was no rebalance.
	unmoved := func(t *testing.T, do func()) {
		t.Helper()
		before := l.generations()
		do()
		require.Equal(t, before, l.generations(), "nobody has seen a rebalance")
	}

	images := func() []string {
		return strings.Fields(l.kubectl("get", "pods", "--selector", "app.kubernetes.io/component=processors", "--output", "jsonpath={.items[*].spec.containers[0].image}"))
	}
	day("install the previous release", 3, func(t *testing.T) {
		l.installPrevious("config.api-allow-anonymous=true")
		require.Equal(t, slices.Repeat([]string{previousImage}, 3), images())
	})
	day("an upgrade without a credential is refused", 3, func(*testing.T) { l.requireUpgradeRefused() })
	day("upgrade from it", 3, func(t *testing.T) {
		claims := func() string { return l.kubectl("get", "pvc", "--output", "jsonpath={.items[*].metadata.uid}") }
		before := claims()
		l.deliverystat("topics", "create", "--replication-factor=1", "--allow-unsafe")
		// --reuse-values also keeps the old chart's defaults, which lack every newer value.
		l.helm("upgrade", release, chart, "--reuse-values", "--set", "image.digest="+l.digest, "--wait", "--timeout", "5m")
		require.Equal(t, slices.Repeat([]string{registry + "/deliverystat@" + l.digest}, 3), images())
		require.Equal(t, before, claims(), "the state stores are kept")
		l.install()
		for i := range 3 {
			env, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", l.pid(pod(i))))
			require.NoError(t, err)
			require.Contains(t, string(env), "GOMEMLIMIT=460MiB")
			require.Equal(t, []string{"DELIVERYSTAT_CONFIG"}, regexp.MustCompile(`DELIVERYSTAT_\w+`).FindAllString(string(env), -1), "no service is taken for a setting")
			var owned struct{ Partitions []struct{ Group string } }
			l.get("http://"+l.ip(pod(i))+":8081/partitions", &owned)
			require.NotEmpty(t, owned.Partitions, "%s works", pod(i))
		}
	})
	day("helm test", 3, func(t *testing.T) {
		require.Contains(t, l.helm("test", release, "--timeout", "3m"), "Phase:          Succeeded")
	})
	day("delete a pod", 3, func(t *testing.T) {
		unmoved(t, func() {
			l.kubectl("delete", "pod", pod(1))
			l.waitReady(3)
		})
	})
	day("kill -9 in a pod", 3, func(t *testing.T) {
		l.client.tolerateErrors(true)
		defer l.client.tolerateErrors(false)
		unmoved(t, func() {
			l.kill(pod(2))
			l.eventually("the container is restarted", func() (string, bool) {
				n := l.kubectl("get", "pod", pod(2), "--output", "jsonpath={.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].ready}")
				return n, n == "1 true"
			})
		})
	})
	day("drain a node", 3, func(t *testing.T) {
		evict := func(name string) (string, error) {
			path := filepath.Join(l.dir, "eviction.json")
			body := fmt.Sprintf(`{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":%q,"namespace":%q}}`, name, namespace)
			require.NoError(t, os.WriteFile(path, []byte(body), 0o600))
			_, rejection, err := try("kubectl", "create", "--raw", "/api/v1/namespaces/"+namespace+"/pods/"+name+"/eviction", "--filename", path)
			return rejection, err
		}
		unmoved(t, func() {
			l.kubectl("cordon", "node-1")
			_, err := evict(pod(0))
			require.NoError(t, err)
			l.eventually("the budget refuses a second eviction", func() (string, bool) {
				rejection, err := evict(pod(1))
				require.Error(t, err, "two pods of one budget were evicted")
				return rejection, strings.Contains(rejection, "disruption budget")
			})
			l.kubectl("uncordon", "node-1")
			l.waitReady(3)
		})
	})
	var before struct{ Revision int }
	day("upgrade to other values", 3, func(t *testing.T) {
		require.NoError(t, json.Unmarshal([]byte(l.helm("get", "metadata", release, "--output", "json")), &before))
		unmoved(t, func() { l.install("config.stale-after=20s") })
		require.Equal(t, "20s", l.settings(pod(0))["stale-after"])
	})
	day("scale from 3 to 2, and leave", 2, func(*testing.T) {
		l.install("config.stale-after=20s", "replicas=2")
		l.waitReady(2)
		l.deliverystat("leave", "--instance-id="+pod(2))
		l.eventually("two pods own all partitions", func() (string, bool) {
			owned := 0
			for i := range 2 {
				var p struct {
					Partitions []struct{ Group, State string }
				}
				l.get("http://"+l.ip(pod(i))+":8081/partitions", &p)
				for _, each := range p.Partitions {
					if each.Group == "latest-delivery" && each.State == "running" {
						owned++
					}
				}
			}
			return fmt.Sprint(owned), owned == 8
		})
	})
	day("scale from 2 to 3", 3, func(*testing.T) { l.install("config.stale-after=20s", "replicas=3") })
	day("return to the earlier values", 3, func(t *testing.T) {
		unmoved(t, func() { l.helm("rollback", release, strconv.Itoa(before.Revision), "--wait", "--timeout", "5m") })
		require.Equal(t, "30s", l.settings(pod(0))["stale-after"])
	})

	day("add a status and a dimension", 3, func(t *testing.T) {
		require.NoError(t, json.Unmarshal([]byte(l.helm("get", "metadata", release, "--output", "json")), &before))
		l.profile = filepath.Join(l.dir, "lockers.yaml")
		require.NoError(t, os.WriteFile(l.profile, []byte(lockers), 0o600))
		unmoved(t, func() { l.install("config.dimensions={region}") })
		for _, ip := range l.servingPods() {
			var byRegion struct{ Groups, Warnings []any }
			l.get("http://"+ip+":8080/v1/counts?by=region", &byRegion)
			require.NotEmpty(t, byRegion.Groups)
			require.Empty(t, byRegion.Warnings)
			var all counts
			l.get("http://"+ip+":8080/v1/counts", &all)
			require.Contains(t, all.Counts, "IN_LOCKER")
		}
		require.Contains(t, l.helm("test", release, "--timeout", "3m"), "Phase:          Succeeded")
	})
	day("a rollback that would remove them stops", 3, func(*testing.T) {
		l.helm("rollback", release, strconv.Itoa(before.Revision))
		l.eventually("the first pod says why", func() (string, bool) {
			log, _, _ := try("kubectl", "--namespace", namespace, "logs", pod(2))
			return log, strings.Contains(log, "status IN_LOCKER removed") && strings.Contains(log, "this undoes a change")
		})
		l.install("config.dimensions={region}")
	})
	day("remove them with the flag", 3, func(*testing.T) {
		l.profile = ""
		l.install("config.accept-new-meaning=true")
	})
	day("run the command of the warning in a pod", 3, func(t *testing.T) {
		warnings := func() string {
			var response struct{ Warnings json.RawMessage }
			l.get("http://"+l.ip(pod(1))+":8080/v1/counts", &response)
			return string(response.Warnings)
		}
		printed := regexp.MustCompile(`"profile_changed".*?(deliverystat reread)[^ ]`).FindStringSubmatch(warnings())
		require.NotNil(t, printed, warnings())
		out := l.kubectl(append([]string{"exec", "statefulset/" + release, "--"}, strings.Fields(printed[1])...)...)
		require.Contains(t, out, "corrected 0 deliveries", "no event had the removed status")
		l.eventually("the warning has ended", func() (string, bool) {
			left := warnings()
			return left, left == ""
		})
	})

	day("answer from pods of their own", 5, func(t *testing.T) {
		unmoved(t, func() { l.install("api.separate=true", "api.replicas=2") })
	})

	day("the values of a shared platform", 5, func(t *testing.T) {
		file := filepath.Join(l.dir, "client.properties")
		require.NoError(t, os.WriteFile(file, []byte("bootstrap.servers="+l.brokers+"\nsecurity.protocol=PLAINTEXT\n"), 0o600))
		l.kubectl("create", "secret", "generic", "kafka-client", "--from-file="+file)
		const sidecar = "extraInitContainers[0]."
		l.install("api.separate=true", "api.replicas=2", "api.stuckHistory=true", "config.kafka-brokers=", "kafka.configSecret=kafka-client",
			"extraEnv[0].name=DELIVERYSTAT_STALE_AFTER,extraEnv[0].value=25s",
			// As OpenShift assigns them: an arbitrary user in the root group.
			"openshift=true,podSecurityContext.runAsUser=1000680000,podSecurityContext.fsGroup=1000680000",
			sidecar+"name=sidecar", sidecar+"image="+registry+"/pause:1", sidecar+"restartPolicy=Always",
			sidecar+"securityContext.allowPrivilegeEscalation=false", sidecar+"securityContext.capabilities.drop={ALL}")
		l.waitReady(5)
		require.Equal(t, "25s", l.settings(pod(0))["stale-after"])
		require.Len(t, l.servingPods(), 2, "the processors get no requests")
		require.Contains(t, l.helm("test", release, "--timeout", "3m"), "Phase:          Succeeded")
	})

	truth := endOfInput()
	awaitTruth := func(ip string) {
		l.eventually(ip+" answers the truth", func() (string, bool) {
			var got counts
			l.get("http://"+ip+":8080/v1/counts", &got)
			return fmt.Sprintf("%+v, want %+v", got, truth), got.Live == truth.Live && fmt.Sprint(got.Counts, got.Closed) == fmt.Sprint(truth.Counts, truth.Closed)
		})
	}
	day("the end of the input", 5, func(*testing.T) {
		for _, ip := range l.servingPods() {
			awaitTruth(ip)
		}
		l.deliverystat("verify", "--from=events")
	})
	l.client.tolerateErrors(true)
	day("install anew", 2, func(*testing.T) {
		l.helm("uninstall", release, "--wait", "--ignore-not-found")
		l.eventually("nothing of the install is left", func() (string, bool) {
			left := l.kubectl("get", "pods,statefulsets,services,configmaps,serviceaccounts,persistentvolumeclaims,poddisruptionbudgets,networkpolicies", "--output", "name",
				"--selector", "app.kubernetes.io/instance="+release)
			return left, strings.TrimSpace(left) == ""
		})
		l.install("replicas=2")
	})
	day("add pods with the role counts", 4, func(t *testing.T) {
		l.install("replicas=2", "counts.replicas=2")
		var endpoints []string
		l.eventually("their Service has two endpoints", func() (string, bool) {
			out := l.kubectl("get", "endpointslices", "--selector", "kubernetes.io/service-name="+release+"-counts",
				"--output", "jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].addresses[0]}")
			endpoints = strings.Fields(out)
			return out, len(endpoints) == 2
		})
		for _, ip := range endpoints {
			awaitTruth(ip)
			require.NotContains(t, l.servingPods(), ip, "the main Service needs rows")
			var statuses struct {
				CountsOnly bool `json:"counts_only"`
			}
			l.get("http://"+ip+":8080/v1/statuses", &statuses)
			require.True(t, statuses.CountsOnly)
		}
	})
	day("compare with the database", 4, func(t *testing.T) { requireComparisons(t, l) })
}

// requireManifests requires that the API server accepts all rendered manifests that need no operator, and that
// it would reject a pod that is not restricted.
func requireManifests(t *testing.T) {
	t.Helper()
	_, rejection, err := try("kubectl", "run", "unrestricted", "--image=x", "--namespace", namespace, "--dry-run=server")
	require.Error(t, err)
	require.Contains(t, rejection, `violates PodSecurity "restricted`)

	files, err := filepath.Glob("../../deploy/manifests/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		out, complaints, _ := try("kubectl", "apply", "--namespace", namespace, "--dry-run=server", "--validate=strict", "--filename", file)
		require.Contains(t, out, "statefulset.apps/deliverystat created (server dry run)", file)
		for line := range strings.Lines(complaints) {
			require.Regexp(t, "^(error: )?(resource mapping not found for|ensure CRDs are installed|no matches for kind)", strings.TrimSpace(line), file)
		}
	}
}
