package tablestore

import (
	"strconv"
	"time"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/util"
)

// Numbers of level-0 tables at which they are compacted. With more tables each row is rewritten less
// often, and a single read, which is rare, checks more of them.
const (
	usualTables = 32
	// maxTables applies while compaction is postponed. It is LevelDB's own threshold, because that
	// cannot be changed while a database is open.
	maxTables = 128
)

// postponesCompaction reports whether compaction can wait after the next flush: during a restore that brings
// few old versions. Compaction was a fifth of the CPU time of restoring ten million rows; until it runs, single
// reads take three times as long. A larger write buffer would cost memory in every partition. s.mu must be held.
func (s *Store) postponesCompaction() bool {
	replaced := s.appliedRows - len(s.pending)
	return s.loading && replaced <= s.appliedRows/32
}

// A backlog can leave more bytes in level 0 than in the rest of a store. They are mostly old versions, which a failover
// has to scan. So a store is also compacted once it has not filled its memory for backlogOver, if level 0 has half as
// many bytes as the rest, and at least minBloatBytes.
const (
	backlogOver   = 5 * time.Second
	minBloatBytes = 8 << 20
)

// measureBloat records whether level 0 is too large for scans.
func (d *database) measureBloat() {
	var stats leveldb.DBStats
	if d.large == nil && d.level.Stats(&stats) == nil && len(stats.LevelSizes) > 0 {
		d.bloated.Store(stats.LevelSizes[0] >= max(minBloatBytes, stats.LevelSizes.Sum()/3))
	}
}

func (d *database) scansNeedCompaction() bool {
	return d.bloated.Load() && !d.compacting.Load() && time.Since(time.Unix(0, d.filled.Load())) >= backlogOver
}

func (d *database) level0Tables() int {
	property, _ := d.level.GetProperty("leveldb.num-files-at-level0") // fails only once it is closed
	n, _ := strconv.Atoi(property)
	return n
}

// claimCompaction reports whether a compaction is due. Then startCompaction or endCompaction must follow.
func (d *database) claimCompaction() bool {
	if d.large != nil {
		return (d.level0Tables() >= largeTables || d.readsNeedCompaction()) && d.large.compacting.CompareAndSwap(false, true)
	}
	return !d.compacting.Load() && d.level0Tables() >= usualTables || d.scansNeedCompaction()
}

func (d *database) endCompaction() {
	d.probes.Store(0)
	d.bloated.Store(false) // also after a failure, which is then retried only after the next flush
	d.compacting.Store(false)
	if d.large != nil {
		d.large.compacting.Store(false)
	}
}

// startCompaction compacts the table that has compactionKey, and the level-0 tables that overlap it.
// With any other range, LevelDB would start over for as long as batches arrive.
func (d *database) startCompaction() {
	d.compacting.Store(true)
	d.compactions.Go(func() {
		defer d.endCompaction()
		// LevelDB retries after an error, and reads and writes report their own.
		_ = d.level.CompactRange(util.Range{Start: []byte(compactionKey), Limit: []byte(compactionKey)})
	})
}

// stopCompaction makes a running compaction fail at its next write, and waits for that. Closing LevelDB would end it
// too, but with a data race on a channel of CompactRange.
func (d *database) stopCompaction() {
	d.files.closing.Store(true)
	d.compactions.Wait()
}
