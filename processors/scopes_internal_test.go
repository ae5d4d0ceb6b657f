package processors

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// A value may take 1 kB in a replica, of which the views need a third. A store is in several partitions, and has
// live and closed deliveries. The test is not parallel, because it measures the heap.
func TestBothStagesHoldAValueInLittleMemory(t *testing.T) {
	testtier.Slow(t)
	const stores, partitions = 20_000, 4
	s := counting.DefaultSettings()
	s.Dimensions = []model.Dimension{model.Region, model.StoreID}
	before := liveHeap()

	first, second := make([]*tally, partitions), newContributions(partitions)
	for p := range first {
		first[p] = newTally(s, new(counting.NewStreamTime()))
		for i := range stores {
			d := &delivery{RowState: counting.RowState{Status: 1, ClosedAt: model.None}, row: &model.Row{}}
			if p%2 == 1 {
				d.RowState = counting.RowState{Status: s.Lifecycle.Abandoned(), Closed: true, ClosedAt: input.MinEventTime + int64(i)*int64(time.Second)}
			}
			d.row.Dimensions[model.StoreID].Value = fmt.Sprintf("store-%06d", i)
			d.scopes = first[p].setOf(d, d.scopes)
			first[p].add(d, +1)
		}
		second.apply(&model.Tally{Partition: int32(p), Full: true, Position: 1, Audited: model.None, Scopes: first[p].flush(true)}, time.Time{})
	}
	total, _ := second.rows.get(totalRow, "store_id=store-012345")
	require.Equal(t, []model.StatusCount{{Status: "ABANDONED", Closed: 2}, {Status: "CREATED", Live: 2}}, total)
	second.changed, second.ctx = nil, txContext{}

	require.Less(t, (liveHeap()-before)/stores, int64(500))
	runtime.KeepAlive(first)
	runtime.KeepAlive(second)
}
