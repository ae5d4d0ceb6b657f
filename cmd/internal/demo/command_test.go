package demo_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

var counted = regexp.MustCompile(`"CREATED":[1-9]`)

// The simulated market shows up in the counts; after the end nothing is left
// on disk.
func TestDemoCountsASimulatedMarketAndLeavesNothing(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)

	out, stop := clitest.Background(t, "demo", "--seed=7", "--http-address="+httpAddress, "--admin-address="+admin)

	clitest.Eventually(t, "deliveries are counted", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
		return body, counted.MatchString(body)
	})
	clitest.Eventually(t, "a delivery to ask for", func() (string, bool) {
		_, address, _ := strings.Cut(out.String(), "  one      curl -s ")
		if !strings.HasSuffix(address, "\n") {
			return out.String(), false
		}
		code, body := clitest.Get(t, strings.TrimSpace(address))
		require.Contains(t, body, `"delivery_id":"D-`)
		return body, code == 200
	})
	_, body := clitest.Get(t, "http://"+httpAddress+"/v1/deliveries?older_than=30m&limit=1")
	require.Regexp(t, `"total":[1-9]`, body, "some are stuck from the first look on")
	_, body = clitest.Get(t, "http://"+httpAddress+"/v1/counts")
	require.Regexp(t, `"DELIVERED":[1-9]`, body, "and most are closed")
	now := time.Now().UTC()
	clitest.Eventually(t, "the history is read, and has a point that is not simulated", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts/history?step=1m&from="+now.Add(-time.Hour).Format(time.RFC3339))
		return body, code == 200 && regexp.MustCompile(`"position":"0:[1-9]`).MatchString(body)
	})
	_, body = clitest.Get(t, "http://"+httpAddress+"/v1/counts/history?region=seoul&from="+now.Add(-7*24*time.Hour).Format(time.RFC3339)+"&to="+now.Add(-6*24*time.Hour).Format(time.RFC3339))
	require.Equal(t, 288, strings.Count(body, `"live":`), "the same weekday of last week, in steps of five minutes: %s", body)
	require.NotContains(t, body, `"live":0`)
	require.Equal(t, 288, strings.Count(body, `"promises":`))
	clitest.Eventually(t, "promises in every state", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts?promises=true")
		return body, len(regexp.MustCompile(`"(with_promise|overdue|at_risk|on_time|late)":[1-9]`).FindAllString(body, -1)) == 5
	})
	require.Contains(t, out.String(), "# includes 8 days of simulated history\n")
	broker := regexp.MustCompile(`DELIVERYSTAT_KAFKA_BROKERS=\S+`).FindAllString(out.String(), -1)
	require.Len(t, broker, 1)
	for region, want := range map[string]string{
		"Seoul": "", "jejju": "deliverystat: warning: the threshold is set, but the latest history record has no delivery with region=jejju\n",
	} {
		set := clitest.InvokeWith(t, broker, "rules", "set", "stuck-after", "all=2h", "--where=region="+region, "--by=test")
		require.Equal(t, 0, set.Code, set.Stderr)
		require.Equal(t, want, set.Stderr)
	}
	directories, err := filepath.Glob(filepath.Join(temp, "deliverystat-demo-*"))
	require.NoError(t, err)
	require.Len(t, directories, 1, "one directory while it runs")
	ended := stop()
	require.Equal(t, 0, ended.Code, ended.Stderr)
	require.Empty(t, ended.Stderr)
	require.Contains(t, out.String(), "http://"+httpAddress+"/\n")
	require.Contains(t, out.String(), "curl -s http://"+httpAddress+"/v1/counts\n")
	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	require.Empty(t, left)
}

// One's own events, some of them broken: what was rejected is said with the
// first line, and the service goes on serving.
func TestDemoReportsTheResultsOfYourEvents(t *testing.T) {
	testtier.Slow(t)
	path := filepath.Join(t.TempDir(), "events.jsonl")
	clitest.WriteFile(t, path, strings.Join([]string{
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
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)

	out, stop := clitest.Background(t, "demo", "--events="+path, "--http-address="+httpAddress, "--admin-address="+admin)

	clitest.Eventually(t, "the report", func() (string, bool) {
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
		"Unrecognized statuses are counted as UNKNOWN (1 of them), unless they follow an outcome; map them in a profile (--profile, see profile propose):",
		`    "SOMETHING_NEW": 1, the first in line 6`,
		"Deliveries by status:",
		"  live: UNKNOWN 1, PICKED_UP 1",
		"  closed: none",
		"",
	}, "\n"), regexp.MustCompile(`(line 9: ).*`).ReplaceAllString(report, "${1}DETAIL"))
	clitest.Eventually(t, "the counts", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
		return body, strings.Contains(body, `"UNKNOWN":1`) && strings.Contains(body, `"PICKED_UP":1`) && strings.Contains(body, `"live":2`)
	})
	clitest.Eventually(t, "the list", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/deliveries?status=UNKNOWN&older_than=1h")
		return body, strings.Contains(body, `"delivery_id":"D-3"`) && strings.Contains(body, `"total":1,`)
	})
	take, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+httpAddress+"/v1/deliveries/D-3/taken", strings.NewReader(`{"by":"Kim"}`))
	require.NoError(t, err)
	taken, err := http.DefaultClient.Do(take)
	require.NoError(t, err)
	require.NoError(t, taken.Body.Close())
	require.Equal(t, http.StatusOK, taken.StatusCode)
	_, body := clitest.Get(t, "http://"+httpAddress+"/v1/deliveries?taken_by=kim")
	require.Contains(t, body, `"by":"Kim"`, "found in any letter case, and shown as it was given")
	require.Contains(t, body, `"compared_at":null`, "a file has no database")
	require.NotContains(t, out.String(), "simulated")
	require.Equal(t, 0, stop().Code)
}

