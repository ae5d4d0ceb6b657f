//go:build !linux && !darwin

package tablestore

import "math"

// freeBytes is unknown on this system: only a write detects a full disk.
func freeBytes(string) (uint64, error) { return math.MaxUint64, nil }
