package main

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var counted = regexp.MustCompile(`"CREATED":[1-9]`)

// The simulated market shows up in the counts; after the end nothing is left
// on disk.
func TestDemoCountsASimulatedMarketAndLeavesNothing(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	httpAddress, admin := freeAddress(t), freeAddress(t)

	out, stop := background(t, "demo", "--rate=500", "--seed=7", "--http-address="+httpAddress, "--admin-address="+admin)

	eventually(t, "deliveries are counted", func() (string, bool) {
		_, body := get(t, "http://"+httpAddress+"/v1/counts")
		return body, counted.MatchString(body)
	})
	eventually(t, "a delivery to ask for", func() (string, bool) {
		_, address, _ := strings.Cut(out.String(), "  one      curl -s ")
		if !strings.HasSuffix(address, "\n") {
			return out.String(), false
		}
		code, body := get(t, strings.TrimSpace(address))
		require.Contains(t, body, `"delivery_id":"D-`)
		return body, code == 200
	})
	_, body := get(t, "http://"+httpAddress+"/v1/deliveries?older_than=30m&limit=1")
	require.Regexp(t, `"total":[1-9]`, body, "some are stuck from the first look on")
	_, body = get(t, "http://"+httpAddress+"/v1/counts")
	require.Regexp(t, `"DELIVERED":[1-9]`, body, "and most are closed")
	now := time.Now().UTC()
	eventually(t, "the history is read, and has a point that is not simulated", func() (string, bool) {
		code, body := get(t, "http://"+httpAddress+"/v1/counts/history?step=1m&from="+now.Add(-time.Hour).Format(time.RFC3339))
		return body, code == 200 && regexp.MustCompile(`"position":"0:[1-9]`).MatchString(body)
	})
	_, body = get(t, "http://"+httpAddress+"/v1/counts/history?region=seoul&from="+now.Add(-7*24*time.Hour).Format(time.RFC3339)+"&to="+now.Add(-6*24*time.Hour).Format(time.RFC3339))
	require.Equal(t, 288, strings.Count(body, `"live":`), "the same weekday of last week, in steps of five minutes: %s", body)
	require.NotContains(t, body, `"live":0`)
	require.Equal(t, 288, strings.Count(body, `"promises":`))
	eventually(t, "promises in every state", func() (string, bool) {
		_, body := get(t, "http://"+httpAddress+"/v1/counts?promises=true")
		return body, len(regexp.MustCompile(`"(with_promise|overdue|at_risk|on_time|late)":[1-9]`).FindAllString(body, -1)) == 5
	})
	require.Contains(t, out.String(), "# includes 8 days of simulated history\n")
	broker := regexp.MustCompile(`DELIVERYSTAT_KAFKA_BROKERS=\S+`).FindAllString(out.String(), -1)
	require.Len(t, broker, 1)
	for region, want := range map[string]string{
		"Seoul": "", "jejju": "deliverystat: warning: the threshold is set, but the latest history record has no delivery with region=jejju\n",
	} {
		set := invokeWith(t, broker, "rules", "set", "stuck-after", "all=2h", "--where=region="+region)
		require.Equal(t, 0, set.code, set.stderr)
		require.Equal(t, want, set.stderr)
	}
	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	require.Len(t, left, 1, "one directory while it runs")
	ended := stop()
	require.Equal(t, 0, ended.code, ended.stderr)
	require.Empty(t, ended.stderr)
	require.Contains(t, out.String(), "http://"+httpAddress+"/\n")
	require.Contains(t, out.String(), "curl -s http://"+httpAddress+"/v1/counts\n")
	left, err = os.ReadDir(temp)
	require.NoError(t, err)
	require.Empty(t, left)
}

