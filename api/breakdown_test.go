package api_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/views/history"
)

// statsIn returns the status statistics of deliveries in CREATED and in ASSIGNED.
func statsIn(created, assigned model.Stays) []model.Stays {
	stats := make([]model.Stays, model.BuiltinLifecycle().Len())
	stats[1], stats[2] = created, assigned
	return stats
}

func worldWithGroups(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.options.Groups = func(_ context.Context, q *model.GroupQuery) (model.LiveGroups, bool) {
		out := model.LiveGroups{
			All: statsIn(model.Stays{Live: 25, Stuck: 6, Median: 60, P90: 600}, model.Stays{Live: 7, Stuck: 1, Median: 5, P90: 9}),
			At:  model.Reflected{Position: at(1, 2, 3), EventTime: eventTime},
		}
		if q.By != nil {
			out.By = [][]model.LiveGroup{{
				{Values: [2]string{"r-10"}, Stays: statsIn(model.Stays{Live: 20, Stuck: 3, Median: 50, P90: 700}, model.Stays{})},
				{Values: [2]string{"R-9"}, Stays: statsIn(model.Stays{Live: 1, Stuck: 1, Median: 90, P90: 90}, model.Stays{Live: 1})},
				{Values: [2]string{"r-2"}, Stays: statsIn(model.Stays{Live: 4, Stuck: 2, Median: 70, P90: 80}, model.Stays{})},
				{Values: [2]string{""}, Stays: statsIn(model.Stays{}, model.Stays{Live: 6, Stuck: 1, Median: 5, P90: 9})},
			}}
		}
		return out, true
	}
	return w
}

func TestGroupsAreOrderedSearchedAndPaged(t *testing.T) {
	t.Parallel()
	a := worldWithGroups(t).api(t)
	for query, want := range map[string][]string{
		"stuck=true":                                       {"", "R-9", "r-10", "r-2"},
		"stuck=true&order=natural":                         {"", "R-9", "r-2", "r-10"},
		"stuck=true&order=live":                            {"r-10", "", "r-2", "R-9"},
		"stuck=true&order=live&order_status=ASSIGNED":      {"", "R-9", "r-2", "r-10"},
		"stuck=true&order=stuck":                           {"r-10", "r-2", "", "R-9"},
		"stuck=true&order=stuck_share":                     {"r-2", "R-9", "", "r-10"},
		"stuck=true&order=stuck_share&min_live=15":         {"r-10", "r-2", "", "R-9"},
		"durations=true&order=median&order_status=CREATED": {"R-9", "r-2", "r-10", ""},
		"durations=true&order=p90&order_status=CREATED":    {"r-10", "R-9", "r-2", ""},
		"stuck=true&search=+R-":                            {"R-9", "r-10", "r-2"},
		"order=live":                                       {"seoul", "", "busan & 부산"},
		"order=live&order_status=PICKED_UP&stuck=false":    {"busan & 부산", "", "seoul"},
	} {
		var got []string
		for cursor := ""; ; {
			page := get(t, a, "/v1/counts?by=region&limit=2&"+query+cursor).object(t)
			require.EqualValues(t, len(want), page["total_groups"], "%s: %v", query, page)
			for _, g := range page["groups"].([]any) {
				got = append(got, g.(map[string]any)["region"].(string))
			}
			if page["next_cursor"] == nil {
				break
			}
			cursor = "&cursor=" + page["next_cursor"].(string)
			requireProblem(t, get(t, a, "/v1/counts?by=service&limit=2&"+query+cursor), "invalid-parameters")
		}
		require.Equal(t, want, got, query)
	}
	require.NotContains(t, get(t, a, "/v1/counts?by=region").object(t), "next_cursor")
}

