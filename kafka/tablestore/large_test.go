package tablestore

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

// largeCopy is an open store of a large table, which is its own writer.
type largeCopy struct{ *Copy }

func newLargeStores(tb testing.TB) *Stores {
	tb.Helper()
	stores := NewStores(tb.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	stores.SetLarge("large")
	tb.Cleanup(func() { require.NoError(tb, stores.Close()) })
	return stores
}

func openLarge(tb testing.TB, stores *Stores) largeCopy {
	tb.Helper()
	c := stores.Get("large", 0)
	c.Acquire(c)
	require.NoError(tb, c.open(c, "id", always))
	require.NoError(tb, c.Complete(c))
	return largeCopy{c}
}

func (c largeCopy) put(tb testing.TB, rows ...Change) {
	tb.Helper()
	require.NoError(tb, c.Put(c.Copy, rows, c.Offset()+int64(len(rows))))
}

// settle returns the number of level-0 tables once no flush or compaction is running.
func (c largeCopy) settle() int {
	c.store.flushes.Wait()
	c.store.disk.compactions.Wait()
	return c.store.disk.level0Tables()
}

// addTables flushes n times.
func (c largeCopy) addTables(t *testing.T, n int) int {
	t.Helper()
	for range n {
		c.put(t, Change{fmt.Sprint(c.Offset()), make([]byte, 30)})
		require.NoError(t, c.store.flush())
	}
	return c.settle()
}

func TestScanEqualsASortedMap(t *testing.T) {
	testtier.Slow(t)
	c, model, random := openLarge(t, newLargeStores(t)), map[string][]byte{}, rand.New(rand.NewPCG(1, 2))
	key := func() string {
		return string([]byte{0, 1, 'a', 'b', 255, 0, 'a', 255}[random.IntN(5):][:random.IntN(4)]) + fmt.Sprint(random.IntN(9))[:random.IntN(2)]
	}
	for step := range 2000 {
		for range random.IntN(12) {
			row := Change{key(), fmt.Append([]byte{}, step)[:random.IntN(2)]}
			if model[row.Key] = row.Value; random.IntN(2) == 0 {
				row.Value = nil
				delete(model, row.Key)
			}
			c.put(t, row)
		}
		if random.IntN(10) == 0 {
			require.NoError(t, c.store.flush())
		}
		after, n := key(), random.IntN(12)
		var want []Change
		for _, k := range slices.Sorted(maps.Keys(model)) {
			if k > after && len(want) < n {
				want = append(want, Change{k, model[k]})
			}
		}

		got, err := c.Committed().Scan(after, n)

		require.NoError(t, err)
		require.Equal(t, want, append([]Change(nil), got...), "step %d: %d rows after %q", step, n, after)
	}
	require.NoError(t, c.close())
	_, err := c.Committed().Scan("", 1)
	require.ErrorIs(t, err, os.ErrClosed)
}

func TestALargeTableLeavesTheMemoryOfOtherStores(t *testing.T) {
	stores := newLargeStores(t)
	for p := range int32(16) {
		stores.Get("rows", p)
		stores.Get("large", p)
	}
	require.Equal(t, 1<<20, stores.Get("rows", 0).store.pendingLimit)
	require.Equal(t, 512<<10, stores.Get("large", 0).store.pendingLimit)
}

func TestALargeStoreCompactsSeldomAndAlone(t *testing.T) {
	stores := newLargeStores(t)
	c := openLarge(t, stores)
	require.Equal(t, largeTables, c.addTables(t, largeTables))

	stores.large.compacting.Store(true)
	require.Equal(t, largeTables+1, c.addTables(t, 1), "another store is compacting")

	stores.large.compacting.Store(false)
	require.Zero(t, c.addTables(t, 1))
	require.False(t, stores.large.compacting.Load())
	require.Len(t, contents(t, c.store), largeTables+2)
}

// A source that is read again looks up every event, and may change nothing.
func TestReadsAloneCompactALargeStore(t *testing.T) {
	c := openLarge(t, newLargeStores(t))
	c.addTables(t, 20)
	c.put(t)
	require.Equal(t, 20, c.settle(), "without reads")

	for range 100 {
		_, err := c.Committed().Get("absent")
		require.NoError(t, err)
	}
	c.put(t)

	require.Zero(t, c.settle())
	require.Len(t, contents(t, c.store), 20)
}

// BenchmarkLargeStore fills one of eight partitions as a backlog does, with a row for each iteration.
// Run it with -benchtime=3750000x.
func BenchmarkLargeStore(b *testing.B) {
	stores, random := newLargeStores(b), rand.NewChaCha8([32]byte{})
	for p := range int32(8) {
		stores.Get("large", p)
	}
	heap := func() float64 {
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	key := func() string {
		id := make([]byte, 17)
		_, _ = random.Read(id[1:])
		return string(id)
	}
	before, n := heap(), 0
	c := openLarge(b, stores)
	var rows []Change
	for ; b.Loop(); n++ {
		value := binary.BigEndian.AppendUint64([]byte{1, 2, 3}, 1_800_000_000e9+random.Uint64()>>13)
		value = binary.BigEndian.AppendUint64(value, random.Uint64()>>22)
		if rows = append(rows, Change{key(), fmt.Appendf(value, "\x09region-%02d\x01", n%20)}); len(rows) == 2000 {
			c.put(b, rows...)
			rows = rows[:0]
		}
	}
	b.ReportMetric(float64(c.settle()), "level-0-tables")
	timed := func(unit string, times int, read func() error) {
		began := time.Now()
		for range times {
			require.NoError(b, read())
		}
		b.ReportMetric(float64(time.Since(began).Microseconds())/float64(times), unit)
	}
	miss := func() error { _, err := c.Committed().Get(key()); return err }
	timed("µs/miss", 50_000, miss)
	timed("µs/scan", 100, func() error { _, err := c.Committed().Scan(key(), 2000); return err })
	b.ReportMetric((heap()-before)/float64(n), "heap-B/row")
	files, err := os.ReadDir(c.store.dir)
	require.NoError(b, err)
	size := 0.0
	for _, file := range files {
		if info, err := file.Info(); err == nil {
			size += float64(info.Size())
		}
	}
	b.ReportMetric(size/float64(n), "disk-B/row")
	began := time.Now()
	c.put(b)
	c.settle()
	b.ReportMetric(time.Since(began).Seconds(), "s/compaction")
	timed("µs/miss-compacted", 50_000, miss)
}
