package api_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestCountsHaveEveryStatusInLifecycleOrder(t *testing.T) {
	t.Parallel()
	a := get(t, newWorld(t).api(t), "/v1/counts")
	require.Equal(t, http.StatusOK, a.StatusCode)
	//nolint:testifylint // the bytes: statuses keep the order of the lifecycle
	require.Equal(t, `{"counts":{"UNKNOWN":0,"CREATED":3,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":1,"DELIVERING":0,"RETURNING":0},`+
		`"live":4,"closed":{"DELIVERED":10,"CANCELLED":1,"RETURNED":0,"FAILED":0,"ABANDONED":0},"closed_window_seconds":86400,"closed_since":null,`+
		`"as_of":{"position":"0:1042,1:998,2:17","event_time":"2026-11-30T01:00:00.123456Z","lag_records":0,"staleness_seconds":0.04,`+
		`"stale":false,"replica":"deliverystat-0","rejected_events":0,"compared_at":null}}`+"\n", string(a.body))
	require.Equal(t, "application/json", a.Header.Get("Content-Type"))
	require.Equal(t, "0.04", a.Header.Get("Deliverystat-Staleness-Seconds"))
	require.Equal(t, "no-cache", a.Header.Get("Cache-Control"))
	require.Equal(t, "nosniff", a.Header.Get("X-Content-Type-Options"))
}

// If every record of a topic is rejected, the counts are exact but misleading.
func TestCountsWarnWhenMostEventsAreRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	rejected := snapshot()
	rejected.Rejections = []model.Rejection{{Reason: model.KeyMismatch, Share: 1}, {Source: "주문", Reason: model.MissingField, Share: 0.501}}
	w.counts.set(rejected)
	a := w.api(t)
	described := warnings.Of(&warnings.Facts{Counts: rejected})
	for _, path := range []string{"/v1/counts", "/v1/counts?region=seoul", "/v1/counts?by=region", "/v1/counts/CREATED"} {
		require.Equal(t, []any{
			map[string]any{
				"type": "events_refused", "reason": "key_mismatch", "share": 1.0,
				"detail": described[0].Detail,
			},
			map[string]any{
				"type": "events_refused", "source": "주문", "reason": "missing_field", "share": 0.51,
				"detail": described[1].Detail,
			},
		}, get(t, a, path).object(t)["warnings"], path)
	}
	w.counts.set(moved(18))
	require.NotContains(t, get(t, a, "/v1/counts").object(t), "warnings")
}

func TestCountsOfOneValue(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		query, counts string
	}{
		{"region=seoul", `"CREATED":2,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":0,"DELIVERING":0,"RETURNING":0},"live":2,"closed":{"DELIVERED":9,"CANCELLED":0,`},
		{"region=busan+%26+%EB%B6%80%EC%82%B0", `"CREATED":0,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":1,"DELIVERING":0,"RETURNING":0},"live":1,"closed":{"DELIVERED":1,"CANCELLED":1,`},
		{"region=", `"CREATED":1,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":0,"DELIVERING":0,"RETURNING":0},"live":1,"closed":{"DELIVERED":0,"CANCELLED":0,`},
		{"region=atlantis", `"CREATED":0,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":0,"DELIVERING":0,"RETURNING":0},"live":0,"closed":{"DELIVERED":0,"CANCELLED":0,`},
		{"service=seoul", `"CREATED":0,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":0,"DELIVERING":0,"RETURNING":0},"live":0,"closed":{"DELIVERED":0,"CANCELLED":0,`},
	} {
		a := get(t, newWorld(t).api(t), "/v1/counts?"+tt.query)
		require.Equal(t, http.StatusOK, a.StatusCode, tt.query)
		require.True(t, strings.HasPrefix(string(a.body), `{"counts":{"UNKNOWN":0,`+tt.counts), "%s: %s", tt.query, a.body)
	}
}

func TestGroupsAddUpToTheTotal(t *testing.T) {
	t.Parallel()
	object := get(t, newWorld(t).api(t), "/v1/counts?by=region").object(t)
	groups := object["groups"].([]any)
	var values []string
	sum := map[string]float64{}
	add := func(object map[string]any) {
		for _, member := range []string{"counts", "closed"} {
			for status, n := range object[member].(map[string]any) {
				sum[status] += n.(float64)
			}
		}
		sum["live"] += object["live"].(float64)
	}
	for _, g := range groups {
		add(g.(map[string]any))
		values = append(values, g.(map[string]any)["region"].(string))
	}
	require.Equal(t, []string{"", "busan & 부산", "seoul"}, values)
	groupSum := sum
	sum = map[string]float64{}
	add(object)
	require.Equal(t, groupSum, sum)
	require.Equal(t, map[string]float64{
		"UNKNOWN": 0, "CREATED": 3, "ASSIGNED": 0, "PICKUP_REQUESTED": 0, "PICKED_UP": 1, "DELIVERING": 0, "RETURNING": 0,
		"DELIVERED": 10, "CANCELLED": 1, "RETURNED": 0, "FAILED": 0, "ABANDONED": 0, "live": 4,
	}, sum)

	require.Empty(t, get(t, newWorld(t).api(t), "/v1/counts?by=service").object(t)["groups"])
}

