package reload

import (
	"errors"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Snapshot is a file in memory for a library that takes only a path. It needs no writable disk.
// Its descriptor stays open until the process ends, because a path keeps no os.File alive.
type Snapshot struct {
	fd   int
	path string
}

// Set replaces the content atomically and returns its path, which stays the same.
func (s *Snapshot) Set(content []byte) (path string, err error) {
	fd, err := unix.MemfdCreate("snapshot", unix.MFD_CLOEXEC)
	if err != nil {
		return "", err
	}
	next := "/proc/self/fd/" + strconv.Itoa(fd)
	if err := os.WriteFile(next, content, 0o600); err != nil { // also shows that /proc is mounted
		return "", errors.Join(err, unix.Close(fd))
	}
	if s.path == "" {
		s.fd, s.path = fd, next
		return s.path, nil
	}
	return s.path, errors.Join(unix.Dup3(fd, s.fd, unix.O_CLOEXEC), unix.Close(fd))
}
