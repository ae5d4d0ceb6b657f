package tablestore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"log/slog"
	"maps"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"deliverystat/processors/kafka"
)

// storeMetadata is written in one batch with the rows it speaks of, as its mark.
type storeMetadata struct {
	TopicID   string `json:"topic_id"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"` // last changelog offset that the rows contain; -1 for none
	Sum       uint64 `json:"sum"`    // of the record there; 0 if it is not known
	// Read is when that was read, in Unix seconds by the clock of this machine; 0 if it is
	// not known.
	Read int64 `json:"read"`
}

// advance notes rows, and the offset of the last of them.
func (m *storeMetadata) advance(rows []Change, offset int64) {
	if offset > m.Offset && len(rows) > 0 {
		m.Offset, m.Sum, m.Read = offset, kafka.Sum(rows[len(rows)-1].Key, rows[len(rows)-1].Value), time.Now().Unix()
	}
}

// Store holds the rows of one table partition: in memory what has come last, and a database on
// disk.
//
// It only ever holds committed rows, each batch together with the changelog
// offset it reaches. So whatever kills the process, what is on disk equals a prefix of the
// committed changelog, and recovery resumes behind that offset. It is a cache:
// losing it costs time, never a row.
type Store struct {
	dir       string
	partition int32
	interval  time.Duration
	boot      string // see bootID
	log       *slog.Logger
	wrap      func(storage.Storage) storage.Storage // for tests of what a disk may do; nil otherwise

	flushMu sync.Mutex    // held while rows go to disk, and to open or close it
	onDisk  storeMetadata // what the disk holds, also while it is closed; zero if it is not known

	mu           sync.RWMutex
	disk         *database // nil if it is closed
	meta         storeMetadata
	pending      map[string][]byte // committed, not yet on disk; nil deletes
	bytes        int               // of pending
	pendingLimit int               // for them
	applied      int               // rows given to apply since the last flush began
	flushing     map[string][]byte // on their way to disk
	flushBytes   int               // of flushing
	loading      bool              // the last rows came from a restore
	due          bool              // a flush begins soon
	flushed      time.Time         // when the last one began
	moved        *sync.Cond        // signalled when a flush has ended, or the disk has failed
	failed       error             // of the disk, until it takes rows again; damage stays until it is emptied
	flushes      sync.WaitGroup
}

func newStore(dir string, partition int32, interval time.Duration, boot string, log *slog.Logger) *Store {
	s := &Store{dir: dir, partition: partition, interval: interval, boot: boot, log: log, meta: storeMetadata{Offset: -1}, pending: map[string][]byte{}}
	s.moved = sync.NewCond(&s.mu)
	return s
}

// unusableError is a reason why the content of a store must not be used. After every other
// error that is not known, and the content is kept.
type unusableError struct{ why string }

func (e *unusableError) Error() string { return e.why }

// IsUnusable reports whether an error means that the content of a store must not be used.
func IsUnusable(err error) bool {
	var u *unusableError
	return errors.As(err, &u) || errors.Is(err, errDamaged) || errors.Is(err, fs.ErrNotExist)
}

// opening says what is to be asked and told while a store is opened.
type opening struct {
	allowed func() error              // whether it may be opened, before anything happens
	usable  func(storeMetadata) error // whether the content can be used; not if this is an unusableError
	forget  func()                    // told before rows go that the store had
}

