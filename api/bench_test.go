package api_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"deliverystat/api"
	"deliverystat/model"
)

// discard is a ResponseWriter that keeps nothing.
type discard struct{ header http.Header }

func (d *discard) Header() http.Header         { return d.header }
func (d *discard) Write(b []byte) (int, error) { return len(b), nil }
func (d *discard) WriteHeader(int)             {}

// wideWorld is an API over an input of n partitions, with n regions.
func wideWorld(t testing.TB, n int) *api.API {
	t.Helper()
	w := newWorld(t)
	s := snapshot()
	s.Position = model.Position{TopicID: "t1", Next: make([]int64, n)}
	for p := range s.Position.Next {
		s.Position.Next[p] = 1_000_000 + int64(p)
		scope := fmt.Sprintf("region=r%d", p)
		s.Groups[scope] = model.ScopeCounts{Scope: scope, Counts: []model.StatusCount{{Status: "CREATED", Live: 1}}}
	}
	w.counts.set(s)
	w.options.Registerer = prometheus.NewRegistry()
	return w.api(t)
}

// read serves one request and discards the response.
func read(a *api.API, r *http.Request) {
	a.ServeHTTP(&discard{http.Header{}}, r)
}

func BenchmarkCounts(b *testing.B) {
	for _, partitions := range []int{8, 64, 1024} {
		for _, query := range []string{"", "?by=region"} {
			b.Run(fmt.Sprintf("partitions=%d%s", partitions, query), func(b *testing.B) {
				a := wideWorld(b, partitions)
				r := httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/v1/counts"+query, nil)
				b.ReportAllocs()
				for b.Loop() {
					read(a, r)
				}
			})
		}
	}
}

// BenchmarkStores has a new position for each request, so nothing is shared.
func BenchmarkStores(b *testing.B) {
	const stores = 50_000
	w, counts := newWorld(b), withRegions(stores)
	index := model.LiveGroups{All: statsIn(model.Stays{Live: stores}, model.Stays{}), By: make([][]model.LiveGroup, 1), At: model.Reflected{Position: counts.Position}}
	for i := range int32(stores) {
		stats := statsIn(model.Stays{Live: 1 + i%3, Stuck: i % 2, Median: i, P90: i}, model.Stays{})
		index.By[0] = append(index.By[0], model.LiveGroup{Values: [2]string{fmt.Sprint("S-", i*7919%stores)}, Stays: stats})
	}
	w.options.Groups = func(context.Context, *model.GroupQuery) (model.LiveGroups, bool) { return index, true }
	a := w.api(b)
	for _, query := range []string{"", "&order=live&limit=100", "&stuck=true&durations=true", "&stuck=true&order=stuck&limit=5"} {
		b.Run("by=region"+query, func(b *testing.B) {
			r := httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/v1/counts?by=region"+query, nil)
			b.ReportAllocs()
			for b.Loop() {
				w.counts.set(new(*counts))
				read(a, r)
			}
		})
	}
}

// The body is encoded once per snapshot: a read costs the same allocations
// however many partitions and groups there are.
func TestReadsDoNotAllocateByPartition(t *testing.T) { //nolint:paralleltest // AllocsPerRun would count what runs beside it
	if raceEnabled {
		t.Skip("the race detector makes pools drop what they are given, so that allocations are random")
	}
	allocations := func(partitions int, query string) float64 {
		a := wideWorld(t, partitions)
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/counts"+query, nil)
		return testing.AllocsPerRun(200, func() { read(a, r) })
	}
	// At 30,000 requests a second each one counts; the router and this test make two each.
	require.LessOrEqual(t, allocations(8, ""), 16.0)
	for _, query := range []string{"", "?by=region", "?region=seoul"} {
		// One more or less: the pools lose a buffer to a collection now and then.
		require.InDelta(t, allocations(4, query), allocations(2048, query), 1, query)
	}
}
