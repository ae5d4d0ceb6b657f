//go:build linux || darwin

package tablestore

import (
	"io/fs"
	"syscall"
)

// SpaceOf returns the space of the file system with dir.
func SpaceOf(dir string) (Space, error) {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(dir, &stat); err != nil {
		return Space{}, &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	unit := blockBytes(&stat)
	return Space{Size: stat.Blocks * unit, Available: stat.Bavail * unit}, nil
}
