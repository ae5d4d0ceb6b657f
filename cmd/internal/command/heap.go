package command

import (
	"os"
	"runtime/debug"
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
