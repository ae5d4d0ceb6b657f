package referencemodel_test

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

func TestClosedFromCountsTheClosingsAtOrAfterATime(t *testing.T) {
	lifecycle := model.BuiltinLifecycle()
	minute := func(n int) int64 { return time.Date(2026, time.May, 4, 12, n, 0, 0, time.UTC).UnixNano() }
	m := referencemodel.New(referencemodel.Rules{
		Lifecycle: lifecycle, Lateness: time.Hour, MaxFuture: time.Hour, Dimensions: []model.Dimension{model.Region},
	})
	apply := func(id, statusName, region string, at int) {
		status, ok := lifecycle.Parse(statusName)
		require.True(t, ok, statusName)
		event := &model.Event{DeliveryID: id, Status: status, OccurredAt: minute(at)}
		event.Dimensions[model.Region] = region
		m.Apply(referencemodel.Entry{Timestamp: minute(at), Event: event})
	}
	apply("early", "DELIVERED", "seoul", 1)
	apply("on the boundary", "DELIVERED", "seoul", 2)
	apply("elsewhere", "CANCELLED", "busan", 3)
	apply("live", "ASSIGNED", "seoul", 4)
	closedFrom := func(scope string, since int) map[string]int {
		closed := m.ClosedFrom(scope, minute(since))
		require.Contains(t, closed, "RETURNED", "a terminal status without deliveries")
		maps.DeleteFunc(closed, func(_ string, n int) bool { return n == 0 })
		return closed
	}

	require.Equal(t, map[string]int{"DELIVERED": 2, "CANCELLED": 1}, closedFrom("", 0))
	require.Equal(t, map[string]int{"DELIVERED": 1, "CANCELLED": 1}, closedFrom("", 2))
	require.Equal(t, map[string]int{"DELIVERED": 1}, closedFrom("region=seoul", 2))
	require.Empty(t, closedFrom("", 4))
}
