// Package reload keeps a value that is parsed from files up to date, so that rotated
// credentials need no restart. While a file is unreadable or invalid, a warning is logged and
// the previous value stays in use.
package reload

import (
	"crypto/sha256"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"
)

// Intervals between two checks of the files. Files are checked only when the value is used.
const (
	EachUse  time.Duration = 0               // for clients, which authenticate rarely
	Periodic               = 5 * time.Second // for servers, which use the value for every request
)

// warnEvery limits the rate of warnings about files that stay broken.
const warnEvery = 5 * time.Second

// Value is a value that is parsed from files. It is safe for concurrent use.
type Value[T any] struct {
	paths    []string
	parse    func(contents [][]byte) (T, error)
	interval time.Duration
	logger   *slog.Logger

	mu              sync.Mutex
	checked, warned time.Time
	// Contents are compared, since a mounted secret may change and keep its size and time.
	sums  [][sha256.Size]byte
	value T
}

// New reads the files for the first time, which has to succeed. parse receives their contents in
// the order of paths, and is called again when they have changed. Its errors are logged, so they
// must not quote secrets.
func New[T any](interval time.Duration, logger *slog.Logger, parse func(contents [][]byte) (T, error), paths ...string) (*Value[T], error) {
	v := &Value[T]{paths: paths, parse: parse, interval: interval, logger: logger, checked: time.Now()}
	if err := v.load(); err != nil {
		return nil, err
	}
	return v, nil
}

// Get returns the latest valid value.
func (v *Value[T]) Get() T {
	v.mu.Lock()
	defer v.mu.Unlock()
	now := time.Now()
	if now.Sub(v.checked) < v.interval {
		return v.value
	}
	v.checked = now
	switch err := v.load(); {
	case err == nil:
		v.warned = time.Time{}
	case now.Sub(v.warned) >= warnEvery:
		v.warned = now
		v.logger.Warn("failed to reload file; keeping previous value", "files", v.paths, "err", err)
	}
	return v.value
}

func (v *Value[T]) load() error {
	contents, sums := make([][]byte, len(v.paths)), make([][sha256.Size]byte, len(v.paths))
	for i, path := range v.paths {
		content, err := os.ReadFile(path) //nolint:gosec // G304: the operator names the file
		if err != nil {
			return err
		}
		contents[i], sums[i] = content, sha256.Sum256(content)
	}
	if slices.Equal(sums, v.sums) {
		return nil
	}
	value, err := v.parse(contents)
	if err != nil {
		return err
	}
	v.sums, v.value = sums, value
	return nil
}
