//go:build !linux && !darwin

package tablestore

// SpaceOf returns an unknown space on this system: only a write detects a full disk.
func SpaceOf(string) (Space, error) { return Space{}, nil }
