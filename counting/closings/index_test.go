package closings_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/closings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

func liveHeap() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc)
}

// The market of docs/how-to/size-a-deployment.md has 200 closings a day in each store, and 12 partitions.
func TestAClosingOfAStoreNeedsLessThanEightBytes(t *testing.T) {
	testtier.Slow(t)
	const stores, closingsEach, partitions = 1000, 200, 12
	l, random := layout(24*time.Hour), rand.New(rand.NewPCG(1, 2))
	delivered, _ := model.BuiltinLifecycle().Lookup("DELIVERED")
	midnight := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	noon := midnight + int64(12*time.Hour)
	afternoon := make([]int64, stores)
	var x closings.Index
	before := liveHeap()
	for store := range stores {
		var buckets [partitions]closings.Buckets
		for range closingsEach {
			p, at := random.Int32N(partitions), midnight+random.Int64N(int64(24*time.Hour))
			if buckets[p].Add(l.Bucket(at), delivered, 1); at >= noon {
				afternoon[store]++
			}
			for _, row := range buckets[p].Cut(nil, fmt.Sprint("store_id=", store), false) {
				x.Set(p, row.Scope, row.Counts)
			}
		}
	}
	each := (liveHeap() - before) / (stores * closingsEach)
	t.Logf("%.1f bytes per closing", each)
	require.Less(t, each, 8.0)
	for store, want := range afternoon {
		day := model.ScopeCounts{Scope: fmt.Sprint("store_id=", store), Counts: []model.StatusCount{{Status: "DELIVERED", Closed: closingsEach}}}
		require.Equal(t, []model.StatusCount{{Status: "DELIVERED", Closed: want}}, x.Narrow(l, day, noon).Counts)
	}
}
