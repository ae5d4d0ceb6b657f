//go:build linux || darwin

package tablestore

import (
	"io/fs"
	"math"
	"syscall"
)

// freeBytes returns the space available to this process in the file system of dir.
func freeBytes(dir string) (uint64, error) {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(dir, &stat); err != nil {
		return 0, &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	if stat.Blocks == 0 { // unknown, as on some network file systems
		return math.MaxUint64, nil
	}
	return stat.Bavail * uint64(stat.Bsize), nil
}