func TestGroupsNeedEqualSettings(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	mixed := snapshot()
	mixed.Uniform = false
	w.counts.set(mixed)
	for _, query := range []string{"?by=region", "?region=seoul", "/CREATED?region=seoul"} {
		requireProblem(t, get(t, w.api(t), "/v1/counts"+query), "groups-unavailable")
	}
	require.Equal(t, http.StatusOK, get(t, w.api(t), "/v1/counts").StatusCode)
}

func TestDuringARolloutOnlyANewDimensionIsUnavailable(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a, before := w.api(t), snapshot()
	before.Uniform, before.Dimensions = false, []string{"region"}
	w.counts.set(before)

	require.EqualValues(t, 2, get(t, a, "/v1/counts/CREATED?region=seoul").object(t)["count"])
	requireProblem(t, get(t, a, "/v1/counts?by=service"), "groups-unavailable")
	require.Equal(t, []any{"region"}, get(t, a, "/v1/statuses").object(t)["dimensions"])

	w.counts.set(snapshot())
	require.Equal(t, []any{"region", "service"}, get(t, a, "/v1/statuses").object(t)["dimensions"])
}

func TestCountOfOneStatus(t *testing.T) {
	t.Parallel()
	a := newWorld(t).api(t)
	for path, want := range map[string]int{
		"CREATED": 3, "PICKED_UP": 1, "UNKNOWN": 0, "DELIVERED": 10, "ABANDONED": 0,
		"%43REATED": 3, "CREATED?region=seoul": 2, "DELIVERED?region=seoul": 9, "DELIVERED?region=nowhere": 0,
	} {
		object := get(t, a, "/v1/counts/"+path).object(t)
		require.EqualValues(t, want, object["count"], path)
		name, _, _ := strings.Cut(strings.ReplaceAll(path, "%43", "C"), "?")
		require.Equal(t, name, object["status"])
		require.Equal(t, "0:1042,1:998,2:17", object["as_of"].(map[string]any)["position"])
	}
	for typed, name := range map[string]string{"created": "CREATED", "IN_TRANSIT": "DELIVERING"} {
		require.Equal(t, get(t, a, "/v1/counts/"+name).object(t), get(t, a, "/v1/counts/"+typed).object(t))
	}
	for _, path := range []string{"NOPE", "CREATED%2F", "streams"} {
		requireProblem(t, get(t, a, "/v1/counts/"+path), "unknown-status")
	}
}

// A partition may still count by the lifecycle of before.
func TestStatusesOutsideTheLifecycleAreCounted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	odd := snapshot()
	odd.All.Counts = append(odd.All.Counts,
		model.StatusCount{Status: "WAITING", Live: 2, Closed: 0}, model.StatusCount{Status: "LOST", Closed: 5},
		model.StatusCount{Status: "FAILED", Live: 7}, model.StatusCount{Status: "RETURNING", Closed: 6})
	w.counts.set(odd)
	object := get(t, w.api(t), "/v1/counts").object(t)
	counts, closed := object["counts"].(map[string]any), object["closed"].(map[string]any)
	require.EqualValues(t, 2, counts["WAITING"])
	require.EqualValues(t, 7, counts["FAILED"])
	require.EqualValues(t, 5, closed["LOST"])
	require.EqualValues(t, 6, closed["RETURNING"])
	require.EqualValues(t, 4+2+7, object["live"])
}

func TestAsOf(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		freshness freshnessResult
		eventTime int64
		want      string
		header    string
	}{
		{freshnessResult{12, 1500 * time.Microsecond, true}, eventTime, `"2026-11-30T01:00:00.123456Z","lag_records":12,"staleness_seconds":0.0015,"stale":false`, "0.0015"},
		{freshnessResult{0, 1500001 * time.Nanosecond, true}, model.None, `null,"lag_records":0,"staleness_seconds":0.001501,"stale":false`, "0.001501"},
		{freshnessResult{0, 30 * time.Second, true}, 1, `"1970-01-01T00:00:00.000000001Z","lag_records":0,"staleness_seconds":30,"stale":false`, "30"},
		{freshnessResult{0, 30*time.Second + 1, true}, 0, `"1970-01-01T00:00:00Z","lag_records":0,"staleness_seconds":30.000001,"stale":true`, "30.000001"},
		{freshnessResult{7, 0, false}, 0, `"1970-01-01T00:00:00Z","lag_records":7,"staleness_seconds":null,"stale":true`, ""},
		{freshnessResult{-1, 0, false}, 0, `"1970-01-01T00:00:00Z","lag_records":null,"staleness_seconds":null,"stale":true`, ""},
	} {
		w := newWorld(t)
		w.freshness.freshnessResult = tt.freshness
		s := snapshot()
		s.EventTime = tt.eventTime
		w.counts.set(s)
		a := get(t, w.api(t), "/v1/counts/CREATED")
		require.Equal(t, `{"status":"CREATED","count":3,"as_of":{"position":"0:1042,1:998,2:17","event_time":`+tt.want+`,"replica":"deliverystat-0","rejected_events":0,"compared_at":null}}`+"\n", string(a.body))
		require.Equal(t, tt.header, a.Header.Get("Deliverystat-Staleness-Seconds"))
	}
}

