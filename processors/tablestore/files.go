package tablestore

import (
	"bufio"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/syndtr/goleveldb/leveldb/storage"
)

// files are those of a database.
type files struct {
	storage.Storage
	dir      string
	readOnly bool
	manifest manifest    // LevelDB makes it while it opens
	cause    error       // why the manifest could not be made: LevelDB passes on its text only
	closing  atomic.Bool // no more tables are written
}

// List implements storage.Storage. Journals are always empty, but a start that failed leaves
// a second one, with which LevelDB cannot open for reading.
func (f *files) List(types storage.FileType) ([]storage.FileDesc, error) {
	if f.readOnly {
		types &^= storage.TypeJournal
	}
	return f.Storage.List(types)
}

// Log implements storage.Storage: nobody reads what LevelDB tells of itself.
func (*files) Log(string) {}

// Create implements storage.Storage.
func (f *files) Create(file storage.FileDesc) (storage.Writer, error) {
	w, err := f.Storage.Create(file)
	switch {
	case err != nil:
		return nil, err
	case file.Type == storage.TypeManifest:
		f.manifest.Writer = w
		return &f.manifest, nil
	case file.Type == storage.TypeTable:
		return &table{Writer: w, buffer: bufio.NewWriterSize(w, tableBuffer), closing: &f.closing}, nil
	}
	return w, nil
}

// SetMeta implements storage.Storage. LevelDB would sync three files at each start of each
// partition: see trust.go.
func (f *files) SetMeta(file storage.FileDesc) error {
	next := filepath.Join(f.dir, "NEXT")
	if f.cause = f.manifest.flush(); f.cause == nil {
		f.cause = os.WriteFile(next, []byte(file.String()+"\n"), 0o600)
	}
	if f.cause == nil {
		f.cause = os.Rename(next, filepath.Join(f.dir, "CURRENT"))
	}
	return f.cause
}

// tableBuffer is how much of a table is written at a time: LevelDB gives it block by block.
const tableBuffer = 256 << 10

// table is a file of rows while it is written.
type table struct {
	storage.Writer
	buffer  *bufio.Writer
	closing *atomic.Bool // of the files
	failed  bool         // and LevelDB knows it
	closed  bool
}

// Write implements io.Writer.
func (t *table) Write(b []byte) (int, error) {
	if t.closing.Load() {
		return 0, os.ErrClosed
	}
	n, err := t.buffer.Write(b)
	t.failed = t.failed || err != nil
	return n, err
}

// Sync implements storage.Syncer.
func (t *table) Sync() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.Writer.Sync()
}

// Close implements io.Closer. LevelDB closes what it could not write again before it removes
// it, and leaves it if that fails.
func (t *table) Close() error {
	if t.closed {
		return nil
	}
	t.closed = true
	if t.failed {
		return t.Writer.Close()
	}
	return errors.Join(t.buffer.Flush(), t.Writer.Close())
}

// manifest is the file that names the tables of a database. After an error there LevelDB keeps
// a lock, and hangs at the next write. So it never sees one: what the disk does not take stays
// in memory. A kill then leaves an older database, or one that is seen to be damaged.
type manifest struct {
	storage.Writer

	mu        sync.Mutex
	unwritten []byte
}

// Write implements io.Writer.
func (m *manifest) Write(b []byte) (int, error) {
	m.mu.Lock()
	m.unwritten = append(m.unwritten, b...)
	m.mu.Unlock()
	_ = m.flush() // the next one reports it
	return len(b), nil
}

// Close implements io.Closer.
func (m *manifest) Close() error { return errors.Join(m.flush(), m.Writer.Close()) }

// flush writes what the disk has not taken yet.
func (m *manifest) flush() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.unwritten) == 0 {
		return nil
	}
	n, err := m.Writer.Write(m.unwritten)
	m.unwritten = m.unwritten[n:]
	return err
}
