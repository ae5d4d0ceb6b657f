package tablestore

import (
	"sync/atomic"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
)

// A large table has millions of small rows per partition, which are written at random keys and seldom read.
// Every compaction rewrites such a store as a whole, because each level-0 table spans all keys. So it flushes
// seldom, and compacts only after many flushes, or once reads have lost more time than a compaction takes.

const (
	// largePendingBytes is pendingBytes for the stores of large tables, which do not share that of the others.
	largePendingBytes = 8 << 20
	// largeIntervals is the time between flushes, in flush intervals.
	largeIntervals = 15

	// largeTables level-0 tables are a third of a store of 3.75 million rows during a backlog, and
	// otherwise the flushes of ten hours.
	largeTables = 128
	// minLargeTables level-0 tables are never compacted for the sake of reads.
	minLargeTables = 4

	// probeBytes can be compacted in the time that a lookup needs for one level-0 table.
	probeBytes = 128
	// scanProbes is the cost of a scan in lookups: it reads a block of every table, where they test a filter.
	scanProbes = 8
)

// largeStores is what the stores of large tables share.
type largeStores struct {
	// compacting admits one compaction at a time. Each needs the disk space of its store once more, and a CPU.
	compacting atomic.Bool
}

// SetLarge tunes the state stores of a table for millions of small rows per partition, of which few are read.
// Call it before the first Get of the table.
func (s *Stores) SetLarge(table string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.use(table).large = true
}

// largeOptions is databaseOptions for a large table.
func largeOptions(readOnly bool) *opt.Options {
	o := databaseOptions(readOnly)
	o.WriteBuffer = 1 << 20
	o.CompactionTableSize = 8 << 20
	o.CompactionL0Trigger = 4 * largeTables // a restore of about seven million rows ends without a compaction
	o.OpenFilesCacheCapacity = 8 * largeTables
	// A lookup that hits decompresses one block. The others end at the filters, which take 1.25 bytes of memory per row.
	o.BlockSize = 4 << 10
	o.Compression = opt.SnappyCompression
	o.FilterBaseLg = 12
	// The pool would give a filter the 8 MiB in which a table was written, for as long as its own table is open.
	o.DisableBufferPool = true
	return o
}

// readsNeedCompaction reports whether the reads since the last compaction would have paid for another.
func (d *database) readsNeedCompaction() bool {
	probes := d.probes.Load()
	if d.large == nil || probes == 0 || d.large.compacting.Load() {
		return false
	}
	var stats leveldb.DBStats
	if d.level.Stats(&stats) != nil || len(stats.LevelTablesCounts) == 0 {
		return false
	}
	tables := int64(stats.LevelTablesCounts[0])
	return tables > minLargeTables && probes*tables*probeBytes >= stats.LevelSizes.Sum()
}
