//go:build !linux && !darwin

package tablestore

import "math"

// freeBytes is not known here: only a write finds out.
func freeBytes(string) (uint64, error) { return math.MaxUint64, nil }
