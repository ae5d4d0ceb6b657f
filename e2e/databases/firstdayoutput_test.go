//go:build e2e

package databases_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// newcomer types the commands of First day. The output of the example NAME is the example NAME-output.
type newcomer struct {
	*scenario.Company

	outbox  *outbox
	exports string // commands that begin each terminal
	address string // of the API
	checked []string
}

// Acme follows the main route of First day, and each command prints what the page shows.
func TestTheFirstDayPrintsWhatThePageShows(t *testing.T) {
	t.Parallel()
	o := openDatabase(t, harness.NewDeployment(t))
	n := &newcomer{Company: &scenario.Company{Deployment: o.Deployment, Source: o.Topic("my-events")}, outbox: o}
	o.fillAcme(t, n.Source)
	n.WriteFile("deliverystat.yaml", n.Fill(n.example("settings", "single-broker")))
	n.exports = n.example("environment")
	n.run("umask 022\n" + n.example("token"))
	require.Equal(t, "600\n", n.run("stat -c %a tokens"), "other users of the machine must not read the tokens")
	n.exports += strings.Replace(n.example("variables"), "postgresql://me@my-database/shop", "$DATABASE", 1)

	n.followTo("propose", "acme.yaml")
	require.Equal(t, 1, strings.Count(n.read("acme.yaml"), "# ? "), "questions")
	profile := n.followTo("propose-again", "acme.yaml")
	require.Zero(t, strings.Count(profile, "# ? "), "questions in\n%s", profile)
	n.WriteFile("acme.yaml", regexp.MustCompile(`(?m)^# (attributes:|  courier:)`).ReplaceAllString(profile, "$1"))
	require.Contains(t, n.read("acme.yaml"), n.example("courier"))
	replaced := regexp.MustCompile("(?m)^(dimensions|stuck-after|abandon-after): .*\n")
	n.WriteFile("deliverystat.yaml", n.follow("thresholds", 0)+replaced.ReplaceAllString(n.read("deliverystat.yaml"), ""))
	n.follow("check", 0)
	n.follow("topics", 0)
	n.serve()
	n.repeat("status")
	n.exports += n.example("days")
	require.Equal(t, "8\n", n.run("echo $days"))
	n.followTo("export-postgres", "export.csv")
	n.follow("preview", 1)
	n.follow("apply", 0)
	n.repeat("terminal-counts")
	n.repeat("counts")
	n.follow("table-counts", 0)

	n.requireCouriersOfTheTable()
	names, err := guide.ExampleNames("../../docs/start/first-day.md")
	require.NoError(t, err)
	require.Subset(t, n.checked, slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, "-output") }))
}

func (n *newcomer) example(names ...string) string { return scenario.FirstDayExamples(n.T, names...) }

// fill replaces the placeholders of the page.
func (n *newcomer) fill(text string) string {
	return strings.NewReplacer("127.0.0.1:8080", n.address, "localhost:8080", n.address).Replace(n.Fill(text))
}

// read returns a file of the newcomer's folder.
func (n *newcomer) read(name string) string {
	n.T.Helper()
	text, err := os.ReadFile(filepath.Join(n.Dir, name))
	require.NoError(n.T, err)
	return string(text)
}

// progress matches the lines that a slow command logs in place of a terminal's progress bar.
var progress = regexp.MustCompile(`(?m)^\{.*"msg":"command in progress".*\n`)

// try returns all that a script prints, and its exit code.
func (n *newcomer) try(script string) (output string, exitCode int) {
	n.T.Helper()
	result := n.outbox.shell(n.T, "exec 2>&1\n"+n.fill(n.exports+script), "PGTZ=UTC")
	return progress.ReplaceAllString(result.Stdout, ""), result.ExitCode
}

func (n *newcomer) run(script string) string {
	n.T.Helper()
	output, exitCode := n.try(script)
	require.Zero(n.T, exitCode, "%s\n%s", script, output)
	return output
}

// follow runs an example, and returns its output.
func (n *newcomer) follow(name string, wantExitCode int) string {
	n.T.Helper()
	output, exitCode := n.try(n.example(name))
	require.Equal(n.T, wantExitCode, exitCode, "%s\n%s", name, output)
	n.check(name, output)
	return output
}

// followTo runs an example that writes its output to a file, and returns that file.
func (n *newcomer) followTo(name, file string) string {
	n.T.Helper()
	require.Empty(n.T, n.run(n.example(name)))
	n.check(name, n.read(file))
	return n.read(file)
}

// repeat is follow for a command that shows a state which the replica reaches a moment later.
func (n *newcomer) repeat(name string) {
	n.T.Helper()
	harness.Eventually(n.T, name+" prints\n"+n.example(name+"-output"), func() (string, bool) {
		output, exitCode := n.try(n.example(name))
		return output, exitCode == 0 && n.shows(name, output)
	})
}

// serve starts the replica, and checks its log up to the line that names the board.
func (n *newcomer) serve() {
	n.T.Helper()
	r := n.Start("one", n.example("environment", "serve"))
	n.address = r.HTTP
	untilReady := regexp.MustCompile(`(?s)^.*"msg":"ready".*?\n`)
	harness.Eventually(n.T, "serve logs\n"+n.example("serve-output"), func() (string, bool) {
		log, err := os.ReadFile(r.LogFile())
		require.NoError(n.T, err)
		return string(log), n.shows("serve", string(untilReady.Find(log)))
	})
}

// check lets the test continue after a difference, so that one run lists several outdated outputs.
func (n *newcomer) check(name, output string) {
	n.T.Helper()
	if !n.shows(name, output) {
		n.T.Errorf("the output of %s is\n%.6000s\nbut the page has\n%s", name, output, n.example(name+"-output"))
	}
}

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ][\d:.]+`)

// shows reports whether the page has this output for an example, apart from the times.
func (n *newcomer) shows(name, output string) bool {
	n.T.Helper()
	n.checked = append(n.checked, name+"-output")
	shown := n.fill(n.example(name + "-output"))
	return guide.Shows(timestamp.ReplaceAllString(shown, "TIME"), timestamp.ReplaceAllString(output, "TIME"))
}

// requireCouriersOfTheTable requires that each courier has as many live deliveries as in the database.
func (n *newcomer) requireCouriersOfTheTable() {
	n.T.Helper()
	want := map[string]string{}
	const query = "SELECT courier, count(*) FROM deliveries WHERE closed_at IS NULL AND deleted_at IS NULL GROUP BY courier;"
	for _, row := range harness.Lines(n.outbox.sql(n.T, query)) {
		courier, count, _ := strings.Cut(row, "|")
		want[courier] = count
	}
	require.Len(n.T, want, 7, "six couriers, and the parcels without one")
	harness.Eventually(n.T, fmt.Sprint("the couriers have ", want), func() (string, bool) {
		body := n.run(`curl -sS -H "Authorization: Bearer $TOKEN" 'http://127.0.0.1:8080/v1/counts?by=attr.courier'`)
		got := map[string]string{}
		for _, group := range gjson.Get(body, "groups").Array() {
			got[group.Get(`attr\.courier`).String()] = group.Get("live").Raw
		}
		return body, maps.Equal(want, got)
	})
}
