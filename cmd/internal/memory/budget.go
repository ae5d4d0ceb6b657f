// Package memory lets a command that holds its input in memory refuse it, before the kernel or the Go runtime
// ends the process.
package memory

import (
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"golang.org/x/sys/unix"
)

// Budget is the memory that a process may use. A nil Budget has no limit.
type Budget struct {
	Limit  int64  // bytes
	Source string // of the limit
}

// ExceededError means that the input does not fit the budget.
type ExceededError struct{ Budget }

func (e *ExceededError) Error() string {
	return fmt.Sprintf("the memory limit of %d MiB (%s) is too low", e.Limit>>20, e.Source)
}

// Enforce returns the budget of this process, or nil, and makes the garbage collector stay within it. That is
// GOMEMLIMIT if it is set, and else the lowest limit of the operating system.
func Enforce() *Budget {
	if limit := debug.SetMemoryLimit(-1); limit != math.MaxInt64 {
		return &Budget{limit, "GOMEMLIMIT"}
	}
	var b *Budget
	for source, provider := range map[string]memlimit.Provider{
		"the container's limit": memlimit.FromCgroup, "the machine's memory": memlimit.FromSystem, "what ulimit -v leaves": addressSpace,
	} {
		if limit, err := provider(); err == nil && limit < math.MaxInt64 && (b == nil || int64(limit) < b.Limit) {
			b = &Budget{int64(limit), source}
		}
	}
	if b != nil {
		debug.SetMemoryLimit(b.Limit / 10 * 9) // the rest is for the binary, and for other memory outside the runtime
	}
	return b
}

// addressSpace returns how much more virtual memory the process may map. Only Linux enforces that limit.
func addressSpace() (uint64, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_AS, &limit); err != nil || limit.Cur == unix.RLIM_INFINITY {
		return 0, memlimit.ErrNoLimit
	}
	statm, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, memlimit.ErrNoLimit
	}
	size, _, _ := strings.Cut(string(statm), " ")
	pages, _ := strconv.ParseUint(size, 10, 64)
	// Half of it, because the runtime reserves address space in large steps and never returns it.
	return (limit.Cur - min(limit.Cur, pages*uint64(os.Getpagesize()))) / 2, nil
}

// Reserve returns an *ExceededError unless the heap has room for so many more bytes. It leaves 30% of the limit
// for garbage, and for what has been allocated since the last collection.
func (b *Budget) Reserve(bytes int) error {
	if b == nil {
		return nil
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	if metrics.Read(live); int64(live[0].Value.Uint64())+int64(bytes) > b.Limit/10*7 {
		return &ExceededError{*b}
	}
	return nil
}
