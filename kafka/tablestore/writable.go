package tablestore

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Writable returns why the stores cannot be written, nil if they can.
func (s *Stores) Writable() error {
	s.mu.Lock()
	needed := 2 * pendingLimitOf(s.pendingShare(false)) // the largest flush of one store
	for _, c := range s.all {
		size, _ := c.store.unwritten()
		needed += size
	}
	s.mu.Unlock()
	return checkWritable(s.root, uint64(needed))
}

// checkWritable returns why so many bytes cannot be written to dir, or nil. It writes only a small
// probe, because working stores need the remaining space.
func checkWritable(dir string, bytes uint64) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	space, err := SpaceOf(dir)
	if err != nil {
		return err
	}
	if space.Known() && space.Available < bytes {
		return &fs.PathError{Op: "checking free space in", Path: dir, Err: syscall.ENOSPC}
	}
	probe := filepath.Join(dir, "probe") // a fixed name, so the next probe removes one left by a kill
	err = os.WriteFile(probe, make([]byte, 4<<10), 0o600)
	_ = os.Remove(probe) // a concurrent probe may have removed it
	return err
}
