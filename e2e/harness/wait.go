package harness

import (
	"cmp"
	"context"
	"testing"
	"time"
)

// The pause between two probes grows with the time waited, because some probes read a whole topic or all metrics.
const (
	// ShortestInterval suits a test that must react before the service finishes its current work.
	ShortestInterval = 20 * time.Millisecond
	longestInterval  = 250 * time.Millisecond
)

// Probe reports whether a condition holds, and describes the state that it saw.
type Probe func() (state string, ok bool)

// Eventually waits until the condition of probe holds. Otherwise the test fails with what and the last state.
func Eventually(t testing.TB, what string, probe Probe) {
	t.Helper()
	Wait{}.Until(t, what, probe)
}

// Wait has the settings of a wait. [Eventually] uses the zero value.
type Wait struct {
	Limit    time.Duration // 0 means a minute, or more after [AllowLongWaits]
	Interval time.Duration // between two probes; 0 means a pause that grows from 20 to 250 ms
}

// Until is [Eventually] with the settings of w.
func (w Wait) Until(t testing.TB, what string, probe Probe) {
	t.Helper()
	limit := cmp.Or(w.Limit, patienceOf(t))
	began := time.Now()
	for {
		// The clock is read first, so that a slow probe cannot use up the limit with an outdated state.
		waited := time.Since(began)
		state, ok := probe()
		if ok {
			if waited > patience/2 {
				t.Logf("%s: only after %s", what, waited.Round(time.Second))
			}
			return
		}
		if waited >= limit {
			t.Fatalf("%s: not within %s; last seen: %s", what, limit, state)
		}
		backoff := min(max(waited/5, ShortestInterval), longestInterval)
		<-time.After(cmp.Or(w.Interval, backoff))
	}
}

// Pause returns after d, or when ctx ends. It paces a load or a fault. To wait for a condition, use [Eventually].
func Pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