func TestDemoNamesAFileThatIsNotThere(t *testing.T) {
	got := clitest.Invoke(t, "demo", "--events=/none/at/all", "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0")

	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --events: open /none/at/all: no such file or directory"}, got.Lines())
}

// The events of a vendor and the statuses of its profile, in the whole service.
func TestDemoTakesAProfile(t *testing.T) {
	testtier.Slow(t)
	dir := t.TempDir()
	events := filepath.Join(dir, "events.jsonl")
	const easypost = `{"description":"KIND","id":"evt_N","result":{"id":"trk_ID","status":"STATUS","updated_at":"2024-04-26T19:2N:46Z","carrier":"UPS"}}`
	line := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(easypost) }
	clitest.WriteFile(t, events, strings.Join([]string{
		line("KIND", "tracker.created", "ID", "1", "STATUS", "unknown", "N", "1"),
		line("KIND", "tracker.updated", "ID", "1", "STATUS", "out_for_delivery", "N", "3"),
		line("KIND", "tracker.updated", "ID", "1", "STATUS", "in_transit", "N", "2"),
		line("KIND", "tracker.updated", "ID", "2", "STATUS", "return_to_sender", "N", "1"),
		line("KIND", "batch.updated", "ID", "2", "STATUS", "purchased", "N", "2"),
		`{"description":"tracker.updated","result":{"id":"trk_3"}}`,
	}, "\n"))
	config := filepath.Join(dir, "config.yaml")
	clitest.WriteFile(t, config, "profile: easypost-v2\nevents: "+events+"\n")
	httpAddress := clitest.FreeAddress(t)

	out, stop := clitest.Background(t, "demo", "--config="+config, "--http-address="+httpAddress, "--admin-address="+clitest.FreeAddress(t))

	clitest.Eventually(t, "the report", func() (string, bool) {
		return out.String(), strings.Contains(out.String(), "missing_field: 1, the first in line 6: status is missing")
	})
	for _, want := range []string{"applied      3", "stale        1", "ignored      1", "dead_letter  1"} {
		require.Contains(t, out.String(), want)
	}
	clitest.Eventually(t, "the counts", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
		return body, strings.Contains(body, `{"counts":{"UNKNOWN":0,"PRE_TRANSIT":0,"IN_TRANSIT":0,"OUT_FOR_DELIVERY":1,"AVAILABLE_FOR_PICKUP":0},"live":1,`+
			`"closed":{"DELIVERED":0,"RETURN_TO_SENDER":1,"FAILURE":0,"CANCELLED":0,"ERROR":0,"ABANDONED":0}`)
	})
	_, body := clitest.Get(t, "http://"+httpAddress+"/v1/statuses")
	var response struct {
		Statuses []struct {
			Name    string
			Aliases []string
			Labels  map[string]string
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	require.Len(t, response.Statuses, 11)
	require.Equal(t, "OUT_FOR_DELIVERY", response.Statuses[3].Name)
	require.Equal(t, []string{"out_for_delivery"}, response.Statuses[3].Aliases)
	require.Equal(t, "배송 출발", response.Statuses[3].Labels["ko"])
	require.Equal(t, 0, stop().Code)
}

// Simulated events fit a profile that only adds other names.
func TestDemoSimulatesUnderAProfileWithTheSameStatuses(t *testing.T) {
	testtier.Slow(t)
	httpAddress := clitest.FreeAddress(t)

	_, stop := clitest.Background(t, "demo", "--profile=korean", "--rate=500", "--http-address="+httpAddress, "--admin-address="+clitest.FreeAddress(t))

	clitest.Eventually(t, "deliveries are counted", func() (string, bool) {
		_, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts")
		return body, counted.MatchString(body)
	})
	_, body := clitest.Get(t, "http://"+httpAddress+"/v1/statuses")
	require.Contains(t, body, `"배차완료"`)
	require.Equal(t, 0, stop().Code)
}

func TestConnectionVariablesMatterOnlyWithATopic(t *testing.T) {
	t.Parallel()
	env := []string{"DELIVERYSTAT_KAFKA_TLS_ENABLE=maybe", "DELIVERYSTAT_KAFKA_BROKERS=" + clitest.FreeAddress(t)}

	withFile := clitest.InvokeWith(t, env, "demo", "--events=absent.jsonl")
	require.Contains(t, withFile.Stderr, "absent.jsonl", "the command has run")

	withTopic := clitest.InvokeWith(t, env, "demo", "--topic=orders")
	require.Equal(t, 2, withTopic.Code)
	require.Contains(t, withTopic.Stderr, "DELIVERYSTAT_KAFKA_TLS_ENABLE")
}
