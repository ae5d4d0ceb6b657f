package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/process"
)

// Args returns a command line with the flags that all commands of the deployment share.
func (d *Deployment) Args(command ...string) []string {
	args := append(slices.Clone(command), "--kafka-brokers="+d.Cluster.Addresses(), "--topic-prefix="+d.Prefix)
	return append(args, d.Flags...)
}

// MustRun runs a command that has to succeed.
func (d *Deployment) MustRun(command []string, flags ...string) {
	d.T.Helper()
	result := d.Run(command, flags...)
	require.Zero(d.T, result.ExitCode, "%v %v\n%s%s", command, flags, result.Stdout, result.Stderr)
}

// CreateTopics runs `topics create` for a single broker.
func (d *Deployment) CreateTopics(flags ...string) {
	d.T.Helper()
	d.MustRun([]string{"topics", "create"}, append(flags, "--replication-factor=1", "--allow-unsafe")...)
}

// VerifyMalformed verifies an input with malformed records. It may fail for events with a wrong key
// or partition, and for nothing else.
func (d *Deployment) VerifyMalformed() string {
	d.T.Helper()
	got := d.Run([]string{"verify"}, "--from=events")
	require.Regexp(d.T, "no difference|events are missing from the table", got.Stdout+got.Stderr)
	require.NotRegexp(d.T, "(?m)^skipped|recounted", got.Stdout)
	return got.Stdout
}

// Lines returns the lines of an output that are not blank, without surrounding spaces.
func Lines(output string) []string {
	var printed []string
	for line := range strings.Lines(output) {
		if strings.TrimSpace(line) != "" {
			printed = append(printed, strings.TrimSpace(line))
		}
	}
	return printed
}

// KafkaTool runs one of Kafka's own command line tools.
func KafkaTool(t *testing.T, class string, args ...string) string {
	t.Helper()
	jars, err := broker.Jars(t.Context())
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "java", append([]string{"-XX:TieredStopAtLevel=1", "-cp", jars, class}, args...)...)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s %v\n%s", class, args, out)
	return string(out)
}

// BackgroundCommand is a command in the background.
type BackgroundCommand struct {
	*process.Process
	log string
}

// Launch starts a command, which is killed when the test ends.
func (d *Deployment) Launch(command []string) BackgroundCommand {
	d.T.Helper()
	log := filepath.Join(d.T.TempDir(), "log")
	p, err := process.Start(log, d.Env, append([]string{string(d.binary())}, d.Args(command...)...)...)
	require.NoError(d.T, err)
	d.T.Cleanup(func() { require.NoError(d.T, p.Kill()) })
	return BackgroundCommand{p, log}
}

// Output returns what the command has printed so far.
func (r BackgroundCommand) Output() string {
	text, _ := os.ReadFile(r.log) // only for the message of a failure
	return string(text)
}

// Wait waits until the command has ended.
func (r BackgroundCommand) Wait(t *testing.T) (exitCode int) {
	t.Helper()
	Eventually(t, "the command ends", func() (string, bool) { return r.Output(), !r.Running() })
	return r.ExitCode()
}
