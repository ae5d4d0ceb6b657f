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

// Nothing is synced to the disk while a database is used: a killed process loses nothing,
// since the kernel has what was written. A machine that loses power may leave files of
// different age, which LevelDB can open without an error while rows are missing. So a
// database is trusted if the machine has not started since it was opened, or if it was
// synced when it was closed. All others are filled again from Kafka.

// trustFile lies beside the files of a database. It holds the ID of the start of the machine
// since which they are used, or closedInOrder.
const (
	trustFile     = "trust"
	closedInOrder = "closed"
)

// bootID returns a name for the present life of this machine; "" where none is known.
func bootID() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// trust returns an unusableError if the database in a folder may lack rows, and notes that
// it is used from now on.
func trust(dir, boot string) error {
	if _, err := os.Stat(filepath.Join(dir, "CURRENT")); err == nil {
		left, err := os.ReadFile(filepath.Join(dir, trustFile)) //nolint:gosec // it lies in our folder
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if said := strings.TrimSpace(string(left)); said == boot && boot != "" {
			return nil
		} else if said != closedInOrder {
			return &unusableError{"it was not closed before the machine rebooted"}
		}
	}
	return writeSynced(filepath.Join(dir, trustFile), boot)
}

// mostToSync is how long closing a database may take. One that takes longer is trusted until
// the machine starts again.
const mostToSync = 200 * time.Millisecond

// closeInOrder syncs the files of a closed database, and notes that.
func closeInOrder(dir string) error {
	began := time.Now()
	all, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, file := range all {
		if err := syncFile(filepath.Join(dir, file.Name())); err != nil {
			return err
		}
		if time.Since(began) > mostToSync {
			return nil
		}
	}
	if err := syncFile(dir); err != nil {
		return err
	}
	return writeSynced(filepath.Join(dir, trustFile), closedInOrder)
}

func syncFile(path string) error {
	file, err := os.Open(path) //nolint:gosec // it lies in our folder
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// writeSynced replaces a short text. It takes no more room for the next one, and a kill leaves
// one of them.
func writeSynced(path, text string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600) //nolint:gosec // it lies in our folder
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%-64s", text)
	return errors.Join(err, file.Sync(), file.Close())
}
