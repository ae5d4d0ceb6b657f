package views_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/api"
	"deliverystat/model"
)

// withoutCounts stands in for the views that a request for groups of the index does not need.
type withoutCounts struct{}

func (withoutCounts) Snapshot() *model.Counts { return nil }

func (withoutCounts) Wait(ctx context.Context, _ model.Position) (*model.Counts, error) {
	return nil, ctx.Err()
}

func (withoutCounts) Of(model.Position) (int64, time.Duration, bool) { return 0, 0, true }

// apiOfParcels returns the API of an index with live parcels in eight partitions. Each has its own tracking number and
// its own service. Only the parcels whose number ends in 77 are stuck.
func apiOfParcels(t testing.TB, parcels int) *api.API {
	const partitions, stuck = 8, model.Status(4)
	m, since := newMarket(partitions), time.Now().Add(-time.Hour).UnixNano()
	for p := range int32(partitions) {
		m.table.write(p, checkpointRowOf(m.settings, topicA, 1, since))
	}
	for i := range parcels {
		p := parcel(i)
		p.service, p.status, p.since = fmt.Sprint("S-", i), model.Status(1+i%3), since
		if i%100 == 77 {
			p.status = stuck
		}
		m.table.rows[i%partitions][p.id] = p.change().Value
	}
	indexed(m.deliveries)
	a, err := api.New(api.Options{
		Counts: withoutCounts{}, Freshness: withoutCounts{}, Deliveries: m.deliveries, Groups: m.deliveries.Groups,
		Lifecycle: builtin, Dimensions: []string{"region", "service"}, StuckAfter: map[model.Status]time.Duration{stuck: time.Minute},
		StaleAfter: time.Minute, MaxStaleness: time.Minute, ClosedWindow: time.Hour,
	})
	require.NoError(t, err)
	return a
}

// requestGroups returns the response to a query of /v1/counts, and the bytes that the process has allocated meanwhile.
func requestGroups(t testing.TB, a *api.API, query string) (body gjson.Result, allocated uint64) {
	var before, after runtime.MemStats
	response := httptest.NewRecorder()
	runtime.ReadMemStats(&before)
	a.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/counts?"+query, nil))
	runtime.ReadMemStats(&after)
	require.Equal(t, http.StatusOK, response.Code, response.Body)
	return gjson.Parse(response.Body.String()), after.TotalAlloc - before.TotalAlloc
}

// The test is not parallel, because the allocations of other tests would count. The tables of a grouping
// have just doubled at this number of parcels, which is their worst case.
func TestAPageOfGroupsCostsLittleMemory(t *testing.T) {
	const parcels = 1<<14 + 100
	a := apiOfParcels(t, parcels)
	for query, want := range map[string]string{
		"by=attr.tracking_number&order=stuck":                                     trackingNumber(77),
		"by=attr.tracking_number&search=1z":                                       trackingNumber(0),
		"by=attr.tracking_number&durations=true&order=p90&order_status=PICKED_UP": trackingNumber(77),
		"by=service&stuck=true&order=stuck":                                       "S-77",
	} {
		body, allocated := requestGroups(t, a, query+"&limit=10")

		require.Equal(t, want, body.Get("groups.0.@values.0").Str, query)
		require.EqualValues(t, parcels, body.Get("total_groups").Int(), query)
		require.Less(t, allocated/parcels, uint64(200), query)
	}

	all, _ := requestGroups(t, a, "by=attr.tracking_number")
	groups := all.Get("groups").Array()
	require.Len(t, groups, parcels)
	require.JSONEq(t, fmt.Sprintf(`[%q,1,1]`, trackingNumber(177)), groups[177].Get(`[attr\.tracking_number,counts.PICKED_UP,stuck_total]`).Raw)
}

// BenchmarkPageOfGroups measures a page of ten groups among a million live parcels.
func BenchmarkPageOfGroups(b *testing.B) {
	const parcels = 1_000_000
	a := apiOfParcels(b, parcels)
	for _, by := range []string{"attr.tracking_number", "attr.courier", "region"} {
		b.Run(by, func(b *testing.B) {
			var allocated uint64
			for b.Loop() {
				_, allocated = requestGroups(b, a, "by="+by+"&stuck=true&order=stuck&limit=10")
			}
			b.ReportMetric(float64(allocated)/parcels, "B/delivery")
		})
	}
}
