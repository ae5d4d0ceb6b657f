package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/schemas"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors"
)

// manual returns the README and the pages of docs.
func manual(t *testing.T) string {
	t.Helper()
	pages, err := filepath.Glob(filepath.Join("..", "..", "docs", "*", "*.md"))
	require.NoError(t, err)
	require.NotEmpty(t, pages)
	var all strings.Builder
	for _, path := range append(pages, filepath.Join("..", "..", "README.md")) {
		page, err := os.ReadFile(path)
		require.NoError(t, err)
		all.Write(page)
	}
	return all.String()
}

// A demo responds to every URL in the manual as the manual says.
func TestRequestsOfTheManualSucceed(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)
	started, day := time.Now(), ""
	// The manual has a request with max_staleness, so the demo must keep up with the rate, also with the race detector.
	_, log, stop := clitest.Logged(t, "demo", "--rate=50", "--audit-interval=1s", "--http-address="+httpAddress, "--admin-address="+admin)
	clitest.Eventually(t, "a delivery with the number of the manual", func() (string, bool) {
		var code int
		var body string
		// The ID has the day on which the delivery was created, and midnight may have passed since the start.
		for _, created := range []time.Time{started, time.Now()} {
			day = created.UTC().Format("20060102")
			code, body = clitest.Get(t, "http://"+httpAddress+"/v1/deliveries/D-"+day+"-000042")
			if code == http.StatusOK {
				return day, true
			}
		}
		return fmt.Sprintf("on %s: %d %s\n%s", day, code, body, log), false
	})
	clitest.Eventually(t, "lists", func() (string, bool) { // they come last
		code, body := clitest.Get(t, "http://"+httpAddress+"/v1/deliveries?limit=1")
		return body, code == http.StatusOK
	})
	clitest.Eventually(t, "the history is read", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+httpAddress+"/v1/counts/history")
		return body, code == http.StatusOK
	})
	clitest.AwaitReady(t, admin)
	asked := 0
	for _, line := range regexp.MustCompile(`(?m)^ *curl .*$`).FindAllString(manual(t), -1) {
		if strings.Contains(line, "$CONNECT") {
			continue // a request to Kafka Connect
		}
		line = strings.NewReplacer("$(date -u +%Y%m%d)", day, "//replica-0:", "//127.0.0.1:").Replace(line)
		target := regexp.MustCompile(`http://127[^'" ]*`).FindString(line)
		require.NotEmpty(t, target, line)
		target = strings.NewReplacer("127.0.0.1:8080", httpAddress, "127.0.0.1:8081", admin, "CURSOR", "").Replace(target)
		if strings.HasSuffix(target, "&cursor=") { // whose cursor is that of the line before
			var page struct {
				Next *string `json:"next_cursor"`
			}
			question := strings.NewReplacer("&cursor=", "", "older_than=30m", "older_than=0s").Replace(target)
			clitest.Eventually(t, "a second page", func() (string, bool) {
				_, body := clitest.Get(t, question)
				require.NoError(t, json.Unmarshal([]byte(body), &page))
				return body, page.Next != nil
			})
			target = question + "&cursor=" + *page.Next
		}
		asked++
		method, body := http.MethodGet, ""
		if m := regexp.MustCompile(` -X (\w+) `).FindStringSubmatch(line); m != nil {
			method = m[1]
		}
		if m := regexp.MustCompile(` -d '([^']*)'`).FindStringSubmatch(line); m != nil {
			body = m[1]
		}
		request, err := http.NewRequestWithContext(t.Context(), method, target, strings.NewReader(body))
		require.NoError(t, err)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		first := make([]byte, 64)
		n, err := response.Body.Read(first)
		require.Equal(t, http.StatusOK, response.StatusCode, "%s: %s", line, first[:n])
		require.NotZero(t, n, "%s: %v", line, err)
		require.NoError(t, response.Body.Close())
	}
	require.NotZero(t, asked)
	clitest.Eventually(t, "an audit and a round of notifications have ended", func() (string, bool) {
		_, metrics := clitest.Get(t, "http://"+admin+"/metrics")
		for _, series := range []string{"audit_last_success_timestamp_seconds ", "notifications_open{", "notification_source_lag_seconds{"} {
			if !strings.Contains(metrics, "\ndeliverystat_"+series) {
				return metrics, false
			}
		}
		requireDocumented(t, metrics)
		return "", true
	})
	http.DefaultClient.CloseIdleConnections()
	require.Equal(t, 0, stop().Code)
}

// requireDocumented demands that docs/reference/metrics.md has the metrics that a demo exports, those
// that a demo has not, and no others.
func requireDocumented(t *testing.T, exported string) {
	t.Helper()
	want := map[string]bool{"deliverystat_standby_remaining_records": true, "deliverystat_source_lag_records": true, "deliverystat_source_newest_event_timestamp_seconds": true}
	for _, family := range regexp.MustCompile(`(?m)^# TYPE (deliverystat_\w+)`).FindAllStringSubmatch(exported, -1) {
		want[family[1]] = true
	}
	want["deliverystat_source_silent"] = true                                                  // it needs two days of past
	for _, name := range []string{"differences", "repaired", "overdue", "timestamp_seconds"} { // the demo may not have recorded its comparison yet
		want["deliverystat_comparison_"+name] = true
	}
	sources := prometheus.NewRegistry()
	processors.NewSourceMetrics(sources, []string{"orders"}, processors.NewMetrics(nil, model.BuiltinLifecycle()))
	schemas.New(schemas.Options{Sources: []string{"orders"}, Registerer: sources})
	families, err := sources.Gather()
	require.NoError(t, err)
	for _, family := range families {
		want[family.GetName()] = true
	}
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "metrics.md"))
	require.NoError(t, err)
	got := map[string]bool{}
	for line := range strings.Lines(string(page)) {
		if cells := strings.Split(line, "|"); len(cells) > 2 {
			for _, name := range regexp.MustCompile(`deliverystat_\w+`).FindAllString(cells[1], -1) {
				got[name] = true
			}
		}
	}
	require.Equal(t, want, got)
}

// The manual explains the cause of each rejection reason.
func TestManualExplainsEachReason(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "rejected-events.md"))
	require.NoError(t, err)
	for _, reason := range model.Reasons() {
		require.Contains(t, string(page), "\n| `"+string(reason)+"` |")
	}
}
