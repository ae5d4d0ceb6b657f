package archive

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

const (
	draftPrefix = ".deliverystat-"
	draftSuffix = ".tmp"
	// draftAge is the age at which a draft must have been left behind by a killed run.
	draftAge = 24 * time.Hour
)

// draftFile is an object that is being written to a disk.
type draftFile struct{ *os.File }

// createDraft creates a draft in a folder, and removes abandoned drafts.
func createDraft(folder string, d Day) (draftFile, error) {
	left, _ := filepath.Glob(filepath.Join(folder, draftPrefix+"*"+draftSuffix)) // finds nothing if the folder's name is itself a pattern
	for _, name := range left {
		if info, err := os.Stat(name); err == nil && time.Since(info.ModTime()) > draftAge {
			_ = os.Remove(name) // a concurrent run may have removed it
		}
	}
	name := fmt.Sprintf("%s%s-%d-%d%s", draftPrefix, d, os.Getpid(), time.Now().UnixNano(), draftSuffix)
	// The user's umask decides who may read the archive.
	file, err := os.OpenFile(filepath.Join(folder, name), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o666) //nolint:gosec // G302, G304: as above
	if err != nil {
		return draftFile{}, explainDiskError(folder, err)
	}
	return draftFile{file}, nil
}

// Write implements io.Writer.
func (d draftFile) Write(p []byte) (int, error) {
	n, err := d.File.Write(p)
	return n, explainDiskError(filepath.Dir(d.Name()), err)
}

// Discard implements [Draft].
func (d draftFile) Discard() {
	_ = d.Close()           // a published draft is already closed
	_ = os.Remove(d.Name()) // and renamed
}
