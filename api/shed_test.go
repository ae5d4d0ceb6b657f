package api_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/views/history"
)

// slowReader is the connection of a client that reads nothing until open is closed.
type slowReader struct {
	deadlineRecorder
	open chan struct{}
}

func (s slowReader) Write(b []byte) (int, error) {
	<-s.open
	return s.deadlineRecorder.Write(b)
}

// slowly returns a handler whose clients are slow readers.
func slowly(h http.Handler, open chan struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(slowReader{deadlineRecorder{w.(*httptest.ResponseRecorder)}, open}, r)
	})
}

func TestEachKindOfRequestIsShedAlone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	kinds := [][]string{
		{"/v1/counts", "/v1/counts?region=seoul", "/v1/counts?stuck=false&min_position=0:1", "/v1/counts/CREATED"},
		{"/v1/counts?min_position=0:1&wait=1s", "/v1/counts/CREATED?min_position=0:1&%77ait=1s"},
		{
			overview, "/v1/counts?by=region", "/v1/counts?stuck=true", "/v1/counts?durations=true", "/v1/counts?promises=true",
			"/v1/counts?region=a&service=b", "/v1/counts/CREATED?region=a&service=b", "/v1/counts?attr.courier=a",
		},
		{"/v1/counts/stream"},
		{"/v1/deliveries", "/v1/deliveries?stuck=true"},
		{
			"/v1/deliveries?min_position=2:1&wait=1s",
			"/v1/counts/history", "/v1/counts?at=2026-11-30T01:00:00Z", "/v1/deliveries/D-1?min_position=2:1&wait=1s",
			overview + "&min_position=2:1&wait=1s",
		},
		{"/v1/deliveries/D-1", "/v1/statuses", "/", "/openapi.yaml", "/nowhere"},
	}
	for full, targets := range kinds {
		for _, target := range targets {
			synctest.Test(t, func(t *testing.T) {
				w := worldWithGroups(t)
				w.options.MaxInFlight, w.options.MaxStreams = 1, 1
				a, open := w.api(t), make(chan struct{})
				ctx, leave := context.WithCancel(t.Context())
				slow := begin(ctx, t, slowly(a, open), target, 8)
				send := func(target string) *response {
					ctx, leave := context.WithCancel(t.Context())
					responses := begin(ctx, t, withDeadlines(a), target, 1)
					leave() // ends a stream
					return responses()[0]
				}
				for kind, others := range kinds {
					got := send(others[0])
					if kind == full {
						requireProblem(t, got, "overloaded")
					} else {
						require.Less(t, got.StatusCode, http.StatusInternalServerError, "%s beside %s", others[0], target)
					}
				}
				close(open)
				leave()
				slow()
				require.Less(t, send(targets[0]).StatusCode, http.StatusInternalServerError)
			})
		}
	}
}

func TestASlowReaderOfTheHistoryDelaysNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.options.History = loadedHistory{&history.History{}}
		a, open := w.api(t), make(chan struct{})
		slow := begin(t.Context(), t, slowly(a, open), "/v1/counts/history", 1)
		past := begin(t.Context(), t, slowly(a, open), "/v1/counts?at=2026-11-30T01:00:00Z", 1)
		require.Equal(t, http.StatusOK, get(t, a, "/v1/counts/history").StatusCode)
		close(open)
		slow()
		past()
	})
}
