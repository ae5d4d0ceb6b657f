package tablestore

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStoresAreRestoredOnceEveryFollowedPartitionIs(t *testing.T) {
	s := NewStores(t.TempDir(), time.Second, slog.New(slog.DiscardHandler))
	reach := func(table string, partition int32, next, end int64) {
		c := s.Get(table, partition)
		c.next.Store(next)
		c.target.Store(end)
	}
	s.setFollowed("rows")
	s.setFollowed("counts")
	reach("not followed", 0, 0, 9)
	reach("counts", 0, 5, 5)
	require.False(t, s.Restored(), "the partitions of a table are unknown")

	reach("rows", 0, 7, 7)
	reach("rows", 1, 0, -1)
	require.False(t, s.Restored(), "an end offset is unknown")

	reach("rows", 1, 2, 3)
	require.False(t, s.Restored(), "an offset is left")

	reach("rows", 1, 3, 3)
	require.True(t, s.Restored())
}

func TestADiskIsNewWithoutAStoreOfAFollowedTable(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "rows.3"), 0o750))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "counts-of-others.0"), 0o750))
	s := NewStores(dir, time.Second, slog.New(slog.DiscardHandler))

	s.setFollowed("rows")
	require.False(t, s.HasNewDisk())

	s.setFollowed("counts")
	require.NoError(t, os.Mkdir(filepath.Join(dir, "counts.0"), 0o750)) // as its follower does
	require.True(t, s.HasNewDisk())
}
