package tablestore

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

func TestCompactionWaitsForTheEndOfARestore(t *testing.T) {
	s, want := newTestStore(t), map[string]string{}
	require.NoError(t, s.start(always))
	offset := int64(0)
	tablesAfter := func(batches int, loading bool) int {
		for range batches {
			offset++
			row := Change{fmt.Sprint(offset % 50), fmt.Append(nil, offset)}
			want[row.Key] = string(row.Value)
			s.apply([]Change{row}, storeMetadata{TopicID: "id", Offset: offset})
			s.flushIfDue(loading, false)
			require.NoError(t, s.flush())
			s.disk.compactions.Wait()
		}
		return s.disk.level0Tables()
	}

	require.Equal(t, 100, tablesAfter(100, true), "during the restore")
	require.Zero(t, tablesAfter(1, false), "after the first batch that follows")
	require.Equal(t, usualTables, tablesAfter(usualTables, false))
	require.Zero(t, tablesAfter(1, false))

	require.NoError(t, s.close())
	require.NoError(t, s.start(always))
	require.Equal(t, want, contents(t, s))
}

// Otherwise a changelog that Kafka has not compacted yet would fill the disk.
func TestARestoreOfOldVersionsIsCompacted(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	for offset := range int64(100) {
		s.apply([]Change{{"a", []byte("CREATED")}, {"a", []byte("ASSIGNED")}}, storeMetadata{TopicID: "id", Offset: offset})
		s.flushIfDue(true, false)
		require.NoError(t, s.flush())
		s.disk.compactions.Wait()
		require.LessOrEqual(t, s.disk.level0Tables(), usualTables)
	}
}

// A failover scans all old versions of the rows, so they must not stay until level 0 has its usual number of tables.
func TestTheOldVersionsOfABacklogAreCompactedOnceItIsOver(t *testing.T) {
	for name, end := range map[string]func(*Store){
		"time passes": func(s *Store) { s.disk.filled.Add(-int64(backlogOver)) },
		"a restart":   func(s *Store) { require.NoError(t, errors.Join(s.close(), s.start(always))) },
	} {
		s, offset := newTestStore(t), int64(0)
		s.pendingLimit = 1 << 20
		require.NoError(t, s.start(always))
		tablesAfter := func(rowBytes int) int {
			offset++
			s.apply([]Change{{"a", make([]byte, rowBytes)}}, storeMetadata{TopicID: "id", Offset: offset})
			s.flushIfDue(false, false)
			s.flushes.Wait()
			s.disk.compactions.Wait()
			return s.disk.level0Tables()
		}
		for n := 1; n <= 10; n++ {
			require.Equal(t, n, tablesAfter(1<<20), "during the backlog")
		}

		end(s)

		require.Zero(t, tablesAfter(1), name)
		require.Zero(t, tablesAfter(1), "%s: the next row stays in memory", name)
		require.Equal(t, map[string]string{"a": "\x00"}, contents(t, s))
	}
}

// readCounter counts the files that LevelDB opens for reading. A compaction opens tables, and a flush does not.
type readCounter struct {
	storage.Storage
	opened atomic.Int64
}

func (c *readCounter) Open(file storage.FileDesc) (storage.Reader, error) {
	c.opened.Add(1)
	return c.Storage.Open(file)
}

func TestClosingLeavesADueCompactionToTheNextStart(t *testing.T) {
	s, offset := newTestStore(t), int64(0)
	require.NoError(t, s.start(always))
	set := func(status string) {
		offset++
		s.apply([]Change{{"a", []byte(status)}}, storeMetadata{TopicID: "id", Offset: offset})
	}
	for range usualTables {
		set("CREATED")
		require.NoError(t, s.flush())
	}
	reads := &readCounter{Storage: s.disk.files.Storage}
	s.disk.files.Storage = reads
	set("ASSIGNED")

	require.NoError(t, s.close())

	require.Zero(t, reads.opened.Load())
	require.NoError(t, s.start(always))
	require.Equal(t, map[string]string{"a": "ASSIGNED"}, contents(t, s))
	set("PICKED_UP")
	require.NoError(t, s.flush())
	s.disk.compactions.Wait()
	require.Zero(t, s.disk.level0Tables())
}

// A batch that is larger than a table becomes several, of which only one has the compaction key.
func TestCompactionTakesAllTablesOfLargeBatches(t *testing.T) { compactLargeBatches(t, false) }

func TestClosingDuringACompactionLosesNoRow(t *testing.T) { compactLargeBatches(t, true) }

func compactLargeBatches(t *testing.T, interrupted bool) {
	t.Helper()
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	value, n := make([]byte, 64<<10), 0
	write := func(loading bool) {
		rows := []Change{{"\x00progress", value}}
		for range 80 {
			n++
			rows = append(rows, Change{fmt.Sprintf("D-%06d", n), value}) // no two batches overlap otherwise
		}
		require.NoError(t, s.disk.write(rows, []byte(`{"topic_id":"id"}`), loading))
	}
	for s.disk.level0Tables() < usualTables {
		write(true)
	}

	write(false)
	if interrupted {
		tables := func() int {
			all, _ := filepath.Glob(filepath.Join(s.dir, "*.ldb"))
			return len(all)
		}
		require.Eventually(t, func() bool { return tables() > s.disk.level0Tables() }, time.Minute, time.Millisecond, "compaction writes")
		require.NoError(t, s.close())
		require.NoError(t, s.start(always))
	} else {
		s.disk.compactions.Wait()
		require.Zero(t, s.disk.level0Tables())
	}
	require.Len(t, contents(t, s), n+1)
}

// BenchmarkReadAfterARestore shows what single reads cost until the first compaction, in one of eight
// partitions of ten million rows.
func BenchmarkReadAfterARestore(b *testing.B) {
	const n = 1_250_000
	s := newStore(b.TempDir(), 0, time.Hour, "this start", slog.New(slog.DiscardHandler))
	require.NoError(b, s.start(always))
	defer func() { require.NoError(b, s.close()) }()
	key := func(i int) string { return fmt.Sprintf("%016x", uint64(i%n)*0x9e3779b97f4a7c15) }
	value := make([]byte, 100)
	for i := range n {
		s.apply([]Change{{key(i), value}}, storeMetadata{TopicID: "id", Offset: int64(i)})
		s.flushIfDue(true, true)
	}
	s.flushes.Wait()
	read := func(b *testing.B) {
		b.Helper()
		for i := 0; b.Loop(); i += 7919 {
			if got, err := s.Get(key(i)); err != nil || got == nil {
				b.Fatal("row is missing: ", err)
			}
		}
	}
	b.Run("restored", read)
	require.NoError(b, s.disk.write([]Change{{key(0), value}}, []byte("{}"), false))
	s.disk.compactions.Wait()
	b.Run("compacted", read)
}
