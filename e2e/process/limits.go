package process

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strconv"
)

// Resource is a resource limit of a process.
type Resource string

// The resources.
const (
	Files Resource = "nofile" // the number of the next file descriptor
	Data  Resource = "data"   // memory that it may write to, bytes
)

// Limit lowers a resource limit of a running process, which keeps what it already has. relax restores the
// previous limit. It needs Linux and the command prlimit.
func (p *Process) Limit(ctx context.Context, of Resource, limit int) (relax func() error, err error) {
	pid := strconv.Itoa(p.PID())
	former, err := exec.CommandContext(ctx, "prlimit", "--pid="+pid, "--"+string(of), "--output=SOFT", "--noheadings", "--raw").Output()
	if err != nil {
		return nil, fmt.Errorf("reading the limit of process %s on %s: %w", pid, of, err)
	}
	set := func(soft string) error {
		if out, err := exec.CommandContext(ctx, "prlimit", "--pid="+pid, fmt.Sprintf("--%s=%s:", of, soft)).CombinedOutput(); err != nil {
			return fmt.Errorf("limiting process %s to %s of %s: %w: %s", pid, soft, of, err, out)
		}
		return nil
	}
	return func() error { return set(string(bytes.TrimSpace(former))) }, set(strconv.Itoa(limit))
}
