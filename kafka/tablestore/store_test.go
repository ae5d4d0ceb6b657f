package tablestore

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

func newTestStore(t *testing.T) *Store {
	t.Helper()
	s := newStore(filepath.Join(t.TempDir(), "s"), 0, time.Hour, "this start", slog.New(slog.NewTextHandler(t.Output(), nil)))
	s.pendingLimit = minPendingBytes
	t.Cleanup(func() { require.NoError(t, s.close()) })
	return s
}

func always(storeMetadata) error { return nil }

// start opens a store without checking for a writer.
func (s *Store) start(usable func(storeMetadata) error) error { return s.startAs("id", usable) }

func (s *Store) startAs(topicID string, usable func(storeMetadata) error) error {
	_, err := s.open(topicID, openHooks{allowed: func() error { return nil }, usable: usable, reset: func() {}})
	return err
}

// put applies rows that end at offset.
func (s *Store) put(offset int64, rows ...Change) {
	meta := s.metadata()
	meta.advance(rows, offset)
	s.apply(rows, meta)
	s.flushIfDue(false, false)
}

func contents(t *testing.T, s *Store) map[string]string {
	t.Helper()
	got := map[string]string{}
	_, rows, failed := s.Rows()
	for k, v := range rows {
		got[k] = string(v)
	}
	require.NoError(t, failed())
	return got
}

func TestStoreKeepsRowsAndTheirOffset(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	require.Equal(t, int64(-1), s.metadata().Offset)
	s.put(0, Change{"a", []byte("1")}, Change{"b", []byte("2")}, Change{"__offset", []byte("3")})
	s.put(4, Change{"a", nil})
	require.NoError(t, s.close())

	require.NoError(t, s.start(always))
	require.Equal(t, int64(4), s.metadata().Offset)
	require.Equal(t, map[string]string{"b": "2", "__offset": "3"}, contents(t, s))
	v, err := s.Get("a")
	require.NoError(t, err)
	require.Nil(t, v)
}

// Writes after the call of Rows do not change its result.
func TestStoreRowsIsASnapshot(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")}, Change{"b", []byte("2")})
	_, rows, failed := s.Rows()
	s.put(4, Change{"a", nil}, Change{"b", []byte("3")}, Change{"c", []byte("4")})
	require.NoError(t, s.flush())

	got := map[string]string{}
	for k, v := range rows {
		got[k] = string(v)
	}

	require.NoError(t, failed())
	require.Equal(t, map[string]string{"a": "1", "b": "2"}, got)
	require.Equal(t, map[string]string{"b": "3", "c": "4"}, contents(t, s))
}

// Rows that are pending, on their way to disk, or there, are all visible, the newest
// first.
func TestStoreReadsPendingRowsFirst(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")}, Change{"b", []byte("1")})
	require.NoError(t, s.flush())
	s.put(2, Change{"a", []byte("2")})
	for k, want := range map[string]string{"a": "2", "b": "1"} {
		v, err := s.Get(k)
		require.NoError(t, err)
		require.Equal(t, want, string(v), k)
	}
}

func TestStoreIsWipedWhenItCannotBeUsed(t *testing.T) {
	tests := map[string]struct {
		topicID string
		usable  func(storeMetadata) error
		damage  func(t *testing.T, dir string)
	}{
		"the topic was recreated": {"other", always, nil},
		"it is of another partition": {"id", always, func(t *testing.T, dir string) {
			t.Helper()
			other := newTestStore(t)
			other.partition = 1
			require.NoError(t, other.start(always))
			other.put(3, Change{"a", []byte("3")})
			require.NoError(t, other.close())
			require.NoError(t, os.RemoveAll(dir))
			require.NoError(t, os.Rename(other.dir, dir))
		}},
		"it is ahead of the log, or too old": {"id", func(m storeMetadata) error {
			if m.Offset >= 5 {
				return &unusableError{"ahead"}
			}
			return nil
		}, nil},
		"a file is another one": {"id", always, func(t *testing.T, dir string) {
			t.Helper()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "CURRENT"), []byte("nonsense, and enough for a name"), 0o600))
		}},
		"a table is gone": {"id", always, func(t *testing.T, dir string) {
			t.Helper()
			tables, err := filepath.Glob(filepath.Join(dir, "*.ldb"))
			require.NoError(t, err)
			require.NoError(t, os.Remove(tables[0]))
		}},
		"the machine has lost power": {"id", always, func(t *testing.T, dir string) {
			t.Helper()
			require.NoError(t, os.WriteFile(filepath.Join(dir, trustFile), []byte("another start"), 0o600))
		}},
		"the trust file is missing": {"id", always, func(t *testing.T, dir string) {
			t.Helper()
			require.NoError(t, os.Remove(filepath.Join(dir, trustFile)))
		}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			s := newTestStore(t)
			require.NoError(t, s.start(always))
			s.put(7, Change{"a", []byte("1")})
			require.NoError(t, s.close())
			if tt.damage != nil {
				tt.damage(t, s.dir)
			}
			require.NoError(t, s.startAs(tt.topicID, tt.usable))
			require.Equal(t, int64(-1), s.metadata().Offset)
			require.Empty(t, contents(t, s))
			s.put(1, Change{"a", []byte("2")})
		})
	}
}

