package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// By how many percent the heap grows between two garbage collections, unless GOGC is set.
// The less it may grow, the more often all that lives is looked at. So a small heap grows
// by more: that takes little memory, and up to a twelfth off the CPU time of a backlog.
const (
	leastGrowth = 80
	mostGrowth  = 200
	cheapGrowth = 300 << 20 // bytes by which more than the least growth may be
)

// compactGrowth suits a command that holds a whole file, and whose time is not spent collecting.
const compactGrowth = 50

// keepHeapCompact trades some CPU time for memory, unless GOGC is set.
func (p *process) keepHeapCompact() {
	if p.owned && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(compactGrowth)
	}
}

// growthOf returns the growth for a heap of which so many bytes live.
func growthOf(live uint64) int {
	return int(min(mostGrowth, max(leastGrowth, 100*cheapGrowth/max(live, 1))))
}

// paceCollections sets the growth of the heap by what lives after each collection, until ctx ends.
func paceCollections(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	const tolerance = 10 // a change stops the world for a moment
	now := mostGrowth
	debug.SetGCPercent(now)
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for {
		select {
		case <-ctx.Done():
			return
		case <-nextCollection():
		}
		metrics.Read(live)
		if next := growthOf(live[0].Value.Uint64()); max(next-now, now-next) > tolerance || next != now && next == leastGrowth {
			debug.SetGCPercent(next)
			now = next
		}
	}
}

// nextCollection returns a channel that is closed after the next garbage collection.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new(*int), func(done chan struct{}) { close(done) }, done) // objects without pointers may share a block
	return done
}
