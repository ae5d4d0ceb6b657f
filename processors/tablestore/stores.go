package tablestore

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The stores of a process share pendingBytes of RAM for what they keep between
// two flushes: a row that changes again meanwhile is written once. Each may have
// leastPendingBytes, and at most mostPendingBytes.
const (
	pendingBytes      = 16 << 20
	leastPendingBytes = 256 << 10
	mostPendingBytes  = 2 << 20
)

// FlushInterval is how often rows go to the disk at least while new ones come, by default. What a
// kill takes back is read again from the changelog.
const FlushInterval = 20 * time.Second

// Stores are the copies of all table partitions of a process, below one folder. Whoever
// writes or reads a partition shares its copy.
type Stores struct {
	root     string
	interval time.Duration
	boot     string // see bootID
	log      *slog.Logger

	mu     sync.Mutex
	all    map[string]*Copy
	tables map[string]*tableUse
}

// tableUse is what a process does with a table.
type tableUse struct {
	boundary string // key of the row that ends each epoch, for readers
	sink     Sink   // nil if nobody reads
	followed bool   // whatever others own is kept too
	owned    []int32
	assigned bool // owned is known
}

// NewStores keeps copies below a folder, and writes what is pending after interval.
func NewStores(root string, interval time.Duration, log *slog.Logger) *Stores {
	return &Stores{root: root, interval: interval, boot: bootID(), log: log, all: map[string]*Copy{}, tables: map[string]*tableUse{}}
}

// use returns the use of a table. The lock must be held.
func (s *Stores) use(table string) *tableUse {
	if s.tables[table] == nil {
		s.tables[table] = &tableUse{}
	}
	return s.tables[table]
}

// readBy says who reads the copies of a table, before anybody has got one.
func (s *Stores) readBy(table, boundary string, sink Sink) {
	s.mu.Lock()
	defer s.mu.Unlock()
	use := s.use(table)
	use.boundary, use.sink = boundary, sink
}

// Get returns the copy of a partition, the same one until DeleteOthers deletes it.
func (s *Stores) Get(table string, partition int32) *Copy {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := fmt.Sprintf("%s.%d", table, partition)
	c := s.all[name]
	if c == nil {
		use := s.use(table)
		c = newCopy(table, newStore(filepath.Join(s.root, name), partition, s.interval, s.boot, s.log), use.boundary, use.sink, s.log.With("topic", table))
		s.all[name] = c
		for _, each := range s.all {
			each.store.mu.Lock()
			each.store.pendingLimit = s.pendingShare()
			each.store.mu.Unlock()
		}
	}
	return c
}

// SetOwned sets the partitions of a table that the process owns from now on.
func (s *Stores) SetOwned(table string, partitions []int32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	use := s.use(table)
	use.owned, use.assigned = slices.Clone(partitions), true
}

// setFollowed says that the partitions of others are kept too.
func (s *Stores) setFollowed(table string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.use(table).followed = true
}

// DeleteOthers deletes the copies of partitions of a table that the process has owned before,
// and returns how many there were. They would only make their return faster. None is deleted
// where they are followed.
func (s *Stores) DeleteOthers(table string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	use := s.use(table)
	if !use.assigned || use.followed {
		return 0
	}
	kept, _ := os.ReadDir(s.root) // what can not be read can not be deleted either
	for _, e := range kept {
		number, ok := strings.CutPrefix(e.Name(), table+".")
		partition, err := strconv.ParseInt(number, 10, 32)
		if !ok || err != nil || slices.Contains(use.owned, int32(partition)) {
			continue
		}
		if c := s.all[e.Name()]; c != nil {
			_ = c.close() // what it could not write goes anyway
			delete(s.all, e.Name())
		}
		if os.RemoveAll(filepath.Join(s.root, e.Name())) == nil {
			n++
		}
	}
	return n
}

// pendingShare is what each store may keep in RAM. The lock must be held.
func (s *Stores) pendingShare() int {
	return min(max(pendingBytes/max(1, len(s.all)), leastPendingBytes), mostPendingBytes)
}

// Kept returns how many offsets are left to read of each partition of a table that is
// followed for others; -1 if that is not known yet.
func (s *Stores) Kept(table string) map[int32]int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.use(table).followed {
		return nil
	}
	kept := map[int32]int64{}
	for _, c := range s.all {
		if c.table == table && c.isFollowed() {
			kept[c.store.partition] = c.Remaining()
		}
	}
	return kept
}

// Close writes what is pending, and closes all copies.
func (s *Stores) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	errs := make(chan error, len(s.all))
	for _, c := range s.all {
		go func() { errs <- c.close() }()
	}
	var err error
	for range s.all {
		err = errors.Join(err, <-errs)
	}
	return err
}
