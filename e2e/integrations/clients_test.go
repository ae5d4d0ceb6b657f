//go:build e2e

package integrations_test

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// output runs a program to its end and returns what it printed.
func output(t *testing.T, name string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s: %s", name, &stderr)
	return string(out)
}

// Each client is generated from the served description, makes the same requests through its
// typed methods, and prints the values that curl and jq find.
func TestGeneratedClients(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", harness.DeskFlags(t)[0], "--dimensions=region,service,store_id", "--stuck-after=2h")
	harness.AwaitReady(t, r)
	d.Produce(append(scenario.OperationsDay(d), d.Record("D/1", "CREATED", 0),
		d.RecordAgo("promised", "CREATED", time.Hour, `,"promised_by":%q`, -time.Minute), d.RecordAgo("promised", "ASSIGNED", 50*time.Minute, ""))...)
	base := "http://" + r.HTTP
	curl := func(path, filter string) string {
		return strings.TrimSpace(output(t, "bash", "-c", `curl -sS -H 'Authorization: Bearer of-kim' "$0" | jq -c "$1"`, base+"/v1/"+path, filter))
	}
	harness.Eventually(t, "the end of the input", func() (string, bool) {
		end := "min_position=" + d.End() + "&wait=5s"
		states := curl("counts?"+end, ".status") + curl("counts?stuck=true&"+end, ".status")
		return states, states == "nullnull"
	})
	for _, language := range []string{"python", "typescript", "go"} {
		got := output(t, "testdata/clients/run", language, base, "of-kim")
		want := fmt.Sprintf("[%s]", strings.Join([]string{
			curl("counts?by=region&stuck=true&order=stuck", "[.groups[:4][] | [.region, .counts, .stuck, .stuck_total]]"),
			curl("counts?store_id=S-1", "[.counts, .closed]"),
			curl("counts?closed_since=2100-01-01T00:00:00%2B09:00", ".closed"),
			curl("counts?durations=true", ".durations.CREATED.p90_seconds / 3600 | floor"),
			curl("deliveries?status=FAILED&limit=3", "[.total, [.deliveries[] | [.delivery_id, .dimensions]]]"),
			curl("counts?promises=true", ".promises"),
			curl("deliveries?overdue=true&order=recent", "[.deliveries[] | [.promise, (.promised_by | fromdate), .stays[0].seconds]]"),
			curl("statuses", "[.statuses[].labels]"),
			curl("deliveries/D%2F1", ".taken.note"),
			curl("deliveries/none", ".type"),
		}, ","))
		require.NotContains(t, want, "null")
		require.JSONEq(t, want, got, language)
		output(t, "curl", "-fsS", "-X", "DELETE", "-H", "Authorization: Bearer of-kim", base+"/v1/deliveries/D%2F1/taken")
	}
}
