//go:build e2e

package integrations_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
	"deliverystat/e2e/harness"
)

// Only the ports and the prefix of the topics differ from the pages.
func TestTheREADMEAndTwoReplicasRunAsPrinted(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // the session of the killed replica must expire
	const page = "../../docs/start/two-replicas.md"
	d := harness.NewDeployment(t)
	pairs := onFreePorts(t, "127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8090", "127.0.0.1:8091", "127.0.0.1:9090")
	pairs = append(pairs, "localhost:9092", d.Cluster.Addresses(), "delivery-events", d.Events())
	local := strings.NewReplacer(pairs...).Replace
	shell := startUserShell(t, "DELIVERYSTAT_TOPIC_PREFIX="+d.Prefix,
		local("DELIVERYSTAT_HTTP_ADDRESS=127.0.0.1:8080"), local("DELIVERYSTAT_ADMIN_ADDRESS=127.0.0.1:8081"))

	readme, err := guide.Examples("../../README.md", "service")
	require.NoError(t, err)
	commands := local(readme[0])
	t.Log(shell.run(commands))
	shell.awaitOutput(commands[strings.LastIndex(commands, "curl "):], readme[1])
	inTerminal, err := guide.Examples("../../README.md", "terminal")
	require.NoError(t, err)
	for _, step := range guide.Session(local(inTerminal[0])) {
		got := shell.run(step.Command)
		require.True(t, guide.Shows(step.Output, got+"\n"), "%s prints\n%s", step.Command, got)
	}
	require.Contains(t, shell.run(local("deliverystat status --kafka-brokers=localhost:9092 --allow-unsafe")), "All is well.")

	files, err := guide.Read([]string{page}, pairs...)
	require.NoError(t, err)
	require.NoError(t, files.Write(shell.dir))
	blocks, err := guide.Examples(page, "steps")
	require.NoError(t, err)
	for _, step := range guide.Session(local(strings.Join(blocks, ""))) {
		t.Log(step.Command)
		if step.Output == "" {
			shell.run(step.Command)
		} else {
			shell.awaitOutput(step.Command, step.Output)
		}
	}
}

// awaitOutput repeats a request until it prints what a page shows, where … stands for any text within a line.
func (s *userShell) awaitOutput(command, shown string) {
	s.t.Helper()
	want := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(shown)), "…", ".*") + "$")
	harness.Eventually(s.t, command+" prints "+shown, func() (string, bool) {
		output, ok := s.try(command)
		return output, ok && want.MatchString(output)
	})
}
