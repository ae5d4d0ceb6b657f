//go:build unix && !linux

package process

import (
	"errors"
	"time"
)

// Usage is what a running process has used so far.
type Usage struct {
	CPU     time.Duration // user and system time, with that of ended children
	PeakRSS int64         // greatest resident set size, bytes
	Written int64         // bytes that it has caused to be written to disk
}

// Usage reads the usage of a running process, which is only known on Linux.
func (p *Process) Usage() (Usage, error) {
	return Usage{}, errors.New("reading the usage of a process: only known on linux")
}

// CompilerCPU is known on Linux only.
func (p *Process) CompilerCPU() (time.Duration, error) { return 0, errors.ErrUnsupported }

// RSS is known on Linux only.
func (p *Process) RSS() (int64, error) { return 0, errors.ErrUnsupported }
