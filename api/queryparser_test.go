package api_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzQuery sends one query string to every read route. No route panics, a malformed string or a
// repeated parameter is always rejected, and the errors are sorted by parameter.
func FuzzQuery(f *testing.F) {
	for _, seed := range []string{ // together they have every parameter
		"region=seoul&service=food&min_position=0:1&wait=1s&max_staleness=10s",
		"by=region&stuck=true&durations=true&order=p90&order_status=CREATED&search=s&limit=1",
		"status=CREATED&order_id=O-1&taken_by=kim&older_than=1h&snoozed=last&cursor=AQ",
		"closed=true&closed_since=2026-11-30T00:00:00Z&order=closed_at",
		"at=2026-11-30T09:00:00+09:00",
		"from=2026-11-01T00:00:00Z&to=2026-11-30T00:00:00Z&step=1d",
		"limit=1&limit=2", "a;b", "%zz", "",
	} {
		f.Add(seed)
	}
	a := listWorld(f, 3).api(f)
	f.Fuzz(func(t *testing.T, raw string) {
		values, err := url.ParseQuery(raw)
		invalid := err != nil
		for _, given := range values {
			invalid = invalid || len(given) > 1
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel() // ends streams and waits at once
		for _, path := range []string{
			"/v1/counts", "/v1/counts/CREATED", "/v1/counts/DELIVERED", "/v1/counts/history", "/v1/counts/stream",
			"/v1/deliveries", "/v1/deliveries/D-1",
		} {
			r, w := httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil), httptest.NewRecorder()
			r.URL.RawQuery = raw
			a.ServeHTTP(deadlineRecorder{w}, r)
			require.NotEqual(t, http.StatusInternalServerError, w.Code, path)
			if !invalid && w.Code != http.StatusBadRequest {
				continue
			}
			require.Equal(t, http.StatusBadRequest, w.Code, path)
			var problem struct {
				Errors []struct{ Parameter, Detail string }
			}
			require.NoError(t, json.Unmarshal(w.Body.Bytes(), &problem))
			require.NotEmpty(t, problem.Errors, path)
			var names []string
			for _, e := range problem.Errors {
				require.NotEmpty(t, e.Detail, path)
				names = append(names, e.Parameter)
			}
			require.True(t, slices.IsSorted(names), "%s: %q", path, names)
		}
	})
}
