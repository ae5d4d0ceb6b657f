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

// Source is a file, or a part of one.
type Source struct {
	// Name identifies it in warnings.
	Name string
	// Read returns its current content. It is nil in the zero Source, whose content is empty.
	Read func() ([]byte, error)
}

// File returns the source of a whole file, or the zero Source for an empty path.
func File(path string) Source {
	if path == "" {
		return Source{}
	}
	return Source{path, func() ([]byte, error) { return os.ReadFile(path) }} //nolint:gosec // G304: the operator names the file
}

// IsSet reports whether s is not the zero Source.
func (s Source) IsSet() bool { return s.Read != nil }

// Value is a value that is parsed from files. It is safe for concurrent use.
type Value[T any] struct {
	sources  []Source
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
	sources := make([]Source, len(paths))
	for i, path := range paths {
		sources[i] = File(path)
	}
	return From(interval, logger, parse, sources...)
}

// From is [New] for any sources.
func From[T any](interval time.Duration, logger *slog.Logger, parse func(contents [][]byte) (T, error), sources ...Source) (*Value[T], error) {
	v := &Value[T]{sources: sources, parse: parse, interval: interval, logger: logger, checked: time.Now()}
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
	before := v.sums
	switch err := v.load(); {
	case err == nil:
		v.warned = time.Time{}
		if !slices.Equal(before, v.sums) {
			v.logger.Info("reloaded file", "files", v.names())
		}
	case now.Sub(v.warned) >= warnEvery:
		v.warned = now
		v.logger.Warn("failed to reload file; keeping previous value", "files", v.names(), "err", err)
	}
	return v.value
}

func (v *Value[T]) names() (names []string) {
	for _, source := range v.sources {
		if source.IsSet() && !slices.Contains(names, source.Name) {
			names = append(names, source.Name)
		}
	}
	return names
}

func (v *Value[T]) load() error {
	contents, sums := make([][]byte, len(v.sources)), make([][sha256.Size]byte, len(v.sources))
	for i, source := range v.sources {
		if !source.IsSet() {
			continue
		}
		content, err := source.Read()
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
