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

var errStateDirLocked = errors.New("locked by another process: each replica needs its own --state-dir")

// lockStateDir creates the state directory and locks it until the process ends. It runs before any
// group is joined: a replica that cannot use its disk would take partitions from one that can.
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
		err = errStateDirLocked
	}
	return nil, errors.Join(fmt.Errorf("--state-dir: %s: %w", dir, err), lock.Close())
}

// tablesFolder holds the state stores, within the state directory.
const tablesFolder = "tables"

// storeFolder matches the folder of a partition's state store, and captures its table.
var storeFolder = regexp.MustCompile(`^(.*(?:latest-delivery-table|delivery-endings|count-per-status-table))\.\d+$`)

// dropObsoleteStores deletes the state stores of tables other than current, and those outside
// tablesFolder, and returns their folders. Otherwise each rebuild under a new prefix would leave its
// predecessor's stores on the disk.
func dropObsoleteStores(dir string, current ...string) (dropped []string, err error) {
	folders, err := filepath.Glob(filepath.Join(dir, "*", "*.*"))
	if err != nil {
		return nil, fmt.Errorf("listing obsolete state stores: %w", err)
	}
	for _, folder := range folders {
		table := storeFolder.FindStringSubmatch(filepath.Base(folder))
		if table == nil || slices.Contains(current, table[1]) && filepath.Base(filepath.Dir(folder)) == tablesFolder {
			continue
		}
		if err := os.RemoveAll(folder); err != nil {
			return dropped, fmt.Errorf("deleting an obsolete state store: %w", err)
		}
		dropped = append(dropped, folder)
	}
	return dropped, nil
}