func TestMaxStaleness(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.freshness.staleness = 2 * time.Second
	require.Equal(t, http.StatusOK, get(t, w.api(t), "/v1/counts?max_staleness=2s").StatusCode)
	a := get(t, w.api(t), "/v1/counts?max_staleness=1999ms")
	requireProblem(t, a, "too-stale")
	require.Equal(t, "2", a.Header.Get("Deliverystat-Staleness-Seconds"))
	w.freshness.known = false
	requireProblem(t, get(t, w.api(t), "/v1/counts?max_staleness=1h"), "too-stale")
	requireProblem(t, get(t, w.api(t), "/v1/deliveries/D-1?max_staleness=1h"), "too-stale")
}

// On idle topics, the staleness is small enough only once the replica has fetched the end offsets again.
func TestMaxStalenessIsJudgedAfterARefresh(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/v1/counts", "/v1/counts/CREATED", "/v1/deliveries", "/v1/deliveries/D-1"} {
		w := newWorld(t)
		w.freshness.staleness = 900 * time.Millisecond
		var asked []time.Duration
		w.options.Refresh = func(_ context.Context, maxStaleness time.Duration) {
			asked = append(asked, maxStaleness)
			w.freshness.staleness = 2 * time.Millisecond
		}
		require.Equal(t, "0.9", get(t, w.api(t), path).Header.Get("Deliverystat-Staleness-Seconds"), path)
		require.Equal(t, "0.002", get(t, w.api(t), path+"?max_staleness=300ms").Header.Get("Deliverystat-Staleness-Seconds"), path)
		require.Equal(t, []time.Duration{300 * time.Millisecond}, asked, path)
	}
}

// A refresh may wait for an event, and then proves only the counts and rows that have the event.
func TestAResponseIsReadAfterTheRefresh(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/v1/counts", "/v1/counts/CREATED", "/v1/deliveries", "/v1/deliveries/D-1"} {
		w := newWorld(t)
		w.options.Refresh = func(context.Context, time.Duration) {
			newer := snapshot()
			newer.Position = at(1042, 998, 18)
			w.counts.set(newer)
			w.deliveries.set(at(-1, -1, 18))
		}
		require.Contains(t, string(get(t, w.api(t), path+"?max_staleness=300ms").body), `2:18"`, path)
	}
}

func TestARecoveryThatEndsDuringARequestDoesNotSkipItsPosition(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.counts.set(nil)
	w.options.Refresh = func(context.Context, time.Duration) { w.counts.set(snapshot()) }

	requireProblem(t, get(t, w.api(t), "/v1/counts?min_position=2:999&max_staleness=1s"), "recovering")
}

func TestReadsFailBeforeRecovery(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.counts.set(nil)
	w.deliveries.notReady = true
	for _, path := range []string{
		"/v1/counts", "/v1/counts?by=region", "/v1/counts?region=x", "/v1/counts/CREATED", "/v1/counts?min_position=7:1&wait=30s",
		"/v1/deliveries/D-1", "/v1/deliveries/D-1?min_position=7:1&wait=30s",
	} {
		a := get(t, w.api(t), path)
		requireProblem(t, a, "recovering")
		require.Equal(t, "2", a.Header.Get("Retry-After"))
	}
	incomplete := snapshot()
	incomplete.Complete = false
	w.counts.set(incomplete)
	requireProblem(t, get(t, w.api(t), "/v1/counts"), "recovering")

	require.Equal(t, http.StatusOK, get(t, w.api(t), "/v1/statuses").StatusCode)
	requireProblem(t, get(t, w.api(t), "/v1/counts?colour=red"), "invalid-parameters")
}

func TestManyValuesOfADimension(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := snapshot()
	for i := range 1000 {
		scope := fmt.Sprintf("service=s%d", i)
		s.Groups[scope] = model.ScopeCounts{Scope: scope, Counts: []model.StatusCount{{Status: "CREATED", Live: int64(i)}}}
	}
	w.counts.set(s)
	a := w.api(t)
	for range 2 {
		for i := range 1000 {
			require.EqualValues(t, i, get(t, a, fmt.Sprintf("/v1/counts/CREATED?service=s%d", i)).object(t)["count"])
		}
	}
}

