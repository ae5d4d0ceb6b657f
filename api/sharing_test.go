package api_test

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
	"deliverystat/desk"
	"deliverystat/model"
)

const overview = "/v1/counts?by=region&stuck=true&durations=true"

// indexWorld is a world whose index counts its queries. Each reads the position, and then waits for open.
type indexWorld struct {
	*world
	queries atomic.Int32
	open    chan struct{}
}

func newIndexWorld(t *testing.T) *indexWorld {
	t.Helper()
	w := &indexWorld{world: worldWithGroups(t), open: make(chan struct{})}
	w.deliveries.set(at(1, 2, 3))
	w.options.RowsPosition = func() (model.Position, bool) {
		_, at, _, ready := w.deliveries.Get("")
		return at.Position, ready
	}
	groups := w.options.Groups
	w.options.Groups = func(ctx context.Context, q *model.GroupQuery) (model.LiveGroups, bool) {
		w.queries.Add(1)
		found, _ := groups(ctx, q)
		position, ready := w.options.RowsPosition()
		found.At.Position = position
		select {
		case <-w.open:
			return found, ready
		case <-ctx.Done():
			return model.LiveGroups{}, false
		}
	}
	return w
}

// begin sends n requests, and returns once all are blocked or done. Its result waits for their responses.
func begin(ctx context.Context, t *testing.T, h http.Handler, target string, n int) func() []*response {
	t.Helper()
	var requests sync.WaitGroup
	recorders := make([]*httptest.ResponseRecorder, n)
	for i := range recorders {
		recorders[i] = httptest.NewRecorder()
		requests.Go(func() { h.ServeHTTP(recorders[i], httptest.NewRequestWithContext(ctx, http.MethodGet, target, nil)) })
	}
	synctest.Wait()
	return func() (all []*response) {
		requests.Wait()
		for _, recorder := range recorders {
			all = append(all, &response{recorder.Result(), recorder.Body.Bytes()})
		}
		return all
	}
}

func requireAt(t *testing.T, position string, all ...*response) {
	t.Helper()
	require.NotEmpty(t, all)
	for _, got := range all {
		require.Equal(t, http.StatusOK, got.StatusCode, "%s", got.body)
		require.Contains(t, string(got.body), `"as_of":{"position":"`+position+`"`)
	}
}

func TestEqualAggregatesAreComputedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		a := w.api(t)
		crowd := begin(t.Context(), t, a, overview, 700)
		requireAt(t, "0:1042,1:998,2:17", get(t, a, "/v1/counts"))
		close(w.open)
		requireAt(t, "0:1,1:2,2:3", crowd()...)
		for _, equal := range []string{"/v1/counts?durations=true&stuck=true&by=region", overview + "&min_position=2:3&max_staleness=1s"} {
			require.Equal(t, get(t, a, overview).body, get(t, a, equal).body)
		}
		require.Len(t, get(t, a, overview+"&order=stuck&limit=1").object(t)["groups"], 1)
		require.EqualValues(t, 1, w.queries.Load())

		for i, other := range []string{
			"by=service&stuck=true&durations=true", "by=region&stuck=true", "by=region&stuck=true&service=a", "by=region&stuck=true&service=b",
			"stuck=true&service=a", "stuck=true&region=a", "stuck=true&region=a&promises=true", "stuck=true&region=a&promises=true&closed_since=2026-11-30T00:00:00Z",
		} {
			get(t, a, "/v1/counts?"+other)
			require.EqualValues(t, 2+i, w.queries.Load(), other)
		}
	})
}

func TestARequestNeverGetsAnEarlierPositionThanItsReplicaHad(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		a := w.api(t)
		early := begin(t.Context(), t, a, overview, 1)
		writer := begin(t.Context(), t, a, overview+"&min_position=2:4&wait=1s", 1)
		w.deliveries.set(at(1, 2, 4))
		late := begin(t.Context(), t, a, overview, 50)
		close(w.open)
		requireAt(t, "0:1,1:2,2:3", early()...)
		requireAt(t, "0:1,1:2,2:4", slices.Concat(writer(), late())...)
		require.EqualValues(t, 2, w.queries.Load())

		w.deliveries.set(model.Position{TopicID: "recreated", Next: []int64{0, 0, 1}})
		requireAt(t, "0:0,1:0,2:1", get(t, a, overview))
	})
}

