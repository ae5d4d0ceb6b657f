package api_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// moveAfter moves the counts, and deliveries, on to offset next of partition 2
// after d.
func (w *world) moveAfter(d time.Duration, next int64) {
	time.AfterFunc(d, func() {
		s := snapshot()
		s.Position.Next[2] = next
		w.counts.set(s)
		w.deliveries.set(at(-1, -1, next), rowOf("D-1"))
	})
}

func TestWaitingForAPosition(t *testing.T) {
	for _, tt := range []struct {
		path  string
		after time.Duration // when the position is reached; 0 never
		took  time.Duration
		want  string // problem
	}{
		{"/v1/counts?min_position=2:17", 0, 0, ""},
		{"/v1/counts?min_position=0:1042,1:998,2:17&wait=30s", 0, 0, ""},
		{"/v1/counts?min_position=2:18", time.Second, 0, "position-not-reached"},
		{"/v1/counts?min_position=2:18&wait=0s", time.Second, 0, "position-not-reached"},
		{"/v1/counts?min_position=2:18&wait=2s", time.Second, time.Second, ""},
		{"/v1/counts?min_position=2:18&wait=500ms", time.Second, 500 * time.Millisecond, "position-not-reached"},
		{"/v1/counts?min_position=2:18&wait=30s", 0, 30 * time.Second, "position-not-reached"},
		{"/v1/counts?min_position=1:999,2:18&wait=2s", time.Second, 2 * time.Second, "position-not-reached"},
		{"/v1/counts/CREATED?min_position=2:18&wait=2s", time.Second, time.Second, ""},
		{"/v1/counts?by=region&min_position=2:18&wait=2s", time.Second, time.Second, ""},
		{"/v1/deliveries/D-1?min_position=2:18&wait=2s", time.Second, time.Second, ""},
		{"/v1/deliveries/D-1?min_position=2:18", time.Second, 0, "position-not-reached"},
		{"/v1/deliveries/D-1?min_position=2:19&wait=2s", time.Second, 2 * time.Second, "position-not-reached"},
		{"/v1/deliveries/D-1?min_position=2:17", 0, 0, "delivery-not-found"},
	} {
		loadValidator()
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			if tt.after > 0 {
				w.moveAfter(tt.after, 18)
			}
			start := time.Now()
			a := get(t, w.api(t), tt.path)
			require.Equal(t, tt.took, time.Since(start), tt.path)
			if tt.want != "" {
				requireProblem(t, a, tt.want)
			} else {
				require.Equal(t, http.StatusOK, a.StatusCode, tt.path)
				if tt.after > 0 {
					require.Contains(t, a.object(t)["as_of"].(map[string]any)["position"], "2:18", tt.path)
				}
			}
		})
	}
}

func TestAShortWaitOutlastsASmallCommit(t *testing.T) {
	loadValidator()
	for wait, timeout := range map[string]time.Duration{
		"0s": 0, "100ms": 1100 * time.Millisecond, "1500ms": 2 * time.Second, "2s": 2 * time.Second, "3s": 3 * time.Second,
	} {
		for _, path := range []string{"/v1/counts", "/v1/deliveries", "/v1/deliveries/D-1"} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.options.SmallCommitInterval = time.Second
				start := time.Now()
				problem := requireProblem(t, get(t, w.api(t), path+"?min_position=2:18&wait="+wait), "position-not-reached")
				require.Contains(t, problem["detail"], "was not reached within "+timeout.String())
				require.Equal(t, timeout, time.Since(start), "%s with wait=%s", path, wait)
			})
		}
	}
}

func TestTheRefreshFollowsTheWaitForAPosition(t *testing.T) {
	loadValidator()
	for _, path := range []string{"/v1/counts", "/v1/deliveries", "/v1/deliveries/D-1"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.moveAfter(time.Second, 18)
			start := time.Now()
			var refreshed []time.Duration
			w.options.Refresh = func(context.Context, time.Duration) { refreshed = append(refreshed, time.Since(start)) }

			response := get(t, w.api(t), path+"?min_position=2:18&wait=2s&max_staleness=1s")

			require.Equal(t, http.StatusOK, response.StatusCode, path)
			require.Equal(t, []time.Duration{time.Second}, refreshed, path)
		})
	}
}

func TestADeliveryIsNotAbsentWhereAReplicaLosesItsTableMeanwhile(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		time.AfterFunc(time.Second, func() {
			w.deliveries.mu.Lock()
			w.deliveries.notReady = true
			w.deliveries.mu.Unlock()
			w.deliveries.set(at(-1, -1, 18), rowOf("D-1"))
		})
		requireProblem(t, get(t, w.api(t), "/v1/deliveries/D-1?min_position=2:18&wait=2s"), "recovering")
	})
}

func TestWaitingEndsWhenTheAPIDrains(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		a := newWorld(t).api(t)
		time.AfterFunc(time.Second, a.Drain)
		start := time.Now()
		requireProblem(t, get(t, a, "/v1/counts?min_position=2:18&wait=30s"), "position-not-reached")
		require.Equal(t, time.Second, time.Since(start))
		// Waiting is over for later requests too; reads go on.
		requireProblem(t, get(t, a, "/v1/deliveries/D-1?min_position=2:18&wait=30s"), "position-not-reached")
		require.Equal(t, time.Second, time.Since(start))
		require.Equal(t, http.StatusOK, get(t, a, "/v1/counts").StatusCode)
	})
}

func TestWaitingEndsWhenTheClientGoesAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newWorld(t).api(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/counts?min_position=2:18&wait=30s", nil)
		a.ServeHTTP(httptest.NewRecorder(), r)
		require.Equal(t, time.Second, time.Since(start))
	})
}
