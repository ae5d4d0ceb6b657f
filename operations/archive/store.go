package archive

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Store holds one object per day.
type Store interface {
	// Days returns the archived days, each with the time at which its object was last written.
	Days(ctx context.Context) (map[Day]time.Time, error)
	// Extent returns the extent of a day, or nil if the object or its metadata is missing.
	Extent(ctx context.Context, d Day) (*Extent, error)
	// Create begins the object of a day.
	Create(d Day) (Draft, error)
	// Name returns where the object of a day is, or will be, for messages.
	Name(d Day) string
}

// Draft is an object that is not visible yet.
type Draft interface {
	Write(p []byte) (int, error)
	// Publish makes the object visible atomically, and returns its size in bytes.
	Publish(ctx context.Context) (int64, error)
	// Discard releases the draft's resources, whether it was published or not.
	Discard()
}

const (
	dayPrefix  = "dt="
	objectName = "delivery-summaries.parquet"
)

// pathOf returns the name of the object of a day, below the folder or prefix.
func pathOf(d Day) string { return dayPrefix + d.String() + "/" + objectName }

// dayOf returns the day of a file. Any name is accepted, because a day may have been rewritten by hand to
// erase a person's deliveries.
func dayOf(folder, file string) (Day, bool) {
	text, ok := strings.CutPrefix(folder, dayPrefix)
	if !ok || !strings.HasSuffix(file, ".parquet") || strings.HasPrefix(file, ".") {
		return 0, false
	}
	d, err := ParseDay(text)
	return d, err == nil
}

const (
	draftPrefix = ".deliverystat-"
	draftSuffix = ".tmp"
	// draftAge is the age at which a draft must have been left behind by a killed run.
	draftAge = 24 * time.Hour
)

// draftFile is an object that is being written to a disk.
type draftFile struct{ *os.File }

// createDraft creates a draft with the given permissions in a folder, and removes abandoned drafts.
func createDraft(folder string, d Day, permissions os.FileMode) (draftFile, error) {
	left, _ := filepath.Glob(filepath.Join(folder, draftPrefix+"*"+draftSuffix)) // finds nothing if the folder's name is itself a pattern
	for _, name := range left {
		if info, err := os.Stat(name); err == nil && time.Since(info.ModTime()) > draftAge {
			_ = os.Remove(name) // a concurrent run may have removed it
		}
	}
	name := fmt.Sprintf("%s%s-%d-%d%s", draftPrefix, d, os.Getpid(), time.Now().UnixNano(), draftSuffix)
	file, err := os.OpenFile(filepath.Join(folder, name), os.O_CREATE|os.O_EXCL|os.O_RDWR, permissions) //nolint:gosec // G304: the operator names the folder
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