func TestAggregatesFollowTheClockAndTheThresholds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		rules := &changingDesk{}
		rules.change(w.world)
		w.options.Desk = rules
		a := w.api(t)
		slow := begin(t.Context(), t, a, overview, 1)
		<-time.After(600 * time.Millisecond) // of the bubble's clock
		close(w.open)
		slow()
		<-time.After(399 * time.Millisecond)
		get(t, a, overview)
		require.EqualValues(t, 1, w.queries.Load())
		<-time.After(time.Millisecond)
		get(t, a, overview)
		require.EqualValues(t, 2, w.queries.Load(), "the first result is a second old")
		rules.change(w.world)
		get(t, a, overview)
		require.EqualValues(t, 3, w.queries.Load())
	})
}

func TestASharedAggregateHasTheWarningsAndTheStalenessOfEachRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		close(w.open)
		var warnings []model.Warning
		w.options.Warnings = func(*model.Counts) []model.Warning { return warnings }
		a := w.api(t)
		for _, target := range []string{overview, "/v1/counts?by=region", "/v1/counts?region=seoul&service=a"} {
			warnings = nil
			w.freshness.set(time.Second, true)
			etag := get(t, a, target).Header.Get("ETag")
			warnings = []model.Warning{{Type: "events_lost", Detail: "some"}}
			w.freshness.set(time.Minute, true)
			got := get(t, a, target, "If-None-Match", etag).object(t)
			require.Equal(t, "events_lost", got["warnings"].([]any)[0].(map[string]any)["type"], target)
			require.Equal(t, true, got["as_of"].(map[string]any)["stale"], target)
			requireProblem(t, get(t, a, target+"&max_staleness=10s"), "too-stale")
		}
		require.EqualValues(t, 1, w.queries.Load())
	})
}

func TestAClientThatLeavesFailsNoOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		a := w.api(t)
		ctx, leave := context.WithCancel(t.Context())
		leaving := begin(ctx, t, a, overview, 2) // one computes, and one waits
		staying := begin(t.Context(), t, a, overview, 10)
		leave()
		leaving()
		close(w.open)
		requireAt(t, "0:1,1:2,2:3", staying()...)
	})
}

func TestAFailedAggregateIsNotKept(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		w.deliveries.notReady = true
		a := w.api(t)
		crowd := begin(t.Context(), t, a, overview, 10)
		close(w.open)
		for _, got := range crowd() {
			require.Equal(t, "/problems/recovering", got.object(t)["type"])
		}
		require.EqualValues(t, 1, w.queries.Load())
		w.deliveries.notReady = false
		requireAt(t, "0:1,1:2,2:3", get(t, a, overview))
	})
}

func TestAPanicFailsOnlyTheRequestThatComputes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		groups := w.options.Groups
		w.options.Groups = func(ctx context.Context, q *model.GroupQuery) (model.LiveGroups, bool) {
			found, ready := groups(ctx, q)
			if w.queries.Load() == 1 {
				panic("first query")
			}
			return found, ready
		}
		a := w.api(t)
		first := begin(t.Context(), t, a, overview, 1)
		others := begin(t.Context(), t, a, overview, 10)
		close(w.open)
		require.Equal(t, http.StatusInternalServerError, first()[0].StatusCode)
		requireAt(t, "0:1,1:2,2:3", others()...)
	})
}

