package views_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting/closings"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
	"deliverystat/views"
)

// The test is not parallel, because it measures allocations.
func TestAnUpdateDoesNotCopyTheOtherValues(t *testing.T) {
	const stores = 50_000
	total := func(scope string, counts ...model.StatusCount) tablestore.Change {
		return tablestore.Change{Key: codecs.TotalKey(scope), Value: stored.AppendCounts(nil, counts)}
	}
	checkpoint := func(clock time.Duration) tablestore.Change {
		return tablestore.Change{Key: model.CheckpointRowKey, Value: stored.AppendCountsCheckpointRow(nil, &model.CountsCheckpointRow{
			Partitions: []model.PartitionCounts{{Position: 1, StreamTime: int64(clock), Watermark: model.None, Full: true}},
		})}
	}
	marker := closings.NewLayout(model.BuiltinLifecycle(), time.Hour, 0).Marker()
	rows := []tablestore.Change{total(marker.Scope, marker.Counts...), total("region=seoul", model.StatusCount{Status: "CREATED", Live: stores})}
	for i := range stores {
		rows = append(rows, total(fmt.Sprint("store_id=", i), model.StatusCount{Status: "CREATED", Live: 1}))
	}
	fold := views.NewCountsFold(0)
	fold.OmitGroups = true
	old, err := fold.Apply(append(rows, checkpoint(2*time.Hour)))
	require.NoError(t, err)

	pickedUp := model.StatusCount{Status: "PICKED_UP", Live: 1}
	update := []tablestore.Change{total("store_id=7", pickedUp), {Key: codecs.TotalKey("store_id=8")}, checkpoint(3 * time.Hour)}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	next, err := fold.Apply(update)
	runtime.ReadMemStats(&after)

	require.NoError(t, err)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(stores), "less than a byte per value")
	require.Greater(t, next.Window.Since, old.Window.Since, "although the window has moved")
	group, _ := next.Group("store_id=7")
	require.Equal(t, []model.StatusCount{pickedUp}, group.Counts)
	require.Equal(t, []int{stores - 1, 1, 0}, []int{next.Values("store_id"), next.Values("region"), next.Values("service")})
	group, _ = old.Group("store_id=7")
	require.Equal(t, "CREATED", group.Counts[0].Status, "a snapshot is immutable")
	require.Equal(t, stores, old.Values("store_id"))
}
