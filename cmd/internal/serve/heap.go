package serve

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// The heap growth between garbage collections in percent, unless GOGC is set. 80 needs 10% less memory
// than Go's default of 100, for 2% more CPU time. Small heaps grow by up to 200, which costs little
// memory and saves up to a twelfth of the CPU time on a backlog.
const (
	minGrowth   = 80
	maxGrowth   = 200
	cheapGrowth = 300 << 20 // bytes; up to this growth, a percentage above the minimum is allowed
)

// growthOf returns the growth in percent for a live heap of this many bytes.
func growthOf(live uint64) int {
	return int(min(maxGrowth, max(minGrowth, 100*cheapGrowth/max(live, 1))))
}

// paceCollections adapts the growth to the live heap after each collection, until ctx ends.
func paceCollections(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	const tolerance = 10 // a change stops the world for a moment
	now := maxGrowth
	debug.SetGCPercent(now)
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for {
		select {
		case <-ctx.Done():
			return
		case <-nextCollection():
		}
		metrics.Read(live)
		if next := growthOf(live[0].Value.Uint64()); max(next-now, now-next) > tolerance || next != now && next == minGrowth {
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
