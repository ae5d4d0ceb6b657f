package sourceprogress

import (
	"context"
	"time"

	"deliverystat/internal/backoff"
)

// StallTimeout exceeds the default session timeout, after which the partitions of a dead replica move.
const StallTimeout = time.Minute

const pollInterval = 100 * time.Millisecond

// Wait says when a command stops waiting for the processors or for a producer.
type Wait struct {
	Timeout time.Duration
	// WhileAdvancing starts the timeout anew whenever the remaining work changes.
	WhileAdvancing bool
}

// Until polls until nothing remains or the timeout has passed, and returns what remains. A timeout is no error.
func (w Wait) Until(ctx context.Context, poll func() (remaining int64, err error)) (int64, error) {
	since := time.Now()
	var previous int64
	for {
		remaining, err := poll()
		if err != nil || remaining == 0 {
			return remaining, err
		}
		if w.WhileAdvancing && remaining != previous {
			since = time.Now()
		}
		previous = remaining
		if time.Since(since) >= w.Timeout {
			return remaining, nil
		}
		if err := backoff.Pause(ctx, pollInterval); err != nil {
			return remaining, err
		}
	}
}
