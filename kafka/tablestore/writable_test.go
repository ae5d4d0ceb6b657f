package tablestore

import (
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A nearly full disk is probed repeatedly. That must not use the space of working stores, nor leave
// files after a kill.
func TestTheDiskProbeIsSmallAndRemoved(t *testing.T) {
	dir := t.TempDir()
	probe, written := filepath.Join(dir, "probe"), filepath.Join(t.TempDir(), "written")
	require.NoError(t, os.WriteFile(probe, []byte("left by a kill"), 0o600))
	require.NoError(t, os.Link(probe, written)) // shows what the probe held

	require.NoError(t, NewStores(dir, time.Hour, slog.New(slog.DiscardHandler)).Writable())

	held, err := os.ReadFile(written)
	require.NoError(t, err)
	require.Equal(t, make([]byte, 4<<10), held)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}

// On a full disk, only the state stores of other members' partitions are deleted.
func TestOnlyTheStoresOfOthersAreDiscarded(t *testing.T) {
	dir := t.TempDir()
	s := NewStores(dir, time.Hour, slog.New(slog.DiscardHandler))
	for _, name := range []string{"rows.0", "rows.1", "rows.12", "rows.x", "other-rows.0", "rows-of-others.1"} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, name), 0o750))
	}
	require.NoError(t, s.Get("rows", 2).open(nil, "id", always))
	require.Zero(t, s.DeleteOthers("rows"), "the assignment is not known yet")
	s.SetOwned("rows", []int32{1})

	require.Equal(t, 3, s.DeleteOthers("rows"))

	left, err := filepath.Glob(filepath.Join(dir, "*"))
	require.NoError(t, err)
	for i := range left {
		left[i] = filepath.Base(left[i])
	}
	require.Equal(t, []string{"other-rows.0", "rows-of-others.1", "rows.1", "rows.x"}, left)
	require.NoError(t, s.Get("rows", 2).open(nil, "id", always), "it may come back")
	require.NoError(t, s.Close())
}

func TestAFullDiskIsNotWritable(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, checkWritable(dir, 1))
	err := checkWritable(dir, 1<<62)
	require.ErrorIs(t, err, syscall.ENOSPC)
}

// A replica that rejoined with less free space would fail repeatedly.
func TestADiskNeedsSpaceForAllUnwrittenRows(t *testing.T) {
	s := NewStores(t.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	store := s.Get("rows", 0).store
	store.flushBytes = 1 << 60
	require.NoError(t, s.Writable())
	store.failed = syscall.ENOSPC
	require.ErrorIs(t, s.Writable(), syscall.ENOSPC)
}