// Live deliveries of several dimensions at once come from the rows, closed ones from none.
func TestCountsOfSeveralDimensionsAtOnce(t *testing.T) {
	t.Parallel()
	w := listWorld(t, 3)
	a := w.api(t)
	got := get(t, a, "/v1/counts?service=b&region=a&min_position=2:17")
	//nolint:testifylint // the bytes: statuses keep the order of the lifecycle
	require.Equal(t, `{"counts":{"UNKNOWN":0,"CREATED":0,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":3,"DELIVERING":0,"RETURNING":0},`+
		`"live":3,"closed":{},"closed_window_seconds":86400,"closed_since":null,"as_of":{"position":"0:1042,1:998,2:17","event_time":"2026-11-30T01:00:01.123456Z",`+
		`"lag_records":0,"staleness_seconds":0.04,"stale":false,"replica":"deliverystat-0","rejected_events":0,"compared_at":null}}`+"\n", string(got.body))
	both := append(where(model.Region, "a"), where(model.Service, "b")...)
	require.Equal(t, &model.LiveQuery{Where: both}, w.deliveries.asked)
	require.Equal(t, http.StatusNotModified, get(t, a, "/v1/counts?service=b&region=a&min_position=2:17", "If-None-Match", got.Header.Get("ETag")).StatusCode)

	one := get(t, a, "/v1/counts/PICKED_UP?region=a&service=b").object(t)
	delete(one, "as_of")
	require.Equal(t, map[string]any{"status": "PICKED_UP", "count": 3.0}, one)
	require.Equal(t, rowOf("").Status, *w.deliveries.asked.Status)
	w.deliveries.notReady = true
	requireProblem(t, get(t, a, "/v1/counts?region=a&service=b"), "recovering")
	require.Equal(t, http.StatusOK, get(t, a, "/v1/counts?region=a").StatusCode)
}

// The second stage may be stalled while the delivery table advances past a loss.
func TestResponsesFromRowsHaveTheWarningsOfTheRows(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.options.Incidents = func() []model.Incident {
		return []model.Incident{{Cause: model.CauseRetention, From: 4, To: 7, Count: 3}}
	}
	a := w.api(t)
	for _, target := range []string{"/v1/deliveries", "/v1/counts?region=seoul&service=bike"} {
		require.Contains(t, string(get(t, a, target).body), `"warnings":[{"type":"events_lost"`, target)
	}
	require.NotContains(t, get(t, a, "/v1/counts").object(t), "warnings", "the counts do not reflect that position yet")

	// Freshness accounts for the repair of a source only once the counts show it.
	skipped := snapshot()
	skipped.Incidents = []model.Incident{{Cause: model.CauseOffsetReset, Source: "orders", From: 1, To: 4, Count: 3}}
	w.options.Counts = newFakeCounts(skipped)
	require.Contains(t, string(get(t, w.api(t), "/v1/deliveries").body), `"type":"events_skipped"`)
}

type twoSources struct{}

func (twoSources) Of(model.Position) model.Freshness {
	return model.Freshness{Age: model.Age{Known: true}, Sources: []model.SourceFreshness{
		{Topic: "orders", State: model.SourceConsuming}, {Topic: "parcels", State: model.SourceConsuming},
	}}
}

func TestAsOfHasTheRejectedEventsAndTheNewestEventOfEachSource(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	counts := snapshot()
	counts.Rejected = []model.Rejected{
		{Reason: model.TooLate, Count: 1}, {Source: "orders", Reason: model.InvalidTime, Count: 600}, {Source: "orders", Reason: model.Unreadable, Count: 2},
	}
	counts.EventTimes = map[string]int64{"orders": time.Date(2026, 11, 30, 1, 0, 0, 0, time.UTC).UnixNano()}
	w.counts.set(counts)
	w.options.Sources = twoSources{}
	a := w.api(t)
	for _, path := range []string{"/v1/counts", "/v1/counts/CREATED", "/v1/deliveries"} {
		asOf := gjson.GetBytes(get(t, a, path).body, "as_of")
		require.EqualValues(t, 603, asOf.Get("rejected_events").Int(), path)
		require.JSONEq(t, `[{"reason":"late","count":1},{"source":"orders","reason":"invalid_time","count":600},{"source":"orders","reason":"unreadable","count":2}]`,
			asOf.Get("rejected").Raw)
		require.JSONEq(t, `[["2026-11-30T01:00:00Z",602],[null,0]]`, asOf.Get("sources.#.[event_time,rejected_events]").Raw)
	}
}
