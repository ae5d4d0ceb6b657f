package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"deliverystat/operations/exit"
)

// folder keeps objects as files.
type folder struct{ path string }

// newFolder returns the archive in a folder, which is created if it does not exist.
func newFolder(path string) (*folder, error) {
	if err := os.MkdirAll(path, 0o777); err != nil { //nolint:gosec // G301: the user's umask decides who may read
		return nil, explainDiskError(path, err)
	}
	return &folder{path}, nil
}

// Name implements [Store].
func (f *folder) Name(d Day) string { return filepath.Join(f.path, filepath.FromSlash(pathOf(d))) }

// Days implements [Store].
func (f *folder) Days(context.Context) (map[Day]time.Time, error) {
	folders, err := os.ReadDir(f.path)
	if err != nil {
		return nil, explainDiskError(f.path, err)
	}
	days := map[Day]time.Time{}
	for _, entry := range folders {
		if _, ok := dayOf(entry.Name(), objectName); !ok {
			continue
		}
		files, err := os.ReadDir(filepath.Join(f.path, entry.Name()))
		if err != nil {
			return nil, explainDiskError(f.path, err)
		}
		for _, file := range files {
			d, ok := dayOf(entry.Name(), file.Name())
			if !ok {
				continue
			}
			info, err := file.Info()
			if err != nil {
				return nil, explainDiskError(f.path, err)
			}
			days[d] = info.ModTime()
		}
	}
	return days, nil
}

// Extent implements [Store].
func (f *folder) Extent(_ context.Context, d Day) (*Extent, error) {
	file, err := os.Open(f.Name(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // no object, no extent
	}
	if err != nil {
		return nil, explainDiskError(f.path, err)
	}
	defer func() { _ = file.Close() }() // only read from
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	return readExtent(file, info.Size())
}

// Create implements [Store]. The draft is on the folder's file system, so that publishing is atomic.
func (f *folder) Create(d Day) (Draft, error) {
	file, err := createDraft(f.path, d, 0o666) // the draft becomes the day's file, whose readers the umask decides
	return &fileDraft{file, f.Name(d)}, err
}

// fileDraft is a draft that is published by renaming it.
type fileDraft struct {
	draftFile
	to string
}

// Publish implements [Draft]. The published file survives a power loss.
func (d *fileDraft) Publish(context.Context) (int64, error) {
	dir := filepath.Dir(d.to)
	info, err := d.Stat()
	if err == nil {
		err = errors.Join(d.Sync(), d.Close())
	}
	if err == nil {
		err = os.MkdirAll(dir, 0o777) //nolint:gosec // G301: as in newFolder
	}
	if err == nil {
		err = os.Rename(d.Name(), d.to)
	}
	if err != nil {
		return 0, explainDiskError(dir, err)
	}
	for _, changed := range []string{dir, filepath.Dir(dir)} {
		if opened, err := os.Open(changed); err == nil { //nolint:gosec // G304: the operator names the folder
			_ = opened.Sync() // not every system can sync a directory; the file is in place
			_ = opened.Close()
		}
	}
	return info.Size(), nil
}

// explainDiskError adds advice and an exit code to a file system error.
func explainDiskError(path string, err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("the disk of %s is full: free up space and run again; no partial file was left: %w", path, err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return exit.With(exit.Usage, fmt.Errorf("the user of this process (%d) has no permission to write to %s: %w", os.Getuid(), path, err))
	case errors.Is(err, syscall.ENOTDIR), errors.Is(err, fs.ErrExist):
		return exit.With(exit.Usage, fmt.Errorf("%s is not a directory: %w", path, err))
	default:
		return err
	}
}