func TestStuckCountsAndDurationsNowAndInTheHistory(t *testing.T) {
	t.Parallel()
	w, past := worldWithGroups(t), &history.History{}
	then := time.Now().Add(-7*24*time.Hour - 2*time.Minute).Truncate(time.Minute).UTC()
	recorded := model.NewScopeStays(w.options.Lifecycle, statsIn(model.Stays{Live: 3, Stuck: 2, Median: 30, P90: 40}, model.Stays{}))
	counts := []model.StatusCount{{Status: "CREATED", Live: 3}}
	record := model.PastCounts{Position: at(1, 1, 1), Scopes: []model.ScopeCounts{{Counts: counts}, {Scope: "region=r-2", Counts: counts}}}
	require.NoError(t, past.Add(then.Add(time.Minute), stored.AppendPastCounts(nil, &record))) // as an older release writes it
	record.Stays = []model.ScopeStays{recorded, recorded}
	require.NoError(t, past.Add(then, stored.AppendPastCounts(nil, &record)))
	w.options.History = loadedHistory{past}
	a := w.api(t)
	asJSON := func(v any) string {
		b, err := json.Marshal(v)
		require.NoError(t, err)
		return string(b)
	}

	now := get(t, a, "/v1/counts?by=region&stuck=true&durations=true&order=stuck&limit=2").object(t)
	require.Equal(t, "32 7 "+then.Format(time.RFC3339), fmt.Sprint(now["live"], now["stuck_total"], " ", now["last_week_at"]))
	groups := now["groups"].([]any)
	require.NotContains(t, groups[0], "durations_last_week", "not recorded is not zero")
	const others = `"UNKNOWN":0,"ASSIGNED":0,"PICKUP_REQUESTED":0,"PICKED_UP":0,"DELIVERING":0,"RETURNING":0`
	require.JSONEq(t, `{"region":"r-2","counts":{"CREATED":4,`+others+`},"live":4,"closed":{},"stuck":{"CREATED":2,`+others+`},"stuck_total":2,
		"durations":{"CREATED":{"median_seconds":70,"p90_seconds":80}},"durations_last_week":{"CREATED":{"median_seconds":30,"p90_seconds":40}}}`, asJSON(groups[1]))
	require.NotContains(t, string(get(t, a, "/v1/counts?by=region&service=a&durations=true").body), "durations_last_week", "the history has no combinations")

	minute := get(t, a, "/v1/counts?by=region&stuck=true&at="+then.Format(time.RFC3339)).object(t)
	require.EqualValues(t, 2, minute["groups"].([]any)[0].(map[string]any)["stuck_total"])
	requireProblem(t, get(t, a, "/v1/counts?stuck=true&at="+then.Add(time.Minute).Format(time.RFC3339)), "no-history")
	points := get(t, a, "/v1/counts/history?region=r-2&durations=true&step=1m&from="+then.Format(time.RFC3339)+"&to="+then.Add(time.Hour).Format(time.RFC3339)).object(t)["points"].([]any)
	require.EqualValues(t, 2, points[0].(map[string]any)["stuck_total"])
	require.JSONEq(t, `{"CREATED":{"median_seconds":30,"p90_seconds":40}}`, asJSON(points[0].(map[string]any)["durations"]))
	require.NotContains(t, points[1], "stuck")
}

type loadedHistory struct{ *history.History }

func (loadedHistory) Read() bool { return true }

func TestInvalidCombinationsOfGroupsAndClosedLists(t *testing.T) {
	t.Parallel()
	a := worldWithGroups(t).api(t)
	for target, want := range map[string]string{
		"counts?limit=5":                                      "limit: requires by",
		"counts?by=region&order=stuck":                        "order: stuck requires stuck=true",
		"counts?by=region&order=p90&durations=true":           "order: p90 requires durations=true and order_status",
		"counts?by=region&order=live&order_status=FAILED":     `order_status: "FAILED" is not a live status`,
		"counts?stuck=yes":                                    "stuck: must be true or false",
		"counts?stuck=true&closed_since=2026-11-30T00:00:00Z": "closed_since: cannot be combined with stuck",
		"deliveries?status=FAILED&stuck=true":                 "stuck: applies only to live deliveries",
		"deliveries?status=CREATED&closed=true":               "closed: contradicts status=CREATED",
		"deliveries?closed=true&order=since":                  "order: must be id or closed_at",
		"deliveries?closed_since=2026-11-30T00:00:00Z":        "closed_since: requires closed=true",
	} {
		require.Contains(t, requireProblem(t, get(t, a, "/v1/"+target), "invalid-parameters")["detail"], want)
	}
}