// open opens the store, or finds it open already, and returns what it holds. It starts empty
// where the disk is damaged, where it is of another topic or partition, and where it is not
// usable.
func (s *Store) open(topicID string, o opening) (storeMetadata, error) {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	if err := o.allowed(); err != nil {
		return s.reached(), err
	}
	err := s.Fault()
	switch {
	case s.disk == nil:
		err = s.openDisk(o.forget)
	case s.disk.readOnly:
		_ = s.flushLocked() // fails, and counts each row that waits once
		if !IsUnusable(err) {
			err = nil
		}
		if err == nil && checkWritable(s.dir, leastPendingBytes) == nil { // else readers are not interrupted
			_ = s.takeDisk().close() // nothing was written
			err = s.openDisk(o.forget)
		}
	case err != nil && !IsUnusable(err):
		if err = s.flushLocked(); !IsUnusable(err) {
			err = nil // a disk that still takes nothing stops no reader: memory has what it lacks
		}
	}
	if IsUnusable(err) {
		err = s.wipe(err, o.forget)
	}
	if err != nil {
		return s.reached(), fmt.Errorf("opening state store %s: %w", s.dir, err)
	}
	if at := s.reached(); at.Offset >= 0 {
		var why error = &unusableError{"it belongs to another topic or partition"}
		if at.TopicID == topicID && at.Partition == s.partition {
			why = o.usable(at)
		}
		if why != nil && !IsUnusable(why) {
			return at, fmt.Errorf("validating state store %s: %w", s.dir, why)
		}
		if why != nil {
			if err := s.wipe(why, o.forget); err != nil {
				return s.reached(), err
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meta.TopicID, s.meta.Partition = topicID, s.partition
	return s.meta, nil
}

// Fault returns how the disk has failed, nil if it works.
func (s *Store) Fault() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.failed == nil {
		return nil
	}
	return &fs.PathError{Op: "using state store", Path: s.dir, Err: s.failed}
}

// fails notes that a disk has failed, unless it is not ours any more.
func (s *Store) fails(disk *database, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.disk != disk || errors.Is(err, os.ErrClosed) {
		return
	}
	if s.failed == nil || IsUnusable(err) && !IsUnusable(s.failed) {
		s.log.Warn("state store failed", "dir", s.dir, "err", err)
		s.failed = err
	}
	s.moved.Broadcast()
}

// openDisk reads what is on disk. What memory has beside it stays, if the disk holds
// what was left there.
func (s *Store) openDisk(forget func()) error {
	if err := os.MkdirAll(s.dir, 0o750); err != nil {
		return err
	}
	err := trust(s.dir, s.boot)
	var disk *database
	if err == nil {
		disk, err = s.openFiles(false)
	}
	var full error
	if errors.Is(err, syscall.ENOSPC) { // what is there can be read all the same
		full = err
		disk, err = s.openFiles(true)
	}
	if err != nil {
		return cmp.Or(full, err)
	}
	meta := storeMetadata{Offset: -1}
	if disk.reached != nil {
		if broken := json.Unmarshal(disk.reached, &meta); broken != nil {
			return errors.Join(&unusableError{"its metadata cannot be read: " + broken.Error()}, disk.close())
		}
	}
	other := meta != s.onDisk
	if other {
		forget()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disk, s.failed, s.flushed = disk, full, time.Now()
	if other {
		s.meta, s.onDisk = meta, meta
		s.pending, s.flushing, s.bytes = map[string][]byte{}, nil, 0
	}
	return nil
}

func (s *Store) openFiles(readOnly bool) (*database, error) {
	in, err := storage.OpenFile(s.dir, readOnly)
	if err != nil {
		return nil, damage(err)
	}
	if s.wrap != nil {
		in = s.wrap(in)
	}
	return openDatabase(s.dir, in, readOnly)
}

// isReadOnly reports whether the disk had no room for more when it was opened.
func (s *Store) isReadOnly() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.disk != nil && s.disk.readOnly
}

// wipe starts with an empty store.
func (s *Store) wipe(why error, forget func()) error {
	s.log.Warn("state store is unusable; restoring it from the changelog", "dir", s.dir, "err", why)
	forget()
	s.onDisk = storeMetadata{}
	if disk := s.takeDisk(); disk != nil {
		_ = disk.close() // nothing of it is kept
	}
	if err := os.RemoveAll(s.dir); err != nil {
		return err
	}
	return s.openDisk(forget)
}

// takeDisk makes the store one without a disk.
func (s *Store) takeDisk() *database {
	s.mu.Lock()
	defer s.mu.Unlock()
	disk := s.disk
	s.disk = nil
	return disk
}

// Get returns the committed value of key, or nil.
func (s *Store) Get(key string) ([]byte, error) {
	s.mu.RLock()
	v, ok := s.pending[key]
	if !ok {
		v, ok = s.flushing[key]
	}
	disk := s.disk
	s.mu.RUnlock()
	if ok {
		return v, nil
	}
	if disk == nil {
		return nil, fmt.Errorf("state store %s is closed", s.dir)
	}
	v, err := disk.get(key)
	if err != nil {
		s.fails(disk, err)
		return nil, fmt.Errorf("reading state store %s: %w", s.dir, err)
	}
	return v, nil
}

// Rows returns the committed rows of now in key order, about n, to be read once and beside
// everything else. failed returns the error of reading them, afterwards.
func (s *Store) Rows() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	s.mu.RLock() // a flush that ends meanwhile would take rows out of both
	defer s.mu.RUnlock()
	disk := s.disk
	if disk == nil {
		err := fmt.Errorf("state store %s is closed", s.dir)
		return 0, func(func(string, []byte) bool) {}, func() error { return err }
	}
	newer := make(map[string][]byte, len(s.flushing)+len(s.pending))
	maps.Copy(newer, s.flushing)
	maps.Copy(newer, s.pending)
	n, stored, wrong := disk.snapshot()
	return n + len(newer), overlay(newer, stored), func() error {
		err := wrong()
		if err != nil {
			s.fails(disk, err)
		}
		return err
	}
}

// apply takes committed rows, and what they reach. They go to disk by flushIfDue, which has
// to follow.
func (s *Store) apply(rows []Change, reached storeMetadata) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range rows {
		s.pending[r.Key] = r.Value
		s.bytes += rowSize(r)
	}
	s.applied += len(rows)
	s.meta = reached
}

