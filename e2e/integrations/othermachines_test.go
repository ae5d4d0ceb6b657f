//go:build e2e

package integrations_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

const (
	envTwoMachines = "E2E_TWO_MACHINES" // set in the namespaces of ./two-machines
	fromHere       = "curl "
	fromOther      = "ip netns exec other curl "
	refused        = "000" // what curl prints in place of a status if it cannot connect
)

// The subtests use the default addresses, so they run one after the other, in network namespaces of their own.
func TestNothingIsOpenWithoutACredential(t *testing.T) {
	t.Parallel()
	if os.Getenv(envTwoMachines) == "" {
		repeatOnTwoMachines(t)
		return
	}
	t.Run("the service of the README", requireTheREADMEStaysLocal)
	t.Run("another address is refused", requireOtherAddressesRefused)
	t.Run("a token file", requireTokensOfOtherMachines)
	t.Run("an issuer", requireSignInOfOtherMachines)
	t.Run("a replica of Compose", requireComposeServesOtherMachines)
	t.Run("the demo of a topic", requireTheDemoHidesItsCopy)
}

// repeatOnTwoMachines runs the calling test in a process that ./two-machines starts.
func repeatOnTwoMachines(t *testing.T) {
	t.Helper()
	_, err := broker.Jars(t.Context()) // the namespaces have no route to a registry
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)
	test := exec.CommandContext(t.Context(), "./two-machines", self, "-test.v", "-test.run=^"+t.Name()+"$")
	test.Env = append(test.Environ(), envTwoMachines+"=1", "E2E_BINARY="+string(harness.Binary))
	test.Stdout, test.Stderr = t.Output(), t.Output()
	require.NoError(t, test.Run())
}

// shellOn returns a shell whose commands use a deployment.
func shellOn(d *harness.Deployment, env ...string) *userShell {
	d.T.Helper()
	return startUserShell(d.T, append(env, "DELIVERYSTAT_KAFKA_BROKERS="+d.Cluster.Addresses(), "DELIVERYSTAT_TOPIC_PREFIX="+d.Prefix)...)
}

// status returns the HTTP status of a curl command.
func (s *userShell) status(curl string) string {
	s.t.Helper()
	status, _ := s.try(curl + ` --noproxy '*' --silent --max-time 20 --output /dev/null --write-out '%{http_code}'`)
	return status
}

func (s *userShell) awaitStatus(curl, want string) {
	s.t.Helper()
	harness.Eventually(s.t, curl+" gets "+want, func() (string, bool) {
		got := s.status(curl)
		return got, got == want
	})
}

// requireStatuses compares the statuses of curl commands.
func (s *userShell) requireStatuses(want map[string]string) {
	s.t.Helper()
	got := map[string]string{}
	for curl := range want {
		got[curl] = s.status(curl)
	}
	require.Equal(s.t, want, got)
}

// start runs a command in the background, and waits until its replica is ready.
func (s *userShell) start(command string) {
	s.t.Helper()
	s.run(command + " &")
	s.awaitStatus(fromHere+"127.0.0.1:8081/readyz", "200")
}

func requireTheREADMEStaysLocal(t *testing.T) {
	d := harness.NewDeployment(t)
	shell := startUserShell(t, "DELIVERYSTAT_TOPIC_PREFIX="+d.Prefix)
	readme, err := guide.Examples("../../README.md", "service")
	require.NoError(t, err)
	commands := strings.NewReplacer("localhost:9092", d.Cluster.Addresses(), "delivery-events", d.Events()).Replace(readme[0])
	shell.run(commands)
	shell.awaitOutput(commands[strings.LastIndex(commands, "curl "):], readme[1])

	shell.requireStatuses(map[string]string{
		fromOther + "192.0.2.1:8080/v1/deliveries":                        refused,
		fromOther + "192.0.2.1:8081/metrics":                              refused,
		fromHere + "localhost:8080/v1/deliveries":                         "200",
		fromHere + "127.0.0.1:8080/v1/deliveries -H 'Host: evil.example'": "403",
		fromHere + "127.0.0.1:8081/config -H 'Host: evil.example'":        "403",
		fromHere + "127.0.0.1:8081/readyz -H 'Host: replica.example'":     "200",
		fromHere + "127.0.0.1:8081/metrics -H 'Host: replica.example'":    "200",
	})
	log := fileText(t, filepath.Join(shell.dir, "log"))
	require.Regexp(t, "loopback only.*--http-address.*--api-token-file.*--api-jwt-issuer.*--api-allow-anonymous", log)
	require.Regexp(t, "loopback only.*--admin-address=:8081", log)
}