// damageTables changes some bytes in the middle of each table on the disk of a store.
func damageTables(t *testing.T, s *Store) {
	t.Helper()
	tables, err := filepath.Glob(filepath.Join(s.dir, "*.ldb"))
	require.NoError(t, err)
	require.NotEmpty(t, tables)
	for _, path := range tables {
		overwrite(t, path, func(content []byte) []byte {
			copy(content[len(content)/3:], "garbage")
			return content
		})
	}
}

func overwrite(t *testing.T, path string, change func([]byte) []byte) {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_TRUNC, 0)
	require.NoError(t, err)
	_, err = file.Write(change(content))
	require.NoError(t, err)
	require.NoError(t, file.Close())
}

// Corruption is detected when a row is read. That attempt fails, and the next starts with an empty store.
func TestADamagedStoreStartsEmptyAfterTheFirstRead(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", make([]byte, 1024)})
	require.NoError(t, s.flush())
	damageTables(t, s)

	_, rows, failed := s.Rows()
	for range rows {
	}
	require.ErrorIs(t, failed(), errCorrupt)

	require.NoError(t, s.start(always))
	require.Equal(t, int64(-1), s.metadata().Offset)
	require.Empty(t, contents(t, s))
	s.put(1, Change{"a", []byte("2")})
}

// A reader that began before a store was wiped does not fail the new database.
func TestALateReaderDoesNotFailTheNextDisk(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", make([]byte, 1024)})
	require.NoError(t, s.flush())
	_, rows, failed := s.Rows()
	damageTables(t, s)
	_, err := s.Get("a")
	require.ErrorIs(t, err, errCorrupt)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})

	for range rows {
	}

	require.ErrorIs(t, failed(), os.ErrClosed)
	require.NoError(t, s.Fault())
}

// All rows stay readable while the disk is full, and while it recovers.
func TestAFullDiskStopsNoReader(t *testing.T) {
	s := newTestStore(t)
	disk := limited(s)
	require.NoError(t, s.start(always))
	rows := make([]Change, 50_000)
	for i := range rows {
		rows[i] = Change{strconv.Itoa(i), make([]byte, 200)}
	}
	s.put(1, rows...)
	require.NoError(t, s.flush())
	stop := make(chan struct{})
	reader := make(chan error)
	go func() {
		for {
			v, err := s.Get("77")
			if err == nil && v == nil {
				err = errors.New("there is no row")
			}
			select {
			case <-stop:
				reader <- err
				return
			default:
			}
			if err != nil {
				reader <- err
				return
			}
		}
	}()

	disk.full.Store(true)
	s.put(2, Change{"b", []byte("1")})
	require.Error(t, s.flush())
	require.NoError(t, s.start(always))
	require.ErrorIs(t, s.Fault(), syscall.ENOSPC)
	disk.full.Store(false)
	require.NoError(t, s.start(always))

	close(stop)
	require.NoError(t, <-reader)
}

// limitedDisk can be full.
type limitedDisk struct {
	storage.Storage
	full     atomic.Bool
	manifest atomic.Bool // only writes to the manifest fail
	badRead  atomic.Bool // tables cannot be read
}

