package command

import (
	"os"
	"runtime/debug"

	"deliverystat/cmd/internal/memory"
)

// compactGrowth suits a command that holds a whole file in memory and spends little time in garbage
// collection.
const compactGrowth = 50

// KeepHeapCompact trades some CPU time for memory, unless GOGC is set.
func (p *Process) KeepHeapCompact() {
	if p.Owned && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(compactGrowth)
	}
}

// Memory returns the memory budget of the command, or nil. From the first call on, the garbage collector observes it.
func (p *Process) Memory() *memory.Budget {
	if p.Owned && p.memory == nil {
		p.memory = memory.Enforce()
	}
	return p.memory
}
