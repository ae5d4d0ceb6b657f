// Package memory lets a command that holds its input in memory refuse it, before the kernel or the Go runtime
// ends the process.
package memory

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"golang.org/x/sys/unix"
)

// Guide is the part of the manual that has the memory of each command.
const Guide = "docs/how-to/size-a-deployment.md#commands"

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

// Enforce returns the budget of this process, or nil, and makes the garbage collector stay within it.
func Enforce() *Budget {
	b := limits{
		runtime:   debug.SetMemoryLimit(-1),
		container: limitOf(memlimit.FromCgroup), others: usedByOthers(os.DirFS("/")),
		machine: limitOf(memlimit.FromSystem), addressSpace: limitOf(addressSpace),
	}.budget()
	if b.Limit == unlimited {
		return nil
	}
	if b.Source != runtimeVariable {
		debug.SetMemoryLimit(b.Limit / 10 * 9) // the rest is for the binary, and for other memory outside the runtime
	}
	return &b
}

const (
	unlimited       = math.MaxInt64
	runtimeVariable = "GOMEMLIMIT"
)

// limits are in bytes, or unlimited.
type limits struct {
	runtime, container, machine, addressSpace int64
	others                                    int64 // what the other processes of the container hold
}

// budget returns the lowest limit. GOMEMLIMIT overrides those of the machine, but not that of the container: a command
// in the pod of a replica inherits the replica's GOMEMLIMIT, and using it up would get the replica killed.
func (l limits) budget() Budget {
	container := Budget{l.container, "the container's limit"}
	if l.container != unlimited && l.others >= 1<<20 {
		container.Limit = max(0, l.container-l.others)
		container.Source += fmt.Sprintf(", less %d MiB that its other processes use", l.others>>20)
	}
	all := []Budget{{l.runtime, runtimeVariable}, container}
	if l.runtime == unlimited {
		all = append(all, Budget{l.machine, "the machine's memory"}, Budget{l.addressSpace, "what ulimit -v leaves"})
	}
	return slices.MinFunc(all, func(a, b Budget) int { return cmp.Compare(a.Limit, b.Limit) })
}

func limitOf(provider memlimit.Provider) int64 {
	limit, err := provider()
	if err != nil {
		return unlimited
	}
	return int64(min(limit, unlimited))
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
	if Live()+int64(bytes) > b.Limit/10*7 {
		return &ExceededError{*b}
	}
	return nil
}

// Live returns the bytes that the last garbage collection has left on the heap.
func Live() int64 {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64())
}