// limited gives a store that is not open yet a disk that can be full.
func limited(s *Store) *limitedDisk {
	disk := &limitedDisk{}
	s.wrap = func(in storage.Storage) storage.Storage {
		disk.Storage = in
		return disk
	}
	return disk
}

func (d *limitedDisk) checkSpace(of storage.FileType) error {
	if d.full.Load() || d.manifest.Load() && of == storage.TypeManifest {
		return &fs.PathError{Op: "write", Path: "there", Err: syscall.ENOSPC}
	}
	return nil
}

func (d *limitedDisk) Create(file storage.FileDesc) (storage.Writer, error) {
	w, err := d.Storage.Create(file) // an empty file needs no space
	return limitedFile{w, d, file.Type}, err
}

func (d *limitedDisk) Open(file storage.FileDesc) (storage.Reader, error) {
	if d.badRead.Load() && file.Type == storage.TypeTable {
		return nil, &fs.PathError{Op: "read", Path: "there", Err: syscall.EIO}
	}
	return d.Storage.Open(file)
}

// A bad sector does not heal, whatever can be written beside it.
func TestAStoreThatCannotBeReadStartsEmpty(t *testing.T) {
	s := newTestStore(t)
	disk := limited(s)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})
	require.NoError(t, s.flush())
	disk.badRead.Store(true)
	_, err := s.Get("a")
	require.ErrorIs(t, err, syscall.EIO)
	s.put(2, Change{"b", []byte("1")})
	require.NoError(t, s.flush())
	require.NoError(t, s.flush())

	require.NoError(t, s.start(always))

	require.Equal(t, int64(-1), s.metadata().Offset)
}

type limitedFile struct {
	storage.Writer
	disk *limitedDisk
	of   storage.FileType
}

func (f limitedFile) Write(b []byte) (int, error) {
	if err := f.disk.checkSpace(f.of); err != nil {
		n, _ := f.Writer.Write(b[:len(b)/2])
		return n, err
	}
	return f.Writer.Write(b)
}

// After a failed write, as on a full disk, the unwritten rows are in memory. The next attempt resumes
// when the disk is writable.
func TestStoreResumesAfterAFailedWrite(t *testing.T) {
	s := newTestStore(t)
	disk := limited(s)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})
	require.NoError(t, s.flush())
	disk.full.Store(true)
	s.put(2, Change{"b", []byte("1")})
	require.Error(t, s.flush())
	s.put(3, Change{"a", nil})
	require.ErrorIs(t, s.Fault(), syscall.ENOSPC)
	require.Equal(t, map[string]string{"b": "1"}, contents(t, s))
	disk.full.Store(false)

	require.NoError(t, s.start(always))

	require.Equal(t, int64(3), s.metadata().Offset)
	require.Equal(t, map[string]string{"b": "1"}, contents(t, s))
	require.NoError(t, s.close())
	restarted := again(s)
	require.NoError(t, restarted.start(always))
	require.Equal(t, int64(3), restarted.metadata().Offset)
	require.Equal(t, map[string]string{"b": "1"}, contents(t, restarted))
	require.NoError(t, restarted.close())
}

// again returns the store as the next process finds it.
func again(s *Store) *Store {
	next := newStore(s.dir, s.partition, s.interval, s.boot, s.log)
	next.pendingLimit = s.pendingLimit
	return next
}

// A process that starts on a full disk reads the stored rows, and keeps new ones in memory.
func TestAStoreOnAFullDiskCanBeRead(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})
	require.NoError(t, s.close())
	next := again(s)
	disk := limited(next)
	disk.full.Store(true)

	require.NoError(t, next.start(always))

	require.ErrorIs(t, next.Fault(), syscall.ENOSPC)
	next.put(2, Change{"b", []byte("2")})
	require.ErrorIs(t, next.flush(), syscall.ENOSPC)
	next.put(3, Change{"b", make([]byte, maxUnwrittenFactor*minPendingBytes)})
	next.put(4, Change{"b", []byte("2")})
	require.NoError(t, next.start(always))
	size, _ := next.unwritten()
	require.Equal(t, rowSize(Change{"b", []byte("2")}), size, "a row that was replaced does not wait")
	require.Equal(t, map[string]string{"a": "1", "b": "2"}, contents(t, next))
	require.ErrorIs(t, next.Fault(), syscall.ENOSPC)
	disk.full.Store(false)
	require.NoError(t, next.start(always))
	require.NoError(t, next.Fault())
	require.NoError(t, next.close())
	require.NoError(t, s.start(always))
	require.Equal(t, map[string]string{"a": "1", "b": "2"}, contents(t, s))
}

