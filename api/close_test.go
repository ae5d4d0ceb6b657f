package api_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// queuedCloser publishes at once, but its event is counted only after the backlog before it.
type queuedCloser struct {
	deliveries *fakeDeliveries
	backlog    time.Duration
}

func (c queuedCloser) Close(_ context.Context, id string, status model.Status, mark *model.Correction) (model.Position, error) {
	time.AfterFunc(c.backlog, func() {
		c.deliveries.set(at(-1, -1, 17), model.Delivery{ID: id, Status: status, Closed: true, Correction: mark})
	})
	return at(-1, -1, 17), nil
}

func TestAClosingWaitsForTheBacklogOfAReplicaThatIsNotStale(t *testing.T) {
	loadValidator()
	closeBehind := func(t *testing.T, backlog time.Duration) *response {
		t.Helper()
		w, _ := deskWorld(t, "of-kim kim write,close")
		w.deliveries.set(at(-1, -1, 16), model.Delivery{ID: "D-1", Since: eventTime})
		w.options.Closer = queuedCloser{w.deliveries, backlog}
		return send(t, w.api(t), http.MethodPut, "/v1/deliveries/D-1/closed", `{"status":"CANCELLED","reason":"a duplicate"}`,
			"Authorization", "Bearer of-kim")
	}
	synctest.Test(t, func(t *testing.T) {
		require.Equal(t, "CANCELLED", closeBehind(t, 29*time.Second).object(t)["status"])
		require.Equal(t, true, requireProblem(t, closeBehind(t, 31*time.Second), "not-saved")["maybe_saved"])
	})
}
