package api_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

const seoulMidnight = "closed_since=2026-11-30T00:00:00%2B09:00"

// withWindow gives s a window from 01:15 of a day in November. Narrowed, each scope has one
// closing for each hour before eventTime.
func withWindow(s *model.Counts, day int) *model.Counts {
	s.Window = &model.ClosedWindow{
		Length: 24 * time.Hour, Step: 15 * time.Minute, Since: time.Date(2026, 11, day, 1, 15, 0, 0, time.UTC).UnixNano(),
		Narrow: func(_ model.ScopeCounts, since int64) model.ScopeCounts {
			return model.ScopeCounts{Counts: []model.StatusCount{{Status: "FAILED", Closed: max(0, eventTime-since) / int64(time.Hour)}}}
		},
	}
	return s
}

func TestClosedSince(t *testing.T) {
	w := newWorld(t)
	h := w.api(t)
	requireProblem(t, get(t, h, "/v1/counts?"+seoulMidnight), "window-unavailable")
	without := get(t, h, "/v1/counts").Header.Get("ETag")

	w.counts.set(withWindow(snapshot(), 29))
	require.Equal(t, http.StatusOK, get(t, h, "/v1/counts", "If-None-Match", without).StatusCode, "the position is the same")
	const whole, today = `"closed_since":"2026-11-29T01:15:00Z"`, `"closed_since":"2026-11-29T15:00:00Z"`
	for path, want := range map[string]string{
		"":                               `"FAILED":0,"ABANDONED":0},"closed_window_seconds":86400,` + whole,
		"?by=region":                     whole,
		"/DELIVERED":                     `"count":10,` + whole,
		"?region=seoul&service=a":        `"closed_since":null`,
		"?region=seoul&" + seoulMidnight: `"FAILED":10,"ABANDONED":0},"closed_window_seconds":86400,` + today,
		"?by=region&" + seoulMidnight:    `"FAILED":10,"ABANDONED":0}}]`,
		"/FAILED?" + seoulMidnight:       `"count":10,` + today,
		"/FAILED?closed_since=2026-11-29T01:15:00Z": `"count":23,` + whole,
		"/FAILED?closed_since=2026-12-01T00:00:00Z": `"count":0,`,
	} {
		require.Contains(t, string(get(t, h, "/v1/counts"+path).body), want, path)
	}
	for value, want := range map[string]string{
		"2026-11-29T01:00:00Z": "starts at 2026-11-29T01:15:00Z",
		"2026-11-29T15:05:00Z": "multiple of 15m",
		"1970-01-01T00:00:00Z": "outside the range",
		"9999-01-01T00:00:00Z": "outside the range",
		"today":                "must be an RFC 3339 time",
		"2026-11-29T15:00:00Z&at=2026-11-29T16:00:00Z": "cannot be combined",
		"2026-11-29T15:00:00Z&region=a&service=b":      "cannot be combined",
	} {
		require.Contains(t, requireProblem(t, get(t, h, "/v1/counts?closed_since="+value), "invalid-parameters")["detail"], want)
	}
}

func TestAStreamSaysWhenTheWindowHasPassedItsClosedSince(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w := newWorld(t)
		s := serve(t, w.api(t)).subscribe(streamPath + "?" + seoulMidnight)
		s.expectProblem("window-unavailable", 0)
		w.counts.set(withWindow(moved(18), 29))
		require.Contains(t, s.expect("counts", 250*time.Millisecond).data, `"FAILED":10`)
		w.counts.set(withWindow(moved(19), 30))
		s.expectProblem("window-unavailable", 500*time.Millisecond)
	})
}
