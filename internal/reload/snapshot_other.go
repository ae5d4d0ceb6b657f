//go:build !linux

package reload

import "errors"

// Snapshot is a file in memory, which only Linux has.
type Snapshot struct{}

// Set returns [errors.ErrUnsupported].
func (*Snapshot) Set([]byte) (path string, err error) { return "", errors.ErrUnsupported }