// write writes rows and what they reach in one batch. The lock for flushes must be held.
func (s *Store) write(disk *database, rows []Change, meta storeMetadata, postponeCompaction bool) error {
	reached, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	if err := disk.write(rows, reached, postponeCompaction); err != nil {
		s.fails(disk, err)
		return &fs.PathError{Op: "writing state store", Path: s.dir, Err: err}
	}
	s.onDisk = meta
	return nil
}

// take is apply for a map that the caller gives up.
func (s *Store) take(rows map[string][]byte, reached storeMetadata) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, value := range rows {
		s.bytes += rowSize(Change{key, value})
	}
	if len(rows) > len(s.pending) { // the fewer rows are moved, the better
		for key, value := range s.pending {
			if _, newer := rows[key]; !newer {
				rows[key] = value
			}
		}
		s.pending, rows = rows, nil
	}
	maps.Copy(s.pending, rows)
	s.meta = reached
}

// loadBytes is how much is written at a time while a store is filled: the larger the batches,
// the less often LevelDB has to sort their rows into the others.
const loadBytes = 8 << 20

// flushIfDue writes the pending rows in the background when they are many or old. Who writes
// the store waits for a disk that is slower than the log, but not for one that takes nothing.
func (s *Store) flushIfDue(loading, wait bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	limit := s.pendingLimit
	if s.loading = loading; loading {
		limit = loadBytes
	}
	if !s.due && s.flushing == nil && (s.bytes >= limit && s.failed == nil || time.Since(s.flushed) >= s.interval) {
		s.due = true
		s.flushes.Go(func() { _ = s.flush() }) // a fault is noted
	}
	for wait && s.flushing != nil && s.bytes >= 2*limit && s.failed == nil {
		s.moved.Wait()
	}
}

// mostUnwritten is how many times its usual share of memory a store may use for rows that its
// disk does not take: 128 MiB for a process.
const mostUnwritten = 8

// unwritten returns the size of the rows that the disk does not take, and whether no more may come.
func (s *Store) unwritten() (size int, full bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.failed == nil {
		return 0, false
	}
	size = s.bytes + s.flushBytes
	return size, size > mostUnwritten*s.pendingLimit
}

// reached returns what the rows reach.
func (s *Store) reached() storeMetadata {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.meta
}

// flush brings the disk up to date: rows and the offset they reach in one batch.
func (s *Store) flush() error {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	return s.flushLocked()
}

func (s *Store) flushLocked() error {
	s.mu.Lock()
	s.due = false
	if s.disk == nil || s.meta.Offset < 0 || len(s.pending) == 0 && s.meta == s.onDisk {
		if s.disk == nil || !s.disk.readOnly && !IsUnusable(s.failed) {
			s.failed = nil // the next write tells
		}
		s.mu.Unlock()
		return nil
	}
	pending, meta, disk, postpone := s.pending, s.meta, s.disk, s.postponesCompaction()
	s.flushing, s.flushBytes = pending, s.bytes
	s.pending, s.bytes, s.applied = make(map[string][]byte, len(pending)/2), 0, 0
	s.flushed = time.Now()
	s.mu.Unlock()

	err := s.write(disk, changes(pending), meta, postpone)

	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.moved.Broadcast()
	s.flushing, s.flushBytes = nil, 0
	if err != nil { // keep what the disk does not have
		maps.Copy(pending, s.pending)
		s.pending, s.bytes = pending, 0
		for key, value := range pending {
			pending[key] = bytes.Clone(value) // or it keeps all that was fetched with it
			s.bytes += rowSize(Change{key, value})
		}
		return err
	}
	if !IsUnusable(s.failed) {
		s.failed = nil
	}
	return nil
}

// close flushes and closes the store; it can be opened again.
func (s *Store) close() error {
	s.flushes.Wait()
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	err := s.flushLocked()
	disk := s.takeDisk()
	if disk == nil {
		return nil
	}
	if err = errors.Join(err, disk.close()); err != nil {
		return err
	}
	return closeInOrder(s.dir)
}
