package cli_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/internal/timeparse"
)

func TestEachCommandThatReportsPrintsJSON(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	clitest.Send(t, s.Address, clitest.Event("a", "CREATED", time.Hour), clitest.Record{Key: "b", Value: "{"})
	s.Await(t, `"rejected_events":1`)
	export := filepath.Join(t.TempDir(), "export.csv")
	clitest.WriteFile(t, export, clitest.ExportHeader+clitest.ExportRow("a", "PICKED_UP", 30*time.Minute))
	env := []string{"DELIVERYSTAT_KAFKA_BROKERS=" + s.Address, "DELIVERYSTAT_ALLOW_UNSAFE=true"}
	for _, c := range []struct{ args, path, want string }{
		{"counts", "counts.CREATED", "1"},
		{"report", "total.deliveries", "0"},
		{"status", "live", "1"},
		{"explain a", "delivery.status", "CREATED"},
		{"explain A", "state", "not_found"},
		{"explain b", "state", "not_counted"},
		{"verify", "[ok,result,live]", `[true,"no_difference",1]`},
		{"rules get", "in_force.0.after_seconds", "1800"},
		{"warnings list", "conditions", "[]"},
		{"topics check", "ok", "true"},
		{"outbox check", `checks.#(name=="one key, one partition").state`, "ok"},
		{"profile check built-in --topic=delivery-events", "[ok,sample.events,sample.rejected]", "[false,1,1]"},
		{"reread --dry-run", "[ok,corrected,topics.0.invalid.0.count]", "[false,0,1]"},
		{"close a b --status=FAILED --reason=x --dry-run", "deliveries.#.result", `["not_found","would_change"]`},
		{"remove a --reason=x --dry-run", "deliveries.0.result", "would_change"},
		{"dead-letters list", "reason", "unreadable"},
		{"dead-letters replay --dry-run", "sent", "1"},
		{"import " + export + " --dry-run", "rows.published", "1"},
		{"reconcile " + export + " --as-of=now --in-flight=0s", "differences.0.delivery_id", "a"},
		{"version", "tzdata", timeparse.ZoneDatabase},
	} {
		text := clitest.InvokeWith(t, env, strings.Fields(c.args)...)
		got := clitest.InvokeWith(t, env, slices.Concat(strings.Fields(c.args), []string{"-o", "json"})...)

		require.True(t, gjson.Valid(got.Stdout), "%s: %s%s", c.args, got.Stdout, got.Stderr)
		require.Equal(t, c.want, gjson.Get(got.Stdout, c.path).String(), "%s: %s", c.args, got.Stdout)
		require.Equal(t, text.Code, got.Code, c.args)
	}
}

func TestAReportOnATerminalHasNoJSONLog(t *testing.T) {
	env := []string{"DELIVERYSTAT_LOG_FORMAT=json", "DELIVERYSTAT_MISTYPED=1"}

	require.Regexp(t, `^\{"time"`, clitest.InvokeWith(t, env, "version").Stderr)
	require.Regexp(t, `^level=WARN msg="unknown environment variable`, clitest.InvokeInTerminal(t, env, "version").Stdout)
}
