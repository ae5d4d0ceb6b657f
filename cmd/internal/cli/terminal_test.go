package cli_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// The deployment has rejected 40 events, and has lost the last event of 20 of its 100 deliveries.
// InvokeInTerminal requires that each line fits 120 columns.
func TestOnATerminalEachReportBeginsWithItsVerdictAndIsCut(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	var events []clitest.Record
	rows := clitest.ExportHeader
	for i := range 100 {
		id := fmt.Sprintf("D-%03d", i)
		events = append(events, clitest.Event(id, "CREATED", time.Hour))
		if i < 20 {
			rows += clitest.ExportRow(id, "PICKED_UP", 30*time.Minute)
		} else {
			rows += clitest.ExportRow(id, "CREATED", time.Hour)
		}
	}
	for range 40 {
		events = append(events, clitest.Record{Key: "D-099", Value: `{"delivery_id":"D-099"}`})
	}
	clitest.Send(t, s.Address, events...)
	s.Await(t, `"rejected_events":40`)
	export := filepath.Join(t.TempDir(), "export.csv")
	clitest.WriteFile(t, export, rows)
	env := []string{"DELIVERYSTAT_KAFKA_BROKERS=" + s.Address, "DELIVERYSTAT_ALLOW_UNSAFE=true", "DELIVERYSTAT_IN_FLIGHT=0s"}
	run := func(args string) string { return clitest.InvokeInTerminal(t, env, strings.Fields(args)...).Stdout }

	for _, c := range []struct{ args, beginning, cut, whole string }{
		{
			"status", "Found 1 problem.\n\nproblem: 40 events of the input were rejected (missing_field) and are not counted\n    run: deliverystat dead-letters list\n",
			"see: docs/reference/warnings.md#types, or add --all", "warnings acknowledge events_refused",
		},
		{"verify", "There is no difference: 100 live and 0 closed deliveries, except as noted below.\n", "or add --all", "warnings acknowledge events_refused"},
		{"explain D-099", "D-099 is counted as CREATED since ", "26 earlier steps are left out, which --all shows", "delivery-events/0/100 "},
		{"dead-letters list", "delivery-events/0/100 with the key", "and 30 more, which --all shows", "delivery-events/0/139 "},
		{"reconcile " + export + " --as-of=now", "Found 20 differences from the export, and changed nothing.\n", "and 5 more, which --all shows", "D-019 "},
	} {
		cut, whole := run(c.args), strings.Join(strings.Fields(run(c.args+" --all")), " ")

		require.True(t, strings.HasPrefix(cut, c.beginning), cut)
		require.Contains(t, cut, c.cut)
		require.Contains(t, whole, c.whole)
		require.Contains(t, clitest.InvokeWith(t, env, strings.Fields(c.args)...).Stdout, strings.TrimPrefix(c.whole, "delivery-events"), "a pipe gets everything")
	}
	require.Regexp(t, `^This run has corrected 0 deliveries\. That is not all: 40 events are still invalid[^:]*run: deliverystat dead-letters list\n`, run("reread"))

	printed := regexp.MustCompile(`run: deliverystat (.*)`).FindStringSubmatch(run("reconcile " + export + " --as-of=now"))
	require.Regexp(t, `^The counts agree with the export.*: 20 corrected, 0 remaining\.\n`, run(printed[1]))
}

func TestOnATerminalTheCommandInAnErrorStaysOnOneLine(t *testing.T) {
	t.Parallel()
	broker := "--kafka-brokers=" + kafkatest.StartBroker(t)

	got := clitest.InvokeInTerminal(t, nil, "rules", "get", broker).Stdout

	require.Contains(t, got, "with: deliverystat topics create "+broker+" --replication-factor=1 --allow-unsafe\n")
}
