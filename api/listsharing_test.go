package api_test

import (
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/api"
	"deliverystat/model"
)

// scannedDeliveries counts its lists, and applies their filter by ID. Each list reads the rows, and then waits for open.
type scannedDeliveries struct {
	*fakeDeliveries

	scans atomic.Int32
	open  chan struct{}
}

func (s *scannedDeliveries) List(ctx context.Context, q *model.LiveQuery) (model.LivePage, bool) {
	s.scans.Add(1)
	page, ready := s.fakeDeliveries.List(ctx, q)
	page.Deliveries = slices.DeleteFunc(page.Deliveries, func(d model.Delivery) bool { return q.IDs != nil && !q.IDs[d.ID] })
	<-s.open
	return page, ready
}

func newScannedAPI(t *testing.T) (*api.API, *scannedDeliveries) {
	t.Helper()
	w := newIndexWorld(t)
	since := time.Now().UnixNano()
	w.deliveries.set(at(1, 2, 3), model.Delivery{ID: "D-1", Since: since}, model.Delivery{ID: "D-2", Since: since})
	rows := &scannedDeliveries{fakeDeliveries: w.deliveries, open: w.open}
	w.options.Deliveries, w.options.Desk, w.options.OpenToAll = rows, newMemoryDesk(), true
	return w.api(t), rows
}

func TestEqualListsShareOneScanUntilThePositionOrTheTimeAdvances(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const list = "/v1/deliveries?region=seoul&stuck=true"
		a, rows := newScannedAPI(t)
		boards := begin(t.Context(), t, a, list, 600)
		close(rows.open)
		requireAt(t, "0:1,1:2,2:3", boards()...)
		requireAt(t, "0:1,1:2,2:3", get(t, a, "/v1/deliveries?stuck=true&region=seoul&min_position=2:3"))
		require.EqualValues(t, 1, rows.scans.Load())

		rows.set(at(1, 2, 4))
		requireAt(t, "0:1,1:2,2:4", get(t, a, list))
		<-time.After(time.Second) // of the bubble's clock
		get(t, a, list)
		require.EqualValues(t, 3, rows.scans.Load())
	})
}

func TestPeopleSeeTheirClaimAtOnceAndOnlyTheirOwn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a, rows := newScannedAPI(t)
		owners := func(list *response) map[any]any {
			byID := map[any]any{}
			for _, d := range list.object(t)["deliveries"].([]any) {
				byID[d.(map[string]any)["delivery_id"]] = d.(map[string]any)["owner"]
			}
			return byID
		}
		before := begin(t.Context(), t, a, "/v1/deliveries", 600)
		require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D-1/taken", `{"by":"kim"}`).StatusCode)
		after := begin(t.Context(), t, a, "/v1/deliveries", 1)
		close(rows.open)
		require.Equal(t, map[any]any{"D-1": nil, "D-2": nil}, owners(before()[0]))
		require.Equal(t, map[any]any{"D-1": "kim", "D-2": nil}, owners(after()[0]))

		require.Empty(t, owners(get(t, a, "/v1/deliveries?owner=park")))
		require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D-2/taken", `{"by":"park"}`).StatusCode)
		require.Equal(t, map[any]any{"D-1": "kim"}, owners(get(t, a, "/v1/deliveries?owner=kim")))
		require.Equal(t, map[any]any{"D-2": "park"}, owners(get(t, a, "/v1/deliveries?owner=park")))
	})
}
