package tablestore

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
)

// fill writes batches of rows to a store, some of which change or delete others, and returns
// what it holds at each offset.
func fill(t *testing.T, s *Store, random *rand.Rand, batches int) map[int64]map[string]string {
	t.Helper()
	rows, at := map[string]string{}, map[int64]map[string]string{-1: {}}
	for offset := range int64(batches) {
		var changes []Change
		for range 1 + random.IntN(300) {
			key, value := strconv.Itoa(random.IntN(500)), strconv.Itoa(random.IntN(1e9))
			if random.IntN(4) == 0 {
				changes = append(changes, Change{Key: key})
				delete(rows, key)
				continue
			}
			changes = append(changes, Change{key, []byte(value)})
			rows[key] = value
		}
		s.put(offset, changes...)
		require.NoError(t, s.flush())
		at[offset] = maps.Clone(rows)
	}
	return at
}

// Whichever file is truncated, zeroed or changed, a store equals the changelog up to its offset or is wiped.
func TestACorruptStoreReturnsNoWrongRow(t *testing.T) {
	testtier.Slow(t)
	random := rand.New(rand.NewPCG(1, 2))
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	at := fill(t, s, random, 40)
	left := killed(t, s)
	files, err := os.ReadDir(left)
	require.NoError(t, err)
	damages := map[string]func([]byte) []byte{
		"cut":     func(b []byte) []byte { return b[:random.IntN(len(b)+1)] },
		"zeroed":  func(b []byte) []byte { clear(b[random.IntN(len(b)+1):]); return b },
		"changed": func(b []byte) []byte { b[random.IntN(len(b))] ^= 1 << random.IntN(8); return b },
	}
	intact, emptied := 0, 0
	for _, file := range files {
		for name, change := range damages {
			for try := range 2 {
				t.Run(fmt.Sprintf("%s %s %d", file.Name(), name, try), func(t *testing.T) {
					damaged := newTestStore(t)
					require.NoError(t, os.CopyFS(damaged.dir, os.DirFS(left)))
					overwrite(t, filepath.Join(damaged.dir, file.Name()), func(b []byte) []byte {
						if len(b) == 0 {
							return b
						}
						return change(b)
					})
					require.NoError(t, damaged.start(always))
					got := map[string]string{}
					_, rows, failed := damaged.Rows()
					for k, v := range rows {
						got[k] = string(v)
					}
					if failed() != nil {
						require.NoError(t, damaged.start(always), "the next attempt starts empty")
						require.Equal(t, int64(-1), damaged.metadata().Offset)
						got = contents(t, damaged)
					}
					if damaged.metadata().Offset < 0 {
						emptied++
					} else {
						intact++
					}
					require.Equal(t, at[damaged.metadata().Offset], got)
				})
			}
		}
	}
	require.Positive(t, intact)
	require.Positive(t, emptied)
}

// A killed process loses nothing that was flushed, and its store is a prefix.
func TestAKilledStoreIsAPrefix(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	at := fill(t, s, random, 30)
	for k := range int64(5) {
		s.put(30+k, Change{"pending", []byte{byte(k)}})
	}
	next := newTestStore(t)
	require.NoError(t, os.CopyFS(next.dir, os.DirFS(killed(t, s))))
	require.NoError(t, next.start(always))
	require.Equal(t, int64(29), next.metadata().Offset)
	require.Equal(t, at[29], contents(t, next))
}

// killed returns a folder with what a kill leaves of a store.
func killed(t *testing.T, s *Store) (dir string) {
	t.Helper()
	dir = t.TempDir()
	require.NoError(t, s.detachDisk().close()) // it writes nothing then
	require.NoError(t, os.CopyFS(dir, os.DirFS(s.dir)))
	return dir
}

// A million rows of 150 bytes, in batches of 10,000; then all of them are read, and some one
// by one.
func BenchmarkStore(b *testing.B) {
	const rows, batch = 1_000_000, 10_000
	value := make([]byte, 150)
	keys := make([]string, rows)
	for i := range keys {
		keys[i] = fmt.Sprintf("delivery-%016x", uint64(i)*0x9e3779b97f4a7c15)
	}
	s := newStore(filepath.Join(b.TempDir(), "s"), 0, 1e18, "boot", nil)
	require.NoError(b, s.start(always))
	b.Run("load", func(b *testing.B) {
		for b.Loop() {
			for i := 0; i < rows; i += batch {
				changes := make([]Change, batch)
				for j := range changes {
					changes[j] = Change{keys[i+j], value}
				}
				meta := s.metadata()
				meta.advance(changes, meta.Offset+1)
				s.apply(changes, meta)
				s.flushIfDue(true, true)
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/rows, "ns/row")
	})
	b.Run("scan", func(b *testing.B) {
		for b.Loop() {
			_, all, failed := s.Rows()
			n := 0
			for range all {
				n++
			}
			require.NoError(b, failed())
			require.Equal(b, rows, n)
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/rows, "ns/row")
	})
	b.Run("get", func(b *testing.B) {
		const gets = 20_000
		random := rand.New(rand.NewPCG(1, 2))
		for b.Loop() {
			for range gets {
				v, err := s.Get(keys[random.IntN(rows)])
				require.NoError(b, err)
				require.Len(b, v, 150)
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/gets, "ns/get")
	})
	require.NoError(b, s.close())
}
