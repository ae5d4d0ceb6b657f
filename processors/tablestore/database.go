package tablestore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/filter"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"
)

// errDamaged says that the disk does not hold what was written there.
var errDamaged = errors.New("the state store is corrupt")

// Keys in LevelDB: rowPrefix and the key of a row, or markKey. compactionKey is only ever deleted.
const (
	compactionKey = "c"
	rowPrefix     = "d"
	markKey       = "m"
)

// rowBytes is about what a small row takes on disk: who makes room for too few rows has to move
// them all.
const rowBytes = 112

// never is a number of tables that LevelDB does not reach.
const never = 1 << 30

// databaseOptions returns how LevelDB is used here.
//
// Rows come in batches of up to some megabytes, each written as a transaction of LevelDB: as
// a sorted table that counts once the manifest names it. So LevelDB's journal stays empty. A
// journal would write all rows twice, and what a kill leaves at its end cannot be told from
// damage.
func databaseOptions(readOnly bool) *opt.Options {
	return &opt.Options{
		ReadOnly:    readOnly,
		BlockSize:   8 << 10,
		WriteBuffer: 2 << 20, // size of the tables that batches become, and memory that each database takes
		// Tables are merged into one level for all but the largest partitions.
		CompactionL0Trigger: mostTables,
		CompactionTableSize: 8 << 20,
		CompactionTotalSize: 256 << 20,
		// A manifest that is begun while LevelDB runs loses the sequence number of a transaction.
		// Each start writes a new one.
		MaxManifestFileSize: math.MaxInt64,
		// Writers do not wait for compaction. LevelDB would keep its lock if that failed.
		WriteL0SlowdownTrigger: never,
		WriteL0PauseTrigger:    never,
		Filter:                 filter.NewBloomFilter(10),
		// The kernel caches the files. What finds a row in them stays in memory then: about 2 % of their size.
		DisableBlockCache:      true,
		DisableSeeksCompaction: true,
		Compression:            opt.NoCompression,
		NoSync:                 true, // see trust.go
		Strict:                 opt.DefaultStrict | opt.StrictJournal | opt.StrictManifest,
	}
}

// database is a LevelDB of rows. They come in batches, each with a mark that says what it
// reaches. One goroutine may write while others read.
type database struct {
	files    *files
	level    *leveldb.DB
	reached  []byte // mark of the last batch when it was opened, nil if there is none
	readOnly bool   // the disk had no room for more when it was opened

	mu      sync.RWMutex   // to begin or to end reading
	readers sync.WaitGroup // LevelDB must not be closed before they end
	closed  atomic.Bool

	compacting  atomic.Bool
	compactions sync.WaitGroup
}

// openDatabase opens the database in the files of a folder, or makes an empty one.
// The files are closed with the database.
func openDatabase(dir string, in storage.Storage, readOnly bool) (*database, error) {
	d := &database{files: &files{Storage: in, dir: dir, readOnly: readOnly}, readOnly: readOnly}
	var err error
	if d.level, err = leveldb.Open(d.files, databaseOptions(readOnly)); err != nil {
		return nil, errors.Join(damage(cmp.Or(d.files.cause, err)), in.Close())
	}
	d.reached, err = d.level.Get([]byte(markKey), nil)
	if err != nil && !errors.Is(err, leveldb.ErrNotFound) {
		return nil, errors.Join(damage(err), d.close())
	}
	return d, nil
}

// write adds a batch: rows with different keys, of which those without a value are no more,
// and the mark that says what it reaches. After an error all of it is there, or nothing.
// Unless postpone is set, a compaction that is due follows in the background.
func (d *database) write(rows []Change, reached []byte, postpone bool) error {
	if d.readOnly {
		return syscall.ENOSPC
	}
	if err := d.files.manifest.flush(); err != nil {
		return err
	}
	batch, err := d.level.OpenTransaction()
	if err != nil {
		return damage(err)
	}
	if err = batch.Put([]byte(markKey), reached, nil); err == nil {
		err = putAll(batch, rows)
	}
	compact := !postpone && d.needsCompaction()
	if err == nil && compact {
		err = batch.Delete([]byte(compactionKey), nil)
	}
	if err == nil {
		err = batch.Commit()
	}
	if err != nil {
		batch.Discard()
		return damage(err)
	}
	if compact {
		d.startCompaction()
	}
	return d.files.manifest.flush()
}

