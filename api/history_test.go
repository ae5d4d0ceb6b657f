package api_test

import (
	"iter"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// fakeHistory has records for some minutes.
type fakeHistory map[time.Time]*model.PastCounts

func (f fakeHistory) Read() bool { return true }

func (f fakeHistory) At(t time.Time) *model.PastCounts { return f[t.UTC().Truncate(time.Minute)] }

func (f fakeHistory) Range(from, to time.Time, step time.Duration, _ string) iter.Seq2[time.Time, *model.PastCounts] {
	return func(yield func(time.Time, *model.PastCounts) bool) {
		for t := from.UTC(); t.Before(to); t = t.Add(step) {
			if past := f[t]; past != nil && !yield(t, past) {
				return
			}
		}
	}
}

// noon is when the fake history has a record: the counts of snapshot without one region.
var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func historyWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	now := snapshot()
	w.options.History = fakeHistory{noon: &model.PastCounts{
		Position: now.Position, EventTime: eventTime, Staleness: 40 * time.Millisecond, Window: 12 * time.Hour,
		Scopes: []model.ScopeCounts{now.All, now.Groups["region=seoul"]}, Complete: "service", EventsRead: 11,
		ClosedSince: time.Date(2026, 11, 29, 13, 5, 0, 0, time.UTC).UnixNano(),
	}}
	return w
}

func TestHistoryHasAPointForEachRecord(t *testing.T) {
	t.Parallel()
	a := historyWorld(t).api(t)
	for query, live := range map[string][]float64{
		"?from=2026-11-23T00:00:00Z&to=2026-11-24T00:00:00Z":                        {4},
		"?from=2026-11-23T21:00:00%2B09:00&to=2026-11-23T22:00:00+09:00&step=1m":    {4}, // a + as it is typed
		"?from=2026-11-23T00:00:00Z&to=2026-11-24T00:00:00Z&step=1h&region=seoul":   {2},
		"?from=2026-11-23T00:00:00Z&to=2026-11-24T00:00:00Z&step=1h&region=jeju":    {}, // left out: not 0
		"?from=2026-11-23T00:00:00Z&to=2026-11-24T00:00:00Z&step=1h&service=nobody": {0},
		"?from=2026-11-23T12:01:00Z&to=2026-11-24T00:00:00Z":                        {},
	} {
		got := get(t, a, "/v1/counts/history"+query).object(t)
		points := got["points"].([]any)
		require.Len(t, points, len(live), query)
		for i, want := range live {
			point := points[i].(map[string]any)
			require.Equal(t, want, point["live"], query)
			require.EqualValues(t, 11, point["events_read"], query)
			require.Equal(t, "2026-11-23T12:00:00Z", point["at"], query)
		}
	}
	got := get(t, a, "/v1/counts/history").object(t)
	require.Empty(t, got["points"])
	require.EqualValues(t, 300, got["step_seconds"])
	require.EqualValues(t, 86400, get(t, a, "/v1/counts/history?step=1d").object(t)["step_seconds"])
	require.Empty(t, get(t, newWorld(t).api(t), "/v1/counts/history").object(t)["points"], "an install without a history")
}

func TestHistoryRejectsInvalidQueries(t *testing.T) {
	t.Parallel()
	a := historyWorld(t).api(t)
	for query, parameter := range map[string]string{
		"?from=yesterday": "from", "?to=2026-11-23T12:00:00": "to", "?step=30s": "step", "?step=90s": "step",
		"?from=2026-11-24T00:00:00Z&to=2026-11-23T00:00:00Z":         "from",
		"?from=2026-11-01T00:00:00Z&to=2026-11-30T00:00:00Z&step=1m": "step",
		"?by=region": "by", "?step=0d": "step", "?step=-1d": "step", "?step=999999d": "step",
	} {
		r := get(t, a, "/v1/counts/history"+query)
		require.Equal(t, http.StatusBadRequest, r.StatusCode, query)
		require.Equal(t, parameter, r.object(t)["errors"].([]any)[0].(map[string]any)["parameter"], query)
	}
}

func TestCountsOfAPastMinuteAreTheRecordedOnes(t *testing.T) {
	t.Parallel()
	a := historyWorld(t).api(t)
	when := "at=" + url.QueryEscape(noon.Add(59*time.Second).Format(time.RFC3339))
	got := get(t, a, "/v1/counts?"+when).object(t)
	now := get(t, a, "/v1/counts").object(t)
	require.Equal(t, now["counts"], got["counts"])
	require.Equal(t, now["closed"], got["closed"])
	require.EqualValues(t, 43200, got["closed_window_seconds"])
	require.Equal(t, "2026-11-29T13:05:00Z", got["closed_since"])
	asOf := got["as_of"].(map[string]any)
	require.Equal(t, "0:1042,1:998,2:17", asOf["position"])
	require.EqualValues(t, 0.04, asOf["staleness_seconds"])
	require.EqualValues(t, 2, get(t, a, "/v1/counts?region=seoul&"+when).object(t)["live"])
	groups := get(t, a, "/v1/counts?by=region&"+when).object(t)
	require.Len(t, groups["groups"], 1)
	require.Equal(t, "values_left_out", groups["warnings"].([]any)[0].(map[string]any)["type"])
	require.Empty(t, get(t, a, "/v1/counts?by=service&"+when).object(t)["groups"], "there was none")

	for query, status := range map[string]int{
		"?at=2026-11-23T12:01:00Z": http.StatusNotFound, "?region=jeju&" + when: http.StatusNotFound,
		"?at=noon": http.StatusBadRequest, "?max_staleness=1s&" + when: http.StatusBadRequest,
	} {
		require.Equal(t, status, get(t, a, "/v1/counts"+query).StatusCode, query)
	}
}

// unread is a history that is not read yet.
type unread struct{ fakeHistory }

func (unread) Read() bool { return false }

func TestHistoryIsUnavailableUntilItIsLoaded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.options.History = unread{}
	for _, path := range []string{"/v1/counts/history", "/v1/counts?at=2026-11-23T12:00:00Z"} {
		requireProblem(t, get(t, w.api(t), path), "recovering")
	}
}

func TestAHistoryThatLacksPointsOfASmallValueSaysSo(t *testing.T) {
	t.Parallel()
	a := historyWorld(t).api(t)
	const day = "/v1/counts/history?from=2026-11-23T00:00:00Z&to=2026-11-24T00:00:00Z&step=1h"
	warned := get(t, a, day+"&region=jeju").object(t)["warnings"].([]any)
	require.Len(t, warned, 1)
	require.Equal(t, "values_left_out", warned[0].(map[string]any)["type"])
	require.Contains(t, warned[0].(map[string]any)["detail"], "30 values of region")

	for _, complete := range []string{"", "&region=seoul", "&service=nobody"} {
		require.NotContains(t, get(t, a, day+complete).object(t), "warnings", complete)
	}
}
