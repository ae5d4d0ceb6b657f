package processors

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// A value may take 1 kB in a replica, of which the views and the garbage collector need the most.
// The test is not parallel, because it measures the heap.
func TestBothStagesHoldAValueInLittleMemory(t *testing.T) {
	const stores = 50_000
	s := DefaultSettings()
	s.Dimensions = []codecs.Attribute{codecs.StoreID}
	before := liveHeap()

	first, second := newTally(s, new(NewStreamTime())), newContributions(1)
	for i := range stores {
		d := &delivery{RowState: RowState{Status: 1, ClosedAt: codecs.None}, row: &codecs.Row{}}
		d.row.Attributes[codecs.StoreID].Value = fmt.Sprintf("store-%06d", i)
		d.scopes = first.setOf(d, d.scopes)
		first.add(d, +1)
	}
	second.apply(&codecs.Tally{Full: true, Position: 1, Audited: codecs.None, Scopes: first.flush(true)}, time.Time{})
	require.Len(t, second.changed, 2*(stores+2), "a contribution and a total for each store, for all of them, and for the marker")
	second.changed, second.ctx = nil, txContext{}

	require.Less(t, (liveHeap()-before)/stores, int64(300))
	runtime.KeepAlive(first)
	runtime.KeepAlive(second)
}
