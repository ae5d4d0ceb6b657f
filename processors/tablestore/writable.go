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
	most := 2 * s.pendingShare() // a store may have to write that much at a time
	for _, c := range s.all {
		size, _ := c.store.unwritten()
		most += size
	}
	s.mu.Unlock()
	return checkWritable(s.root, uint64(most))
}

// checkWritable returns why so many bytes cannot be written to a folder, nil if they can. It
// writes next to nothing, because stores that work need the room that is left.
func checkWritable(dir string, bytes uint64) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	free, err := freeBytes(dir)
	if err != nil {
		return err
	}
	if free < bytes {
		return &fs.PathError{Op: "checking free space in", Path: dir, Err: syscall.ENOSPC}
	}
	probe := filepath.Join(dir, "probe") // one name: what a kill leaves goes the next time
	err = os.WriteFile(probe, make([]byte, 4<<10), 0o600)
	_ = os.Remove(probe) // another follower with this folder may have done it
	return err
}
