package tablestore

import "syscall"

// blockBytes returns the unit of the block counts.
func blockBytes(stat *syscall.Statfs_t) uint64 { return uint64(stat.Bsize) }
