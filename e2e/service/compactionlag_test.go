//go:build e2e

package service_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Two topics have Kafka's default, and one of them has a minimum lag that rules out a maximum of a week.
func TestThePrintedCommandsBoundTheCompactionLag(t *testing.T) {
	t.Parallel()
	d := harness.NewDeployment(t)
	for name, minimum := range map[string]string{"delivery-endings": "7200000", "latest-delivery-table": "2592000000"} {
		require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{
			Name: d.Topic(name), Partitions: harness.Partitions, Configs: map[string]string{"cleanup.policy": "compact", "min.compaction.lag.ms": minimum},
		}))
	}
	d.CreateTopics()
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	d.Produce(d.Record("D-1", "CREATED", 0))
	d.CountsAtEnd(r)
	harness.Eventually(t, "status finds no problem", func() (string, bool) {
		status := d.Run([]string{"status"}, "--allow-unsafe")
		return status.Stdout + status.Stderr, status.ExitCode == 0
	})
	check := func() (output string, commands []string) {
		checked := d.Run([]string{"topics", "check"}, "--allow-unsafe")
		require.Zero(t, checked.ExitCode, "%s%s", checked.Stdout, checked.Stderr)
		return checked.Stdout, regexp.MustCompile(`kafka-configs\.sh .*`).FindAllString(checked.Stdout, -1)
	}

	output, commands := check()

	t.Log(output)
	require.Len(t, commands, 2)
	for _, command := range commands {
		harness.KafkaTool(t, "org.apache.kafka.tools.ConfigCommand", strings.Fields(command)[1:]...)
	}
	harness.Eventually(t, "the notes are gone", func() (string, bool) {
		output, commands := check()
		return output, len(commands) == 0
	})
}
