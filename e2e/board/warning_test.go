//go:build e2e

package board_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
	"deliverystat/health/warnings"
)

// The events of a source never get to the input if they are rejected, and the board of
// every replica says so: also of one that reads no source.
func TestTheBoardWarnsOfRejectedSourceEvents(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: harness.Partitions}))
	d.Serve("one", "--roles=processors", "--sources="+source)
	r := d.Serve("two", "--roles=api", "--sources="+source)
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	waitShown(t, page, "that it is current", isCurrent)
	banner := func() string {
		text, err := browser.Eval[string](page, `(() => { const w = document.getElementById("warnings"); return w.hidden ? "" : w.textContent; })()`)
		require.NoError(t, err)
		return text
	}
	require.Empty(t, banner())

	for i := range 40 {
		record := d.Record(fmt.Sprintf("D-%d", i), "CREATED", i)
		record.Topic, record.Value = source, []byte(`{"state":"CREATED"}`)
		if d.Produce(record); i == 1 {
			harness.Eventually(t, "the board shows two strays", func() (string, bool) {
				text, err := browser.Eval[string](page, `document.getElementById("rejected").textContent`)
				require.NoError(t, err)
				return text, text == "· 2 rejected events"
			})
			require.Empty(t, banner())
			require.NoError(t, page.Screenshot("rejected-strays"))
		}
	}

	waitValue(t, page, texts("#state, #meanings li"), "May be wrong|40 events from "+source+" were rejected. Deliveries may be missing or out of date")
	waitText(t, page, "repairs", "40 events of source "+source+" were rejected (missing_field)")
	require.NoError(t, page.Screenshot("refused-en"))
	_, err := browser.Eval[bool](page, `(() => { const s = document.getElementById("language"); s.value = "ko"; return s.dispatchEvent(new Event("change", {bubbles: true})); })()`)
	require.NoError(t, err)
	harness.Eventually(t, "it warns in Korean", func() (string, bool) {
		return banner(), strings.Contains(banner(), "--profile로 필드 위치를")
	})
	require.NoError(t, page.Screenshot("refused-ko"))
	require.Empty(t, page.Problems())
}

// The counts do not change when a source is deleted, so the stream has to send the warning by itself.
func TestTheBoardSaysThatASourceIsGone(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	r := d.Serve("one", "--sources="+source)
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	waitShown(t, page, "that it is current", isCurrent)

	require.NoError(t, d.Client.DeleteTopic(t.Context(), source))

	waitValue(t, page, texts("#state, #meanings li"), "Not current|Events from "+source+" are not being read. Stuck and overdue may be too high")
	waitText(t, page, "repairs", source+" does not exist")
	requireAccessible(t, page)
	require.NoError(t, page.Screenshot("source-gone"))
	require.Empty(t, page.Problems())
}

// The input has had an event a minute for six hours, and none for half an hour.
func TestTheBoardIsAmberWhileANewFeedIsInterrupted(t *testing.T) {
	t.Parallel()
	f := scenario.NewFeed(t, false)
	f.SendBackdated(scenario.Orders("P", 360, 390*time.Minute, 29*time.Minute, ""))
	f.Start()
	f.Expect()
	page := openBoard(t, f.Replica, "?lang=en")

	waitValue(t, page, texts("#state, #meanings li")+`.replace(/\d+ min/, "30 min")`, "May be wrong|No events for 30 min. Stuck and overdue may be too high")
	requireAccessible(t, page)
	require.Contains(t, f.Run([]string{"warnings", "list"}).Stdout, "interrupted: topic "+f.ProducerTopic)

	f.MustRun([]string{"warnings", "acknowledge", scenario.SourceSilent})
	waitText(t, page, "state", "Current")
	require.Empty(t, page.Problems())
}