func requireOtherAddressesRefused(t *testing.T) {
	shell := shellOn(harness.Install(t))
	for _, command := range []string{"serve --allow-unsafe", "demo"} {
		for _, address := range []string{":8080", "0.0.0.0:8080", "[::]:8080", "192.0.2.1:8080"} {
			said := shell.run(fmt.Sprintf("timeout 20 deliverystat %s '--http-address=%s' 2>&1; echo exit code $?", command, address))
			require.Regexp(t, "(?s)--http-address: .*--api-token-file.*--api-jwt-issuer.*--api-allow-anonymous.*exit code 2$", said)
		}
	}
}

func requireTokensOfOtherMachines(t *testing.T) {
	d := harness.Install(t)
	shell := shellOn(d)
	const list = fromOther + "192.0.2.1:8080/v1/deliveries"
	with := func(token string) string { return list + " -H 'Authorization: Bearer " + token + "'" }
	shell.start("deliverystat serve --allow-unsafe --api-token-file=" + d.WriteFile("tokens", "stays\nleaves Kim write\n"))
	shell.requireStatuses(map[string]string{list: "401", with("stays"): "200", with("leaves"): "200"})

	d.WriteFile("tokens", "stays\nmistyped Park wirte\n")
	shell.awaitStatus(with("leaves"), "401")
	shell.requireStatuses(map[string]string{with("stays"): "200", with("mistyped"): "401", fromOther + "192.0.2.1:8081/metrics": refused})
}

func requireSignInOfOtherMachines(t *testing.T) {
	shell := shellOn(harness.Install(t))
	shell.start("deliverystat serve --allow-unsafe --api-jwt-issuer=https://127.0.0.1:1 --api-jwt-audience=board --api-jwt-read-groups=desk")
	shell.requireStatuses(map[string]string{fromOther + "192.0.2.1:8080/v1/deliveries": "401", fromOther + "192.0.2.1:8081/metrics": refused})
}

func requireComposeServesOtherMachines(t *testing.T) {
	var project struct {
		Services map[string]struct {
			Command     []string
			Environment map[string]string
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(fileText(t, "../../deploy/compose/compose.yaml")), &project))
	service := project.Services["replica-1"]
	var env []string
	for name, value := range service.Environment {
		env = append(env, name+"="+value)
	}
	shell := shellOn(harness.Install(t), env...)
	shell.start("deliverystat " + strings.Join(service.Command, " "))

	want := map[string]string{fromOther + "192.0.2.1:8080/v1/counts": "200"}
	for _, path := range []string{"/livez", "/startupz", "/readyz", "/metrics", "/partitions"} {
		want[fromOther+"192.0.2.1:8081"+path] = "200"
	}
	for _, path := range []string{"/config", "/debug/pprof/", "/debug/pprof/cmdline", "/debug/pprof/heap"} {
		want[fromHere+"127.0.0.1:8081"+path] = "200"
		want[fromOther+"192.0.2.1:8081"+path] = "403"
		want[fromOther+"192.0.2.1:8081"+path+" -H 'Host: localhost'"] = "403"
		// The two ways in which a sidecar proxy forwards the request of another machine.
		want[fromHere+"192.0.2.1:8081"+path+" -H 'Host: localhost' --interface 127.0.0.6"] = "403"
		want[fromHere+"127.0.0.1:8081"+path+" -H 'Host: replica-1:8081'"] = "403"
	}
	shell.requireStatuses(want)
}

func requireTheDemoHidesItsCopy(t *testing.T) {
	d := harness.Install(t)
	d.Produce(d.RecordWith("D-1", "CREATED", 0, "phone", "010-5550-0100"))
	shell := shellOn(d)
	shell.start("deliverystat demo --profile=built-in --api-public-origin=https://board.example --topic=" + d.Events())
	shell.awaitStatus(fromHere+"127.0.0.1:8080/v1/deliveries/D-1", "200")

	ports := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindAllString(shell.run(`ss --listening --tcp --numeric --processes | grep "pid=$!,"`), -1)
	ports = slices.DeleteFunc(ports, func(address string) bool { return address == "127.0.0.1:8080" || address == "127.0.0.1:8081" })
	require.Len(t, ports, 1, "the address of the demo's broker")
	client, err := kafka.Connect(ports[0])
	require.NoError(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // the client retries a connection that the broker closes
	defer cancel()
	records, err := client.ReadAll(ctx, d.Events())
	require.Error(t, err, "a client without the password has read %v", records)

	shell.requireStatuses(map[string]string{
		fromOther + "192.0.2.1:8080/v1/deliveries":                         refused,
		fromHere + "127.0.0.1:8080/v1/deliveries -H 'Host: board.example'": "200",
		fromHere + "127.0.0.1:8080/v1/deliveries -H 'Host: evil.example'":  "403",
		fromHere + "127.0.0.1:8080/v1/deliveries/D-1/taken -X PUT -d '{\"by\":\"Kim\"}' " +
			"-H 'Host: evil.example' -H 'Origin: http://evil.example'": "403",
	})
}