func TestAListOfClosedDeliveriesCannotStartBeforeTheKeptPeriod(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.options.KeptSince = func() int64 { return time.Date(2026, time.November, 29, 1, 15, 0, 0, time.UTC).UnixNano() }

	response := get(t, w.api(t), "/v1/deliveries?status=FAILED&closed_since=2026-11-25T00:00:00Z")

	require.Contains(t, requireProblem(t, response, "invalid-parameters")["detail"], "is before 2026-11-29T01:15:00Z, which is as far back as --keep-closed reaches")
}

func TestAFilterValueWithoutDeliveriesHasAWarning(t *testing.T) {
	t.Parallel()
	a := newWorld(t).api(t)
	for _, target := range []string{"counts?region=Seoul", "counts?region=seoul,busan", "counts/CREATED?region=Seoul", "deliveries?region=Seoul"} {
		response := get(t, a, "/v1/"+target)
		require.Equal(t, http.StatusOK, response.StatusCode)
		require.Contains(t, string(response.body), `{"type":"unknown_value","reason":"region"`, target)
	}
	require.NotContains(t, string(get(t, a, "/v1/counts?region=seoul").body), "unknown_value")
	require.NotContains(t, string(get(t, a, "/v1/deliveries?region=seoul").body), "unknown_value")
}

func TestADimensionWithTooManyValuesWarnsOnlyWhereItIsGroupedBy(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	w := worldWithGroups(t)
	a := w.api(t)
	w.counts.set(withRegions(100_000))
	require.NotContains(t, get(t, a, "/v1/counts?by=region&limit=1").object(t), "warnings")

	w.counts.set(withRegions(100_001))
	for _, query := range []string{"by=region&limit=1", "by=region&stuck=true"} {
		warning := get(t, a, "/v1/counts?"+query).object(t)["warnings"].([]any)[0].(map[string]any)
		require.Equal(t, []any{"too_many_values", "region", 100_001.0}, []any{warning["type"], warning["reason"], warning["count"]})
	}
	for _, query := range []string{"", "region=r000001", "by=service", "stuck=true"} {
		require.NotContains(t, get(t, a, "/v1/counts?"+query).object(t), "warnings", query)
	}
	synctest.Test(t, func(t *testing.T) {
		a := withDeadlines(w.api(t))
		for _, target := range []string{"/v1/counts/stream?by=region", "/v1/counts?by=region"} {
			ctx, leave := context.WithCancel(t.Context())
			responses := begin(ctx, t, a, target, 1) // too large to validate
			leave()
			body := string(responses()[0].body)
			require.Equal(t, 100_001, strings.Count(body, `{"region":`), target)
			require.Equal(t, 1, strings.Count(body, `{"type":"too_many_values","reason":"region"`), target)
		}
	})
}

func TestAListSaysHowFarBackItHasSearchedClosedDeliveries(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.options.KeptSince = func() int64 { return time.Date(2026, time.November, 29, 1, 15, 0, 0, time.UTC).UnixNano() }
	a := w.api(t)
	const kept = "2026-11-29T01:15:00Z"
	for query, want := range map[string]string{"order_id=O-1": kept, "closed=true": kept, "closed=true&closed_since=" + kept: kept, "status=CREATED": ""} {
		response := get(t, a, "/v1/deliveries?"+query)

		require.Equal(t, http.StatusOK, response.StatusCode, query)
		require.Equal(t, want, gjson.GetBytes(response.body, "kept_since").Str, query)
	}
}
