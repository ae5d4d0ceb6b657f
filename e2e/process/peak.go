//go:build unix

package process

import (
	"context"
	"fmt"
	"time"
)

// AwaitPeakRSS waits until the process ends, and returns its greatest resident set size in bytes, apart from
// any growth in its last 10 ms. The rusage of an ended process is of no use: it inherits the peak of its parent.
func (p *Process) AwaitPeakRSS(ctx context.Context) (peak int64, err error) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		if u, err := p.Usage(); err == nil { // it may have just ended
			peak = max(peak, u.PeakRSS)
		}
		select {
		case <-p.Done():
			return peak, nil
		case <-ctx.Done():
			return 0, fmt.Errorf("waiting for process %d: %w", p.PID(), ctx.Err())
		case <-tick.C:
		}
	}
}
