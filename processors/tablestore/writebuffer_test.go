package tablestore

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// oneOf120 returns an open store of a large table with 120 partitions.
func oneOf120(t *testing.T) largeCopy {
	t.Helper()
	stores := newLargeStores(t)
	for p := range int32(120) {
		stores.Get("large", p)
	}
	return openLarge(t, stores)
}

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // pools keep their contents for one collection
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestAQuietStoreAmongManyHoldsLittleMemory(t *testing.T) {
	before := liveHeap()

	c := oneOf120(t)
	c.put(t, Change{"D-1", []byte("row")})
	require.NoError(t, c.store.flush())

	require.Less(t, liveHeap()-before, int64(1<<20), "one buffer of the full size")
	runtime.KeepAlive(c)
}

func TestABatchUpToTheFullBufferIsOneTable(t *testing.T) {
	c := oneOf120(t)
	for i, kilobytes := range []int{1, 900, 2, 300, 1, 200, 900} {
		rows := make([]Change, kilobytes)
		for n := range rows {
			rows[n] = Change{fmt.Sprint("D-", n), make([]byte, 1000)}
		}
		c.put(t, rows...)
		require.NoError(t, c.store.flush())

		require.Equal(t, i+1, c.settle(), "after %d kB", kilobytes)
	}
}

func TestTheFlushLimitIsBoundedWhateverTheShare(t *testing.T) {
	require.Equal(t, 2<<20, newLargeStores(t).Get("rows", 0).store.pendingLimit, "a sole store")
	require.Equal(t, 256<<10, oneOf120(t).store.pendingLimit)
}
