package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"deliverystat/e2e/process"
)

// commandCost is what a command, a start or a list has used.
type commandCost struct {
	cpu                      time.Duration
	peakRSS, read, temporary int64
	ids                      string // of a list: their checksum
	stopped                  bool   // at maxBaselineCPU
}

// maxBaselineCPU ends a command of the baseline, so that a slow one cannot dominate a run.
const maxBaselineCPU = 10 * time.Minute

func (c commandCost) String() string {
	text := fmt.Sprintf("%.3f / %d / %d", c.cpu.Seconds(), c.peakRSS/1e6, c.read/1e6)
	if c.temporary > 0 {
		text += fmt.Sprintf(", temporary file of %d MB", c.temporary/1e6)
	}
	return text
}

// namedCost is a row of the results.
type namedCost struct {
	name string
	commandCost
}

// printCosts prints the costs of the measured binary, each beside that of the baseline, if there is one.
func printCosts(baseline, measured []namedCost) {
	fmt.Println("\n| CPU s / peak RSS MB / MB read | baseline | this binary | ratio of CPU s | same IDs |")
	fmt.Println("|---|---|---|---|---|")
	for _, now := range measured {
		i := slices.IndexFunc(baseline, func(old namedCost) bool { return old.name == now.name })
		if i < 0 {
			fmt.Printf("| %s | | %v | | |\n", now.name, now)
			continue
		}
		old := baseline[i]
		ratio := now.cpu.Seconds() / old.cpu.Seconds()
		if old.stopped {
			fmt.Printf("| %s | stopped at %v | %v | below %.3f | |\n", now.name, old, now, ratio)
			continue
		}
		same := ""
		if now.ids != "" {
			same = strconv.FormatBool(old.ids == now.ids)
		}
		fmt.Printf("| %s | %v | %v | %.3f | %s |\n", now.name, old, now, ratio, same)
	}
}

// cost runs a command that must succeed.
func (b *commandsBench) cost(ctx context.Context, binary string, args ...string) (c commandCost, err error) {
	dir, err := os.MkdirTemp(b.dir, "command-")
	if err != nil {
		return c, fmt.Errorf("making a folder: %w", err)
	}
	p, err := process.Start(dir+".log", append(slices.Clip(b.env), "TMPDIR="+dir), append([]string{binary}, args...)...)
	if err != nil {
		return c, err
	}
	for p.Running() {
		u, _ := p.Usage() // zero if it has just ended
		c.peakRSS = max(c.peakRSS, u.PeakRSS)
		c.read = max(c.read, bytesRead(p))
		c.temporary = max(c.temporary, openBytes(p, dir))
		if binary == b.baseline && u.CPU > maxBaselineCPU {
			c.cpu = u.CPU
			c.stopped = true
			return c, p.Kill()
		}
		if err := pause(ctx, 5*pollInterval); err != nil {
			return c, errors.Join(err, p.Kill())
		}
	}
	output, err := os.ReadFile(dir + ".log")
	c.cpu = p.CPU()
	if p.ExitCode() != 0 {
		return c, fmt.Errorf("%s %v has exited with code %d: %.2000s", binary, args, p.ExitCode(), output)
	}
	return c, err
}

// bytesRead returns what a running process has read from sockets and files, or 0.
func bytesRead(p *process.Process) (n int64) {
	counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.PID()))
	_, _ = fmt.Sscanf(string(counters), "rchar: %d", &n)
	return n
}
