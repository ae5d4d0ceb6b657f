package status_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

// deployment is one team's settings on a broker. As in First day, they are in one file.
type deployment struct {
	t                   *testing.T
	broker, dir, source string
	http, admin         string
}

func newDeployment(t *testing.T, broker, source string, settings ...string) *deployment {
	t.Helper()
	d := &deployment{t: t, broker: broker, dir: t.TempDir(), source: source, http: clitest.FreeAddress(t), admin: clitest.FreeAddress(t)}
	d.configure(settings...)
	return d
}

func (d *deployment) configure(settings ...string) {
	clitest.WriteFile(d.t, filepath.Join(d.dir, "deliverystat.yaml"), strings.Join(append(settings,
		"kafka-brokers: "+d.broker, "sources: "+d.source, "allow-unsafe: true", "replication-factor: 1", "partitions: 2", "session-timeout: 6s",
		"instance-id: "+strings.Split(d.source, ",")[0]+"-0", "state-dir: "+filepath.Join(d.dir, "state"), "http-address: "+d.http, "admin-address: "+d.admin,
		"in-flight: 0s", "log-level: warn",
	), "\n"))
}

func (d *deployment) config() string { return "--config=" + filepath.Join(d.dir, "deliverystat.yaml") }

func (d *deployment) invoke(args ...string) clitest.Outcome {
	d.t.Helper()
	return clitest.Invoke(d.t, append(args, d.config())...)
}

// install creates a source with these records and the topics, and serves them.
func install(t *testing.T, records []clitest.Record, settings ...string) (d *deployment, stop func() clitest.Outcome) {
	t.Helper()
	d = newDeployment(t, kafkatest.StartBroker(t), "my-events", settings...)
	d.createSource(records...)
	require.Zero(t, d.invoke("topics", "create").Code)
	return d, d.serve()
}

func (d *deployment) createSource(records ...clitest.Record) {
	d.t.Helper()
	kafkatest.MakeTopic(d.t, d.broker, d.source, 1, nil)
	clitest.SendTo(d.t, d.broker, d.source, records...)
}

func (d *deployment) serve() (stop func() clitest.Outcome) {
	d.t.Helper()
	return d.serveAsPrinted("deliverystat serve " + d.config())
}

func (d *deployment) serveAsPrinted(command string) (stop func() clitest.Outcome) {
	d.t.Helper()
	_, stop = clitest.Background(d.t, d.arguments(command)...)
	clitest.AwaitReady(d.t, d.admin)
	return stop
}

// arguments splits a printed command. Its export is in the directory of the deployment.
func (d *deployment) arguments(command string) []string {
	d.t.Helper()
	words := strings.Fields(strings.Replace(command, "export.csv", filepath.Join(d.dir, "export.csv"), 1))
	require.Equal(d.t, "deliverystat", words[0])
	return words[1:]
}

func (d *deployment) runAsPrinted(command string) clitest.Outcome {
	d.t.Helper()
	return clitest.Invoke(d.t, d.arguments(command)...)
}

func (d *deployment) export(rows ...string) {
	clitest.WriteFile(d.t, filepath.Join(d.dir, "export.csv"), clitest.ExportHeader+strings.Join(rows, ""))
}

type problem struct{ Type, Detail, Command string }

type report struct {
	OK         bool
	Processors []string
	Live       int
	Notes      []string
	Problems   []problem
}

// await waits until status names exactly these problems, in this order.
func (d *deployment) await(types ...string) report {
	d.t.Helper()
	return d.awaitReport(func(report) bool { return true }, types...)
}

func (d *deployment) awaitLive(n int, types ...string) report {
	d.t.Helper()
	return d.awaitReport(func(r report) bool { return r.Live == n }, types...)
}

func (d *deployment) awaitReport(accept func(report) bool, types ...string) (r report) {
	d.t.Helper()
	var got clitest.Outcome
	clitest.Eventually(d.t, "the problems are ["+strings.Join(types, " ")+"]", func() (string, bool) {
		got, r = d.invoke("status", "--output=json"), report{}
		require.NoError(d.t, json.Unmarshal([]byte(got.Stdout), &r), got.Stderr)
		return got.Stdout, accept(r) && slices.EqualFunc(r.Problems, types, func(p problem, kind string) bool { return p.Type == kind })
	})
	require.Equal(d.t, min(1, len(types)), got.Code)
	require.Equal(d.t, len(types) == 0, r.OK)
	return r
}

// twoLive are the events of two live deliveries and a closed one.
func twoLive() []clitest.Record {
	const ago = 5*time.Minute + time.Second
	return []clitest.Record{clitest.Event("D-1", "CREATED", ago), clitest.Event("D-2", "PICKED_UP", ago), clitest.Event("D-3", "DELIVERED", ago)}
}

// example returns the lines of a marked code block of the manual.
func example(t *testing.T, page, name string) (lines []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../../docs", page))
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)<!-- example: " + name + " -->\\s*```\\w+\n(.*?)\n *```").FindSubmatch(text)
	require.NotNil(t, block)
	for line := range strings.SplitSeq(string(block[1]), "\n") {
		lines = append(lines, strings.TrimSpace(line))
	}
	return lines
}
