package tablestore

import (
	"os"
	"strings"
)

// Restored reports whether the store of each partition of each table with a [Follower] has the records that its changelog
// had when following began.
func (s *Stores) Restored() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	hasStores := map[string]bool{}
	for _, c := range s.all {
		if s.use(c.table).followed && c.Remaining() != 0 {
			return false
		}
		hasStores[c.table] = true
	}
	for table, use := range s.tables {
		if use.followed && !hasStores[table] { // its follower has yet to look up the partitions
			return false
		}
	}
	return true
}

// HasNewDisk reports whether a [Follower] has found no state store of its table on the disk.
func (s *Stores) HasNewDisk() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, use := range s.tables {
		if use.followed && !use.onDisk {
			return true
		}
	}
	return false
}

// hasStoreOf reports whether the disk has the state store of any partition of a table.
func (s *Stores) hasStoreOf(table string) bool {
	entries, _ := os.ReadDir(s.root) // a directory that cannot be read has no usable store
	for _, e := range entries {
		if e.IsDir() && strings.HasPrefix(e.Name(), table+".") {
			return true
		}
	}
	return false
}