// putAll writes rows in descending order of their keys: each then belongs at the head of LevelDB's
// skip list, which takes the fewest comparisons.
func putAll(batch *leveldb.Transaction, rows []Change) error {
	sortByKey(rows)
	slices.Reverse(rows)
	key := make([]byte, 0, 64)
	for i, row := range rows {
		if i%prefetched == 0 {
			prefetch(rows[i:min(i+prefetched, len(rows))])
		}
		key = append(append(key[:0], rowPrefix...), row.Key...)
		var err error
		if row.Value == nil {
			err = batch.Delete(key, nil)
		} else {
			err = batch.Put(key, row.Value, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// read begins to read, until done is called. It reports false if the database is closed.
func (d *database) read() (done func(), ok bool) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed.Load() {
		return nil, false
	}
	d.readers.Add(1)
	return d.readers.Done, true
}

// get returns the value of key, nil if there is none.
func (d *database) get(key string) ([]byte, error) {
	done, ok := d.read()
	if !ok {
		return nil, os.ErrClosed
	}
	defer done()
	value, err := d.level.Get(append(append(make([]byte, 0, 64), rowPrefix...), key...), nil)
	switch {
	case errors.Is(err, leveldb.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, damage(err)
	case value == nil:
		value = []byte{} // there is one, and it is empty
	}
	return value, nil
}

// snapshot returns the rows of now, about n, to be read once and beside everything else.
// Keys may be kept, values may not. failed says afterwards whether reading them went wrong.
func (d *database) snapshot() (n int, rows iter.Seq2[string, []byte], failed func() error) {
	err := os.ErrClosed
	failed = func() error { return err }
	done, ok := d.read()
	if !ok {
		return 0, func(func(string, []byte) bool) {}, failed
	}
	defer done()
	now, opened := d.level.GetSnapshot()
	if opened != nil {
		err = damage(opened)
		return 0, func(func(string, []byte) bool) {}, failed
	}
	if size, sized := d.level.SizeOf([]util.Range{*util.BytesPrefix([]byte(rowPrefix))}); sized == nil {
		n = int(size.Sum() / rowBytes)
	}
	return n, func(yield func(string, []byte) bool) { err = d.scan(now, yield) }, failed
}

func (d *database) scan(now *leveldb.Snapshot, yield func(string, []byte) bool) error {
	defer now.Release()
	done, ok := d.read()
	if !ok {
		return os.ErrClosed
	}
	defer done()
	all := now.NewIterator(util.BytesPrefix([]byte(rowPrefix)), nil)
	defer all.Release()
	for all.Next() {
		if d.closed.Load() {
			return os.ErrClosed
		}
		if !yield(string(all.Key()[len(rowPrefix):]), all.Value()) {
			return nil
		}
	}
	return damage(all.Error())
}

// close closes the database. Nobody may write meanwhile; readers get os.ErrClosed.
func (d *database) close() error {
	d.mu.Lock()
	already := d.closed.Swap(true)
	d.mu.Unlock()
	if already {
		return nil
	}
	d.readers.Wait()
	d.stopCompaction()
	_ = d.level.Close() // only says what a compaction has met, which is tried again
	return d.files.Close()
}

// damage returns what an error of LevelDB's means: what the operating system does not say is
// about the content, and so is a part of a file that the disk cannot read.
func damage(err error) error {
	var system syscall.Errno
	var file *fs.PathError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, leveldb.ErrClosed), errors.Is(err, leveldb.ErrSnapshotReleased), errors.Is(err, os.ErrClosed):
		return os.ErrClosed
	case errors.As(err, &file) && file.Op == "read":
	case errors.As(err, &system) && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return fmt.Errorf("%w: %w", errDamaged, err)
}

// prefetched is how many rows are loaded into the CPU's cache at a time.
const prefetched = 32

// prefetch reads rows in a loop that does nothing else, so that their cache misses overlap.
func prefetch(rows []Change) {
	var sum byte
	for _, row := range rows {
		if n := len(row.Value); n > 0 && row.Key != "" {
			sum += row.Key[0] + row.Value[0] + row.Value[n/2] + row.Value[n-1]
		}
	}
	runtime.KeepAlive(sum)
}
