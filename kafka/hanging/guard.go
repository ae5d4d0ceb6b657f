package hanging

import (
	"context"
	"sync"
	"time"
)

// Guard keeps a shutdown from interrupting the writing of markers. Kafka would abort the unfinished transaction, and the
// hanging one with it. The zero value is ready for use.
type Guard struct{ running sync.Mutex }

// Run runs a step that writes markers, unless ctx has ended. Once begun, the step ends only at the timeout.
func (g *Guard) Run(ctx context.Context, timeout time.Duration, step func(context.Context) error) error {
	g.running.Lock()
	defer g.running.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	return step(ctx)
}

// Disconnect calls a function that closes the connections of the steps, once no step is running.
func (g *Guard) Disconnect(disconnect func()) {
	g.running.Lock()
	defer g.running.Unlock()
	disconnect()
}
