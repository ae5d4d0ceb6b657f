package tablestore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// An open database is never synced: a killed process loses nothing, because the kernel has its writes.
// A power loss may leave files of different ages, which LevelDB opens without an error although rows
// are missing. So a database is trusted only if the machine has not rebooted since it was opened, or
// if it was synced when it was closed. Any other is restored from Kafka.

// trustFile, in the directory of a database, holds the boot ID under which it was opened, or closedCleanly.
const (
	trustFile     = "trust"
	closedCleanly = "closed"
)

// bootID returns the kernel's boot ID; "" if there is none.
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // only Linux has it
	return strings.TrimSpace(string(id))
}

// trust returns an unusableError if the database in dir may lack rows. Otherwise it marks it as open.
func trust(dir, boot string) error {
	if _, err := os.Stat(filepath.Join(dir, "CURRENT")); err == nil {
		stored, err := os.ReadFile(filepath.Join(dir, trustFile)) //nolint:gosec // a file of the state directory
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if content := strings.TrimSpace(string(stored)); content == boot && boot != "" {
			return nil
		} else if content != closedCleanly {
			return &unusableError{"it was not closed before the machine rebooted"}
		}
	}
	return writeSynced(filepath.Join(dir, trustFile), boot)
}

// maxSyncTime bounds syncClosed. A database that takes longer is trusted only until the next reboot.
const maxSyncTime = 200 * time.Millisecond

// syncClosed syncs the files of a closed database, and marks it as closed cleanly.
func syncClosed(dir string) error {
	began := time.Now()
	all, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, file := range all {
		if err := syncFile(filepath.Join(dir, file.Name())); err != nil {
			return err
		}
		if time.Since(began) > maxSyncTime {
			return nil
		}
	}
	if err := syncFile(dir); err != nil {
		return err
	}
	return writeSynced(filepath.Join(dir, trustFile), closedCleanly)
}

func syncFile(path string) error {
	file, err := os.Open(path) //nolint:gosec // a file of the state directory
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// writeSynced overwrites a short text in place: that needs no free space, and a kill leaves the old or the new text.
func writeSynced(path, text string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600) //nolint:gosec // a file of the state directory
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%-64s", text)
	return errors.Join(err, file.Sync(), file.Close())
}
