package command

import (
	"os"
	"runtime/debug"

	"deliverystat/internal/memory"
)

// The growth of the heap between two garbage collections, in percent.
const (
	// compactGrowth suits a command that holds a whole file in memory and spends little time in garbage collection.
	compactGrowth = 50
	defaultGrowth = 100
	maxGrowth     = 400
)

// minGarbage is the least growth in bytes during a long read. A fetch of small batches allocates about as much as a
// small heap holds, so each fetch would otherwise cause a collection.
const minGarbage = 64 << 20

// heapPacer sets the growth of the heap. A nil heapPacer does nothing. It is not safe for concurrent use.
type heapPacer struct{ usual, current int }

// pacer returns nil if the command shares its process, or if GOGC is set.
func (p *Process) pacer() *heapPacer {
	if p.heap == nil && p.Owned && os.Getenv("GOGC") == "" {
		p.heap = &heapPacer{usual: defaultGrowth, current: defaultGrowth}
	}
	return p.heap
}

// KeepHeapCompact trades some CPU time for memory, unless GOGC is set.
func (p *Process) KeepHeapCompact() {
	if h := p.pacer(); h != nil {
		h.usual = compactGrowth
		h.set(compactGrowth)
	}
}

// adaptToRead lets a small heap grow by minGarbage.
func (h *heapPacer) adaptToRead() {
	if h != nil {
		h.set(max(h.usual, int(min(maxGrowth, 100*minGarbage/max(1, memory.Live())))))
	}
}

func (h *heapPacer) set(growth int) {
	if growth != h.current { // a change stops the world for a moment
		h.current = growth
		debug.SetGCPercent(growth)
	}
}

// Memory returns the memory budget of the command, or nil. From the first call on, the garbage collector observes it.
func (p *Process) Memory() *memory.Budget {
	if p.Owned && p.memory == nil {
		p.memory = memory.Enforce()
	}
	return p.memory
}
