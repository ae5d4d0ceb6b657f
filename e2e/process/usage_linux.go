package process

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of the times in /proc: USER_HZ, 100 on every
// architecture that Go supports.
const clockTick = 10 * time.Millisecond

// Usage is what a running process has used so far.
type Usage struct {
	CPU     time.Duration // user and system time, with that of ended children
	PeakRSS int64         // greatest resident set size, bytes
	Written int64         // bytes that it has caused to be written to disk
}

// Usage reads the usage of a running process.
func (p *Process) Usage() (u Usage, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("reading the usage of process %d: %w", p.PID(), err)
		}
	}()
	stat, err := p.proc("stat")
	if err != nil {
		return u, err
	}
	if u.CPU, err = cpuTime(stat, 4); err != nil {
		return u, err
	}
	peak, err := p.line("status", "VmHWM:")
	if err != nil {
		return u, err
	}
	u.PeakRSS = peak << 10
	u.Written, err = p.line("io", "write_bytes:")
	return u, err
}

// cpuTime adds up the first n of the fields utime, stime, cutime and cstime of a stat file.
func cpuTime(stat string, n int) (sum time.Duration, err error) {
	// The second field is the command in parentheses and may hold blanks.
	for _, field := range strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])[11 : 11+n] {
		ticks, err := strconv.Atoi(field)
		if err != nil {
			return 0, err
		}
		sum += time.Duration(ticks) * clockTick
	}
	return sum, nil
}

// CompilerCPU returns the CPU time of the JIT compiler threads of a running JVM. It is 0 for any other program.
// The JVM needs the flag [KeepCompilerThreads].
func (p *Process) CompilerCPU() (sum time.Duration, err error) {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.PID()))
	if err != nil {
		return 0, fmt.Errorf("listing the threads of process %d: %w", p.PID(), err)
	}
	for _, thread := range threads {
		stat, err := p.proc("task/" + thread.Name() + "/stat")
		// The thread may have ended. Linux cuts the names "C1 CompilerThread0" and "C2 CompilerThread0" after 15 bytes.
		if err != nil || !strings.Contains(stat, " CompilerThre)") {
			continue
		}
		used, err := cpuTime(stat, 2)
		if err != nil {
			return 0, fmt.Errorf("reading a thread of process %d: %w", p.PID(), err)
		}
		sum += used
	}
	return sum, nil
}

// RSS returns the current resident set size of a running process, in bytes.
func (p *Process) RSS() (int64, error) {
	n, err := p.line("status", "VmRSS:")
	if err != nil {
		return 0, fmt.Errorf("reading the memory of process %d: %w", p.PID(), err)
	}
	return n << 10, nil
}

func (p *Process) proc(name string) (string, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.PID(), name))
	return string(b), err
}

// line returns the number in the line of a file that begins with name.
func (p *Process) line(file, name string) (int64, error) {
	text, err := p.proc(file)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == name {
			return strconv.ParseInt(fields[1], 10, 64)
		}
	}
	return 0, fmt.Errorf("%s has no %s", file, name)
}
