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
	// draftAge is when a draft has surely been left behind by a run that was killed.
	draftAge = 24 * time.Hour
)

// draftFile is an object that is being written to a disk.
type draftFile struct{ *os.File }

// createDraft makes a draft in a folder, and removes those that were left there.
func createDraft(folder string, d Day) (draftFile, error) {
	left, _ := filepath.Glob(filepath.Join(folder, draftPrefix+"*"+draftSuffix)) // a folder with a pattern for a name keeps them
	for _, name := range left {
		if info, err := os.Stat(name); err == nil && time.Since(info.ModTime()) > draftAge {
			_ = os.Remove(name) // another run may be about it, too
		}
	}
	name := fmt.Sprintf("%s%s-%d-%d%s", draftPrefix, d, os.Getpid(), time.Now().UnixNano(), draftSuffix)
	// The umask of whoever runs it decides who may read the archive.
	file, err := os.OpenFile(filepath.Join(folder, name), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o666) //nolint:gosec // G302, G304: as above
	if err != nil {
		return draftFile{}, onDisk(folder, err)
	}
	return draftFile{file}, nil
}

// Write implements io.Writer.
func (d draftFile) Write(p []byte) (int, error) {
	n, err := d.File.Write(p)
	return n, onDisk(filepath.Dir(d.Name()), err)
}

// Discard implements [Draft].
func (d draftFile) Discard() {
	_ = d.Close()           // what was published is closed
	_ = os.Remove(d.Name()) // and has another name
}
