//go:build e2e

package integrations_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// composeService is a service as docker-compose config prints it.
type composeService struct {
	Image       string
	Command     []string
	Environment map[string]string
	Healthcheck struct{ Test []string }
	Volumes     []struct{ Source, Target string }
	Ports       []struct {
		HostIP string `json:"host_ip"`
	}
}

func composeServices(t *testing.T) map[string]*composeService {
	t.Helper()
	program, err := exec.CommandContext(t.Context(), "../external/install", "docker-compose", "docker-compose=5.5.1").Output()
	require.NoError(t, err)
	config := exec.CommandContext(t.Context(), strings.TrimSpace(string(program)), "config", "--format=json")
	config.Dir, config.Stderr = "../../deploy/compose", t.Output()
	printed, err := config.Output()
	require.NoError(t, err)
	var project struct{ Services map[string]*composeService }
	require.NoError(t, json.Unmarshal(printed, &project))
	return project.Services
}

func (s *composeService) env(local *strings.Replacer) (env []string) {
	for name, value := range s.Environment {
		env = append(env, name+"="+local.Replace(value))
	}
	return env
}

// onHost replaces the paths of the container in text by the files that are mounted there.
func (s *composeService) onHost(text string) string {
	for _, volume := range s.Volumes {
		text = strings.ReplaceAll(text, volume.Target, volume.Source)
	}
	return text
}

func fileText(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}

func TestTheComposeFile(t *testing.T) {
	t.Parallel()
	services := composeServices(t)
	require.Len(t, services, 7)

	t.Run("images are pinned, and ports are local", func(t *testing.T) {
		for name, s := range services {
			require.Regexp(t, `^$|:v?\d+\.\d+\.\d+$`, s.Image, name)
			for _, port := range s.Ports {
				require.Equal(t, "127.0.0.1", port.HostIP, name)
			}
		}
	})
	t.Run("the Dockerfile has the module's Go and the chart's user", func(t *testing.T) {
		dockerfile := fileText(t, "../../Dockerfile")
		version := regexp.MustCompile(`(?m)^go (\S+)`).FindStringSubmatch(fileText(t, "../../go.mod"))[1]
		user := regexp.MustCompile(`runAsUser: (\d+)`).FindStringSubmatch(fileText(t, "../../deploy/manifests/default.yaml"))[1]
		require.Contains(t, dockerfile, "FROM golang:"+version+" ")
		require.Contains(t, dockerfile, "USER "+user+":")
	})
	t.Run("Grafana is given both dashboards and Prometheus", func(t *testing.T) {
		grafana := services["grafana"]
		version := strings.TrimPrefix(grafana.Image, "grafana/grafana:")
		require.Contains(t, fileText(t, "../../.ci/node/package.json"), `"@grafana/data": "`+version+`"`, "the tested version")
		mounted := func(name string) string { return fileText(t, grafana.onHost(name)) }
		home := grafana.Environment["GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH"]
		require.Contains(t, mounted(home), `"uid": "deliverystat"`)
		require.Contains(t, mounted(path.Dir(home)+"/deliverystat-health.json"), `"uid": "deliverystat-health"`)
		require.Contains(t, mounted("/etc/grafana/provisioning/dashboards/deliverystat.yaml"), "{path: "+path.Dir(home)+"}")
		require.Contains(t, mounted("/etc/grafana/provisioning/datasources/deliverystat.yaml"), "url: http://prometheus:9090\n")
	})
	t.Run("its commands keep the counts changing", func(t *testing.T) { runAsProcesses(t, services) })
}