// A source has had an event a minute for four days, and none for three hours.
func TestTheBoardSaysThatAFeedHasStopped(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	source := d.Topic("orders")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	event := func(id, status string, at time.Time) kafka.Record {
		return kafka.Record{Topic: source, Timestamp: at, Value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q}`, id, status, at.Format(time.RFC3339))}
	}
	last := time.Now().Add(-3 * time.Hour)
	var past []kafka.Record
	for minutes := 4 * 24 * 60; minutes >= 0; minutes-- {
		status := "DELIVERED"
		if minutes < 30 {
			status = "PICKED_UP"
		}
		past = append(past, event(fmt.Sprint("D-", minutes), status, last.Add(-time.Duration(minutes)*time.Minute)))
	}
	d.Produce(past...)
	r := d.Serve("one", "--sources="+source)
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	// The minutes of the age depend on how long the test takes.
	header := texts("#state, #last-event, #meanings li, #warnings summary") + `.replace(/ \d+ min/g, "")`

	waitValue(t, page, header, "May be wrong|· last event 3 h ago|No events from "+source+" for 3 h. Stuck and overdue may be too high|Details")
	waitText(t, page, "announcement", "May be wrong. No events from "+source)
	waitText(t, page, "stuck-total", "30")
	metrics, err := r.Metrics(t.Context())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{source: 1}, metrics.By("deliverystat_source_silent", "source"))
	require.NoError(t, page.Screenshot("silent"))

	waitValue(t, page, `document.getElementById("repairs").checkVisibility()`, "false")
	click(t, page, "#warnings summary")
	waitValue(t, page, `document.getElementById("repairs").innerText.includes("the newest event of source `+source+`")`, "true")
	requireAccessible(t, page)

	d.Produce(event("D-0", "DELIVERED", time.Now()))
	waitValue(t, page, texts("#state, #meanings li"), "May be wrong|Events from "+source+" are missing after an outage. Live, stuck and overdue may be too high")

	var backlog []kafka.Record
	for minutes := 1; minutes < 180; minutes++ {
		record := event(fmt.Sprint("late-", minutes), "DELIVERED", last.Add(time.Duration(minutes)*time.Minute))
		record.Timestamp = time.Now()
		backlog = append(backlog, record)
	}
	d.Produce(backlog...)
	waitValue(t, page, `[document.getElementById("state").textContent, document.getElementById("warnings").hidden, document.body.classList.contains("doubtful")]`, "Current,true,false")
	waitValue(t, page, `/^· last event \d+ s ago$/.test(document.getElementById("last-event").textContent)`, "true")
	require.Empty(t, page.Problems())
}

// The page gets its stream from the test, because no deployment has all these warnings at once.
func TestWarningsOnTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region")
	harness.AwaitReady(t, r)
	for i := range 40 {
		d.Produce(d.Record(fmt.Sprint("D-", i), "PICKED_UP", i))
	}
	type object = map[string]any
	silent := object{"type": "source_silent", "source": "orders", "detail": "check the producer"}
	streams := map[string][]object{
		"one":     {silent},
		"request": {{"type": "too_many_values"}, {"type": "values_left_out"}, {"type": "unknown_value", "reason": "service"}},
		"several": {
			{"type": "events_refused", "source": "couriers", "reason": "invalid_time", "count": 1200, "detail": strings.Repeat("a long repair ", 30)},
			{"type": "field_missing", "source": "orders", "reason": "absent", "field": "region", "detail": "map it"},
			{"type": "field_missing", "reason": "absent", "field": "promised_by", "detail": "map it"},
			{"type": "field_missing", "reason": "unreadable", "field": "promised_by", "detail": "set the zone"},
			silent,
			{"type": "of_a_later_release", "detail": "its repair"},
		},
	}
	page := openBoard(t, r, "")
	open := func(t *testing.T, stream, query string) {
		t.Helper()
		silent["event_time"] = time.Now().Add(-45 * time.Minute)
		counts, err := json.Marshal(object{
			"live": 40, "counts": object{"PICKED_UP": 40}, "closed": object{}, "warnings": streams[stream],
			"as_of": object{"position": "0:40", "event_time": time.Now(), "staleness_seconds": 0.1}, // as after a correction
		})
		require.NoError(t, err)
		ingress := behindIngress(t, r, func(w http.ResponseWriter, q *http.Request, service http.Handler) {
			if q.URL.Path != "/v1/counts/stream" {
				service.ServeHTTP(w, q)
				return
			}
			for tick := time.Tick(time.Second); q.Context().Err() == nil; <-tick {
				_, _ = fmt.Fprintf(w, "event: counts\ndata: %s\n\n", counts) // a closed page ends the loop
				_ = http.NewResponseController(w).Flush()
			}
		})
		t.Cleanup(func() { _ = page.Go("about:blank") }) // the proxy waits for its streams
		require.NoError(t, page.Go(ingress+"/?"+query))
		waitText(t, page, "total", "40")
	}
	const tooHigh = ". Stuck and overdue may be too high"

	t.Run("the age ticks, and is not that of a correction", func(t *testing.T) {
		open(t, "one", "lang=en")
		waitValue(t, page, texts("#state, #last-event, #meanings li"), "May be wrong|· last event 45 min ago|No events from orders for 45 min"+tooHigh)
		require.NoError(t, page.Screenshot("warning-one"))
		do(t, page, `const now = Date.now; Date.now = () => now() + 3600e3`)
		waitValue(t, page, `/^No events from orders for 1 h 4\d min/.test(document.getElementById("meanings").textContent)`, "true")
	})
	t.Run("warnings about a request leave the counts current", func(t *testing.T) {
		open(t, "request", "lang=en")
		waitValue(t, page, texts("#state, #meanings li"), "Current")
	})
	t.Run("each type has its own words in both languages", func(t *testing.T) {
		open(t, "one", "")
		types, err := json.Marshal(append(warnings.Types(), "of_a_later_release"))
		require.NoError(t, err)
		for _, language := range []string{"en", "ko"} {
			all, err := browser.Eval[[]string](page, fmt.Sprintf(`Promise.all([import("/board/warnings.js"), import("/board/words.js")]).then(([{meaning}, {Words}]) =>
				[...new Set(%s.map((type) => meaning({type, count: 3, field: "region", event_time: "2026-01-01T00:00:00Z"}, new Words(%q), Date.now())))])`, types, language))
			require.NoError(t, err)
			require.Len(t, all, len(warnings.Types())+1)
			for _, text := range all {
				require.Regexp(t, `^[^{}]+\. [^{}]+$`, text, "a cause and its effect")
			}
		}
	})
	t.Run("wrong keys give one message", func(t *testing.T) {
		open(t, "one", "")
		shown, err := browser.Eval[[]string](page, `import("/board/warnings.js").then(({aboutCounts}) => aboutCounts([
			{type: "events_refused", reason: "key_mismatch", count: 10}, {type: "events_refused", reason: "unreadable", count: 3},
			{type: "events_misplaced", reason: "key_mismatch", count: 10}]).map(({type, reason}) => type + "/" + reason))`)
		require.NoError(t, err)
		require.Equal(t, []string{"events_refused/unreadable", "events_misplaced/key_mismatch"}, shown)
	})
	t.Run("several", func(t *testing.T) {
		lines := strings.Replace(texts("#meanings li"), "textContent", `textContent.replace(/4\d/, "45")`, 1)
		want := []string{
			"No events from orders for 45 min" + tooHigh,
			"1,200 events from couriers were rejected. Deliveries may be missing or out of date",
			"“Region” is missing in events from orders. Filters and the overview may be too low",
			"Promised times are missing. Overdue and at risk may be too low",
			"The service reports a problem. Tell your platform team",
		}
		for name, view := range map[string]struct {
			width, height int64
			query, want   string
		}{
			"desk":  {1440, 900, "lang=en", strings.Join(want[:4], "|") + "|1 more warning"},
			"phone": {390, 844, "lang=en&theme=dark", strings.Join(want[:2], "|") + "|3 more warnings"},
			"wall":  {1920, 1080, "lang=en&wall=1&theme=dark", strings.Join(want, "|")},
			"korean": {390, 844, "lang=ko", "45분째 orders의 이벤트가 없습니다. 정체와 지연이 실제보다 많을 수 있습니다|" +
				"couriers의 이벤트 1,200건이 거부되었습니다. 배달이 빠졌거나 이전 상태일 수 있습니다|그 외 경고 3건"},
		} {
			t.Run(name, func(t *testing.T) {
				require.NoError(t, page.Size(view.width, view.height))
				open(t, "several", view.query)
				waitValue(t, page, lines, view.want)
				waitText(t, page, "list", "D-")
				require.NoError(t, page.Screenshot("warnings-"+name))

				// At the end of the page, the warnings are in sight and leave most of the screen to the list.
				waitValue(t, page, `(() => { scrollTo(0, 1e6); const {top, bottom} = document.getElementById("warnings").getBoundingClientRect();
					return [top >= 0, bottom < innerHeight / 5, document.documentElement.scrollWidth <= innerWidth]; })()`, "true,true,true")

				do(t, page, `scrollTo(0, 0); document.querySelector("#warnings details").open = true`)
				waitValue(t, page, `document.querySelectorAll("#repairs li").length`, "6")
				require.NoError(t, page.Screenshot("warnings-details-"+name))
				broken, err := page.Axe()
				require.NoError(t, err)
				require.Empty(t, broken)
			})
		}
	})
	require.Empty(t, page.Problems())
}
