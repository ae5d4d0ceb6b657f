package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
)

// lockStateDir makes the state directory and takes it for this process, before
// anything joins a group: a replica that can not use its disk would take
// partitions from one that can. The lock ends with the process, however it ends.
func lockStateDir(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("--state-dir: %w; use a writable directory", err)
	}
	lock, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600) //nolint:gosec // G304: the operator names it
	if err != nil {
		return nil, fmt.Errorf("--state-dir: %w; use a writable directory", err)
	}
	err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		return lock, nil
	}
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = errors.New("locked by another process: each replica needs its own --state-dir")
	}
	return nil, errors.Join(fmt.Errorf("--state-dir: %s: %w", dir, err), lock.Close())
}

// tablesFolder is where the copies of the tables are.
const tablesFolder = "tables"

// copied matches the folder of a partition's copy, and finds its table.
var copied = regexp.MustCompile(`^(.*(?:latest-delivery|count-per-status)-table)\.\d+$`)

// dropFormer deletes the copies of other tables than ours, and those that former releases
// made in folders and a form of their own, and returns their folders. Nobody reads them
// again. A deployment that was rebuilt under another prefix leaves the copies of its tables
// behind, and each rebuild would take more of the disk.
func dropFormer(dir string, ours ...string) (dropped []string, err error) {
	folders, err := filepath.Glob(filepath.Join(dir, "*", "*-table.*"))
	if err != nil {
		return nil, fmt.Errorf("listing obsolete state stores: %w", err)
	}
	for _, folder := range folders {
		table := copied.FindStringSubmatch(filepath.Base(folder))
		if table == nil || slices.Contains(ours, table[1]) && filepath.Base(filepath.Dir(folder)) == tablesFolder {
			continue
		}
		if err := os.RemoveAll(folder); err != nil {
			return dropped, fmt.Errorf("deleting an obsolete state store: %w", err)
		}
		dropped = append(dropped, folder)
	}
	for _, folder := range []string{"processors", "views"} {
		_ = os.Remove(filepath.Join(dir, folder)) // if it is empty now
	}
	return dropped, nil
}
