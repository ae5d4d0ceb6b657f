package service

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// After a rebuild under another prefix the disk holds what is used, and what is
// not ours.
func TestObsoleteStateStoresAreDropped(t *testing.T) {
	dir := t.TempDir()
	kept := []string{
		"tables/v2-latest-delivery-table.0", "tables/v2-latest-delivery-table.11", "tables/v2-count-per-status-table.0",
		"tables/v2-delivery-endings.3", "views/notes-table.txt", "other",
	}
	former := []string{
		"tables/latest-delivery-table.0", "tables/count-per-status-table.0", "tables/a.b-latest-delivery-table.12", "tables/delivery-endings.3",
		"processors/v2-latest-delivery-table.0", "views/v2-latest-delivery-table.0", "views/latest-delivery-table.1", // of former releases
	}
	for _, folder := range append(kept, former...) {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, folder, "rows"), 0o700))
	}

	dropped, err := dropObsoleteStores(dir, "v2-latest-delivery-table", "v2-delivery-endings", "v2-count-per-status-table")

	require.NoError(t, err)
	require.Len(t, dropped, len(former))
	for _, folder := range kept {
		require.DirExists(t, filepath.Join(dir, folder))
	}
	for _, folder := range former {
		require.NoDirExists(t, filepath.Join(dir, folder))
	}
}
