package tablestore

import (
	"cmp"
	"syscall"
)

// blockBytes returns the unit of the block counts. Bsize is the preferred size of a transfer, which can be larger.
func blockBytes(stat *syscall.Statfs_t) uint64 { return uint64(cmp.Or(stat.Frsize, stat.Bsize)) }