// LevelDB by itself would hang after it could not write its manifest.
func TestAStoreResumesAfterAFailedManifestWrite(t *testing.T) {
	s := newTestStore(t)
	disk := limited(s)
	require.NoError(t, s.start(always))
	disk.manifest.Store(true)
	s.put(1, Change{"a", []byte("1")})
	require.ErrorIs(t, s.flush(), syscall.ENOSPC)

	require.NoError(t, s.start(always), "the next writer does not wait for the disk")
	s.put(2, Change{"b", make([]byte, 4*minPendingBytes)})
	require.ErrorIs(t, s.Fault(), syscall.ENOSPC)
	v, err := s.Get("a")
	require.NoError(t, err)
	require.Equal(t, "1", string(v))

	disk.manifest.Store(false)
	require.NoError(t, s.flush())
	require.NoError(t, s.Fault())
	require.NoError(t, s.close())
	restarted := again(s)
	require.NoError(t, restarted.start(always))
	require.Len(t, contents(t, restarted), 2)
	require.NoError(t, restarted.close())
}

// A process ends while its disk is full. The next one finds a consistent store or an empty one.
func TestAStoreWithHalfAManifestCanBeClosed(t *testing.T) {
	s := newTestStore(t)
	disk := limited(s)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})
	require.NoError(t, s.flush())
	disk.manifest.Store(true)
	s.put(2, Change{"a", []byte("2")})
	require.ErrorIs(t, s.flush(), syscall.ENOSPC)

	require.Error(t, s.close())

	restarted := again(s)
	require.NoError(t, restarted.start(always))
	if restarted.metadata().Offset >= 0 {
		require.Equal(t, int64(1), restarted.metadata().Offset)
		require.Equal(t, map[string]string{"a": "1"}, contents(t, restarted))
	}
	require.NoError(t, restarted.close())
}

// A disk that has lost writes must not be combined with the rows in memory: the changelog is read again.
func TestStoreDoesNotMixMemoryWithAnotherDisk(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})
	require.NoError(t, s.flush())
	s.put(2, Change{"b", []byte("1")})
	require.NoError(t, os.RemoveAll(s.dir))
	require.Error(t, s.flush())

	require.NoError(t, s.start(always))

	require.Equal(t, int64(-1), s.metadata().Offset)
	require.Empty(t, contents(t, s))
}

// A broker that does not respond is no reason to restore from the changelog.
func TestStoreIsKeptWhileItCannotBeChecked(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	s.put(7, Change{"a", []byte("1")})
	require.NoError(t, s.close())
	down := errors.New("broker down")
	require.ErrorIs(t, s.start(func(storeMetadata) error { return down }), down)
	require.NoError(t, s.start(always))
	require.Equal(t, int64(7), s.metadata().Offset)
	require.Equal(t, map[string]string{"a": "1"}, contents(t, s))
}

func TestStoreWithBrokenMetadataStartsEmpty(t *testing.T) {
	s := newTestStore(t)
	require.NoError(t, s.start(always))
	require.NoError(t, s.disk.write([]Change{{"a", []byte("1")}}, []byte("nonsense"), false))
	require.NoError(t, s.close())
	require.NoError(t, s.start(always))
	require.Equal(t, int64(-1), s.metadata().Offset)
	require.Empty(t, contents(t, s))
}

// A disk that cannot be written ends the attempt, and loses nothing.
func TestStoreReportsAFailedFlush(t *testing.T) {
	s := newTestStore(t)
	disk := limited(s)
	require.NoError(t, s.start(always))
	s.put(1, Change{"a", []byte("1")})
	disk.full.Store(true)
	require.Error(t, s.flush())
	v, err := s.Get("a")
	require.NoError(t, err)
	require.Equal(t, "1", string(v))
	require.ErrorIs(t, s.close(), syscall.ENOSPC)
}
