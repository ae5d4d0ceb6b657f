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

// files adapts LevelDB's file storage: buffered tables, no syncs, and a manifest that survives a full disk.
type files struct {
	storage.Storage
	dir      string
	readOnly bool        // the disk was full when the database was opened
	manifest manifest    // created while LevelDB opens
	cause    error       // why creating the manifest failed: LevelDB passes on only the text
	closing  atomic.Bool // no more tables are written
}

// List implements storage.Storage. Journals are always empty, but a failed start leaves a second one,
// with which LevelDB cannot open read-only.
func (f *files) List(types storage.FileType) ([]storage.FileDesc, error) {
	if f.readOnly {
		types &^= storage.TypeJournal
	}
	return f.Storage.List(types)
}

// Log implements storage.Storage. It discards LevelDB's own log.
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

// SetMeta implements storage.Storage without LevelDB's three syncs per start and partition: see trust.go.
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

// tableBuffer is the write buffer of a table, which LevelDB writes block by block.
const tableBuffer = 256 << 10

// table is a sorted table that is being written.
type table struct {
	storage.Writer
	buffer  *bufio.Writer
	closing *atomic.Bool // of the files
	failed  bool         // a write has returned an error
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

// Close implements io.Closer. After a write error LevelDB closes a table twice, and removes it only if that succeeds.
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

// manifest is the file that lists the tables of a database. After a write error there, LevelDB keeps a lock
// and hangs. So errors are hidden from it, and the unwritten bytes stay in memory. A kill then leaves an
// older database, or one that is detectably corrupt.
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
	_ = m.flush() // database.write flushes again, and reports the error
	return len(b), nil
}

// Close implements io.Closer.
func (m *manifest) Close() error { return errors.Join(m.flush(), m.Writer.Close()) }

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
