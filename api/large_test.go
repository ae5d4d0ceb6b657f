package api_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

const snapshotPosition = "0:1042,1:998,2:17"

func TestGroupsOfTheCountsDoNotWaitForTheIndex(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		w.counts.set(withRegions(3000))
		a := w.api(t)
		defer occupyTurns(t.Context(), t, a, overview)()
		defer close(w.open)
		requireAt(t, snapshotPosition, get(t, a, "/v1/counts?by=region&limit=1"))
	})
}

func TestOneReadOfTheIndexRunsForEveryTwoCores(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		w.counts.set(withRegions(3000))
		a := w.api(t)
		for i := range runtime.GOMAXPROCS(0) + 1 {
			begin(t.Context(), t, a, fmt.Sprint(overview, "&service=", i), 1) // it ends with the test
		}
		require.EqualValues(t, max(1, runtime.GOMAXPROCS(0)/2), w.queries.Load())
	})
}

func TestARequestWaitsTenSecondsForItsTurnUnlessItIsNotModified(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const target = "/v1/counts?by=region"
		w, counts := newWorld(t), withRegions(3000)
		w.counts.set(counts)
		a := w.api(t)
		etag := begin(t.Context(), t, a, target, 1)()[0].Header.Get("ETag")
		open := make(chan struct{})
		counts.Index.(*regions).open = open
		defer occupyTurns(t.Context(), t, a, target)()
		defer close(open)

		began := time.Now()
		require.Equal(t, http.StatusNotModified, get(t, a, target, "Accept-Encoding", "gzip", "If-None-Match", etag).StatusCode)
		requireProblem(t, get(t, a, target+"&limit=1"), "overloaded")
		require.Equal(t, 10*time.Second, time.Since(began))
	})
}

// slowClient accepts no large write until open is closed, and discards all.
type slowClient struct {
	deadlineRecorder
	open <-chan struct{}
}

func (c slowClient) Write(b []byte) (int, error) {
	if len(b) > 4096 {
		<-c.open
	}
	return len(b), nil
}

func TestSlowClientsRetainAtMost128MiBAndOneBody(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const request, stream = "/v1/counts?by=region", "/v1/counts/stream?by=region"
	counts := withRegions(33)
	for i, scopes := 1, counts.Index.(*regions).scopes; i < len(scopes); i++ { // a body of just over 32 MiB
		scopes[i].Scope += strings.Repeat("x", 1<<20)
	}
	synctest.Test(t, func(t *testing.T) {
		w, open := newWorld(t), make(chan struct{})
		a := w.api(t)
		slow := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			a.ServeHTTP(slowClient{deadlineRecorder{w.(*httptest.ResponseRecorder)}, open}, r)
		})
		ctx, leave := context.WithCancel(t.Context())
		var clients []func() []*response
		for _, target := range []string{request, stream, request, stream} {
			w.counts.set(new(*counts))
			clients = append(clients, begin(ctx, t, slow, target, 20))
		}

		w.counts.set(counts)
		rejected, streaming := begin(ctx, t, a, request, 1), begin(ctx, t, withDeadlines(a), stream, 1)
		requireAt(t, snapshotPosition, get(t, a, "/v1/counts"), get(t, a, request+"&limit=1"))
		conditional := get(t, a, request, "If-None-Match", "*")
		leave()
		close(open)
		require.Equal(t, http.StatusNotModified, conditional.StatusCode, "it has no body")
		require.Equal(t, http.StatusServiceUnavailable, rejected()[0].StatusCode)
		require.Contains(t, fmt.Sprintf("%.200s", streaming()[0].body), "event: unavailable\ndata: {\"type\":\"/problems/overloaded\"")
		for _, responses := range clients {
			for _, got := range responses() {
				require.Equal(t, http.StatusOK, got.StatusCode, "clients of one body count once")
			}
		}
		require.Equal(t, http.StatusOK, begin(t.Context(), t, slow, request, 1)()[0].StatusCode)
	})
}