// One's own events, some of them broken: what was rejected is said with the
// first line, and the service goes on serving.
func TestDemoReportsTheResultsOfYourEvents(t *testing.T) {
	path := filepath.Join(t.TempDir(), "events.jsonl")
	write(t, path, strings.Join([]string{
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":"2026-11-30T10:00:00+09:00"}`,
		`{"delivery_id":"D-1","status":"PICKED_UP","occurred_at":"2026-11-30T10:05:00+09:00"}`,
		``,
		`delivered, thank you`,
		`{"delivery_id":"D-2","status":"CREATED"}`,
		`{"deliveryId":"D-3","status":"SOMETHING_NEW","occurredAt":1764496800000}`,
		`{"delivery_id":"D-1","status":"ASSIGNED","occurred_at":"2026-11-30T10:01:00+09:00"}`,
		`{"delivery_id":"D-1","status":"PICKED_UP","occurred_at":"2026-11-30T10:05:00+09:00"}`,
		`{"delivery_id":"D-4","status":"DELIVERED","occurred_at":"yesterday"}`,
		`{"delivery_id":"D-6","status":"CREATED","occurred_at":"2026-11-30T10:00:00+09:00","note":"` + strings.Repeat("x", 3<<20) + `"}`,
		`{"delivery_id":"D-5"}`,
	}, "\n"))
	httpAddress, admin := freeAddress(t), freeAddress(t)

	out, stop := background(t, "demo", "--events="+path, "--http-address="+httpAddress, "--admin-address="+admin)

	eventually(t, "the report", func() (string, bool) {
		return out.String(), strings.Contains(out.String(), "SOMETHING_NEW")
	})
	_, report, _ := strings.Cut(out.String(), "/metrics\n")
	require.Equal(t, strings.Join([]string{
		"9 events read:",
		"  applied      3",
		"  duplicate    1",
		"  stale        1",
		"  ignored      0",
		"  dead_letter  4",
		"    missing_field: 2, the first in line 5: occurred_at is missing: if the field has a different name, map it in a profile (--profile)",
		"    invalid_time: 1, the first in line 9: DETAIL",
		"    too_long: 1, the first in line 10: not sent: the record exceeds 1000000 bytes",
		"    unreadable: 1, the first in line 4: value is not valid JSON",
		"Unrecognized statuses are counted as UNKNOWN (1 of them); map them in a profile (--profile, see profile propose):",
		`    "SOMETHING_NEW": 1, the first in line 6`,
		"",
	}, "\n"), regexp.MustCompile(`(line 9: ).*`).ReplaceAllString(report, "${1}DETAIL"))
	eventually(t, "the counts", func() (string, bool) {
		_, body := get(t, "http://"+httpAddress+"/v1/counts")
		return body, strings.Contains(body, `"UNKNOWN":1`) && strings.Contains(body, `"PICKED_UP":1`) && strings.Contains(body, `"live":2`)
	})
	eventually(t, "the list", func() (string, bool) {
		_, body := get(t, "http://"+httpAddress+"/v1/deliveries?status=UNKNOWN&older_than=1h")
		return body, strings.Contains(body, `"delivery_id":"D-3"`) && strings.Contains(body, `"total":1,`)
	})
	take, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+httpAddress+"/v1/deliveries/D-3/taken", strings.NewReader(`{"by":"Kim"}`))
	require.NoError(t, err)
	taken, err := http.DefaultClient.Do(take)
	require.NoError(t, err)
	require.NoError(t, taken.Body.Close())
	require.Equal(t, http.StatusOK, taken.StatusCode)
	_, body := get(t, "http://"+httpAddress+"/v1/deliveries?taken_by=kim")
	require.Contains(t, body, `"by":"Kim"`, "found in any letter case, and shown as it was given")
	require.NotContains(t, out.String(), "simulated")
	require.Equal(t, 0, stop().code)
}

func TestDemoNamesAFileThatIsNotThere(t *testing.T) {
	got := invoke(t, "demo", "--events=/none/at/all", "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")

	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: --events: open /none/at/all: no such file or directory"}, got.lines())
}