func TestCombinedCountsAreSharedAtOnePosition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newIndexWorld(t)
		a := w.api(t)
		const target = "/v1/counts?region=seoul&service=a"
		require.EqualValues(t, 0, get(t, a, target).object(t)["live"])
		w.deliveries.asked = nil
		get(t, a, target)
		require.Nil(t, w.deliveries.asked)
		require.Equal(t, "CREATED", get(t, a, "/v1/counts/CREATED?region=seoul&service=a").object(t)["status"])
		w.deliveries.set(at(1, 2, 4), rowOf("D-1"))
		require.EqualValues(t, 1, get(t, a, target).object(t)["live"])
	})
}

// regions is a model.GroupIndex with one delivery in each region. It counts its iterations, which wait for
// open unless that is nil.
type regions struct {
	scopes     []model.ScopeCounts
	iterations atomic.Int32
	open       chan struct{}
}

// withRegions returns a snapshot with n regions, whose Index is a *regions.
func withRegions(n int) *model.Counts {
	index, one := &regions{}, []model.StatusCount{{Status: "CREATED", Live: 1}}
	for i := range n {
		index.scopes = append(index.scopes, model.ScopeCounts{Scope: fmt.Sprintf("region=r%06d", i), Counts: one})
	}
	s := snapshot()
	s.All, s.Groups, s.Index = model.ScopeCounts{Counts: []model.StatusCount{{Status: "CREATED", Live: int64(n)}}}, nil, index
	return s
}

func (r *regions) Get(scope string) (model.ScopeCounts, bool) {
	if i := slices.IndexFunc(r.scopes, func(s model.ScopeCounts) bool { return s.Scope == scope }); i >= 0 {
		return r.scopes[i], true
	}
	return model.ScopeCounts{}, false
}

func (r *regions) WithPrefix(prefix string, _ bool) iter.Seq[model.ScopeCounts] {
	if r.iterations.Add(1); r.open != nil {
		<-r.open
	}
	if !strings.HasPrefix("region=", prefix) {
		return slices.Values([]model.ScopeCounts(nil))
	}
	return slices.Values(r.scopes)
}

func (r *regions) Values(dimension string) int {
	if dimension != "region" {
		return 0
	}
	return len(r.scopes)
}

func TestGroupsAreEncodedOnceWhileOtherCountsAreServed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, counts := newWorld(t), withRegions(30)
		index := counts.Index.(*regions)
		index.open = make(chan struct{})
		w.counts.set(counts)
		a := w.api(t)
		ctx, leave := context.WithCancel(t.Context())
		streams := begin(ctx, t, withDeadlines(a), "/v1/counts/stream?by=region", 5)
		crowd := begin(t.Context(), t, a, "/v1/counts?by=region", 700)
		plainCtx, leavePlain := context.WithCancel(ctx)
		plainStream := begin(plainCtx, t, withDeadlines(a), "/v1/counts/stream", 1)
		for _, target := range []string{"/v1/counts", "/v1/counts?region=r000007", "/v1/counts?region=none", "/v1/counts/CREATED"} {
			requireAt(t, "0:1042,1:998,2:17", get(t, a, target))
		}
		get(t, a, "/v1/statuses")
		leavePlain()
		require.Contains(t, string(plainStream()[0].body), `"live":30`)
		close(index.open)
		synctest.Wait()
		leave()
		requireAt(t, "0:1042,1:998,2:17", slices.Concat(crowd(), streams())...)
		require.EqualValues(t, 1, index.iterations.Load(), "streams and requests share it")
	})
}

func withDeadlines(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(deadlineRecorder{w.(*httptest.ResponseRecorder)}, r)
	})
}

func TestSharedBodiesAreCompressedWithTheirOwnEnd(t *testing.T) {
	t.Parallel()
	for _, n := range []int{20, 1000} {
		w := newWorld(t)
		w.counts.set(withRegions(n))
		var warnings []model.Warning
		w.options.Warnings = func(*model.Counts) []model.Warning { return warnings }
		a := w.api(t)
		for _, length := range []int{1, 70_000, 2} { // an uncompressed block has at most 65,535 bytes
			warnings = []model.Warning{{Type: "events_lost", Detail: strings.Repeat("x", length)}}
			got := get(t, a, "/v1/counts?by=region", "Accept-Encoding", "gzip")
			require.Equal(t, "gzip", got.Header.Get("Content-Encoding"))
			require.Equal(t, get(t, a, "/v1/counts?by=region").body, got.body)
		}
	}
}