// runAsProcesses replaces what a container would keep apart, the addresses and the folders, and nothing else.
func runAsProcesses(t *testing.T, services map[string]*composeService) {
	t.Helper()
	harness.AllowLongWaits(t) // rule groups have their own intervals
	dir := t.TempDir()
	pairs := onFreePorts(t, "127.0.0.1:9092", "kafka:19092", "kafka:9093", "replica-1:8080", "replica-1:8081", "replica-2:8080", "replica-2:8081")
	local := strings.NewReplacer(append(pairs, "//:9092", "//"+pairs[1], "//:19092", "//"+pairs[3], "//:9093", "//"+pairs[5],
		"/var/lib/kafka/data", filepath.Join(dir, "kafka"))...)
	run := func(s *composeService, args ...string) replica.Result {
		result, err := harness.Binary.Run(t.Context(), s.env(local), args...)
		require.NoError(t, err)
		require.Zero(t, result.ExitCode, "%v\n%s%s", args, result.Stdout, result.Stderr)
		return result
	}

	startComposeBroker(t, services["kafka"], local)
	run(services["topics"], services["topics"].Command...)
	replicas := []string{"replica-1", "replica-2"}
	for _, name := range replicas {
		own := []string{
			"--state-dir=" + filepath.Join(dir, name),
			"--http-address=" + local.Replace(name+":8080"), "--admin-address=" + local.Replace(name+":8081"),
		}
		startLogged(t, name, services[name].env(local), slices.Concat([]string{string(harness.Binary)}, services[name].Command, own)...)
	}
	settings := fileText(t, services["prometheus"].onHost("/etc/prometheus/prometheus.yml"))
	p := runPrometheus(t, dir, local.Replace(services["prometheus"].onHost(settings)))
	requireLivingMarket(t, p, func() *process.Process {
		s := services["simulator"]
		return startLogged(t, "simulator", s.env(local), append([]string{string(harness.Binary)}, s.Command...)...)
	})
	require.Len(t, p.query(`count by (instance) (deliverystat_deliveries)`), 2)
	require.Contains(t, settings, "/operations.yaml")
	run(services["replica-1"], "verify", "--from=events")
	p.requireRulesWork()
	require.Len(t, p.query("up == 1"), 2)
	// As from the host, through the published port.
	status := run(services["replica-1"], "status", local.Replace("--kafka-brokers=127.0.0.1:9092"))
	require.Contains(t, status.Stdout, "replica-1, replica-2")
}

// startComposeBroker turns the variables into a configuration with the class that Kafka's image uses for that.
func startComposeBroker(t *testing.T, s *composeService, local *strings.Replacer) {
	t.Helper()
	jars, err := broker.Jars(t.Context())
	require.NoError(t, err)
	defaults, final := t.TempDir(), t.TempDir()
	setup := exec.CommandContext(t.Context(), "java", "-cp", jars, "kafka.docker.KafkaDockerWrapper", "setup",
		"--default-configs-dir", defaults, "--mounted-configs-dir", defaults, "--final-configs-dir", final)
	setup.Env = s.env(local)
	output, err := setup.CombinedOutput()
	require.NoError(t, err, "%s", output)
	startLogged(t, "kafka", nil, "java", "-Xmx1g", "-Djava.io.tmpdir="+final, "-cp", jars, "kafka.Kafka", filepath.Join(final, "server.properties"))

	// Compose repeats a failed health check. Waiting for the port has that effect without starting many JVMs.
	harness.Eventually(t, "the broker listens", func() (string, bool) {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", local.Replace("kafka:19092"))
		return fmt.Sprint(err), err == nil && conn.Close() == nil
	})
	arguments, isTopicsTool := strings.CutPrefix(strings.Join(s.Healthcheck.Test, " "), "CMD /opt/kafka/bin/kafka-topics.sh ")
	require.True(t, isTopicsTool)
	harness.KafkaTool(t, "org.apache.kafka.tools.TopicCommand", strings.Fields(local.Replace(arguments))...)
}

func startLogged(t *testing.T, name string, env []string, argv ...string) *process.Process {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	running, err := process.Start(log, env, argv...)
	require.NoError(t, err)
	keepLogOfFailure(t, name, log)
	t.Cleanup(func() { require.NoError(t, running.Kill()) })
	return running
}