// occupyTurns sends distinct requests for many groups, more than can have a turn.
func occupyTurns(ctx context.Context, t *testing.T, h http.Handler, target string) (wait func()) {
	t.Helper()
	var all []func() []*response
	for i := range runtime.GOMAXPROCS(0) + 20 {
		all = append(all, begin(ctx, t, h, fmt.Sprintf("%s&search=%d", target, i), 1))
	}
	return func() {
		for _, responses := range all {
			responses()
		}
	}
}

func TestAggregatesThatWaitForATurnReadNothingAndEndWithTheirClients(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, counts := newIndexWorld(t), withRegions(3000)
		index := counts.Index.(*regions)
		index.open = make(chan struct{})
		w.counts.set(counts)
		a := w.api(t)
		ctx, leave := context.WithCancel(t.Context())
		groups, stuck := occupyTurns(ctx, t, a, "/v1/counts?by=region"), occupyTurns(ctx, t, a, overview)
		require.EqualValues(t, 1, w.queries.Load(), "the searches that have a turn share it")
		leave()
		stuck()
		close(index.open)
		groups()
		require.EqualValues(t, max(1, runtime.GOMAXPROCS(0)/2), index.iterations.Load(), "half of the cores")
	})
}

func TestTheStalenessIncludesTheWaitForCompression(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const target = "/v1/counts?by=region&max_staleness=1s"
		w, counts := newWorld(t), withRegions(3000)
		w.counts.set(counts)
		a := w.api(t)
		require.Equal(t, http.StatusOK, begin(t.Context(), t, a, target, 1)()[0].StatusCode)
		open := make(chan struct{})
		counts.Index.(*regions).open = open
		others := occupyTurns(t.Context(), t, a, "/v1/counts?by=region")
		compressed := begin(t.Context(), t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Accept-Encoding", "gzip")
			a.ServeHTTP(w, r)
		}), target, 1)
		w.freshness.set(3*time.Second, true)
		close(open)
		others()
		require.Equal(t, http.StatusServiceUnavailable, compressed()[0].StatusCode)
	})
}

func TestPagesOfManyGroupsHaveEachGroupOnce(t *testing.T) {
	t.Parallel()
	w, counts := newWorld(t), withRegions(100)
	scopes := counts.Index.(*regions).scopes
	var want []string
	for live := 9; live >= 0; live-- {
		for i := live; i < len(scopes); i += 10 {
			scopes[i].Counts = []model.StatusCount{{Status: "CREATED", Live: int64(1 + live)}}
			want = append(want, strings.TrimPrefix(scopes[i].Scope, "region="))
		}
	}
	w.counts.set(counts)
	a := w.api(t)
	for _, limit := range []string{"&limit=1", "&limit=7", "&limit=50", "&limit=99", "&limit=100", ""} {
		var got []string
		for cursor := ""; ; {
			page := get(t, a, "/v1/counts?by=region&order=live"+limit+cursor).object(t)
			require.NotEmpty(t, page["groups"])
			for _, g := range page["groups"].([]any) {
				got = append(got, g.(map[string]any)["region"].(string))
			}
			if page["next_cursor"] == nil {
				break
			}
			cursor = "&cursor=" + page["next_cursor"].(string)
		}
		require.Equal(t, want, got, limit)
	}
}

// changingDesk is a desk whose thresholds are replaced by change.
type changingDesk struct {
	api.Desk
	inForce *desk.InForce
}

func (d *changingDesk) InForce() *desk.InForce { return d.inForce }

func (d *changingDesk) change(w *world) {
	d.inForce = (&desk.State{}).InForce(w.options.Lifecycle, w.options.StuckAfter, time.Now())
}
