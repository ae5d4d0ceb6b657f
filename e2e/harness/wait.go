package harness

import (
	"cmp"
	"context"
	"testing"
	"time"
)

// LongPatience bounds a hang. It measures nothing.
const LongPatience = 5 * time.Minute

// Probe reports whether a condition holds, and describes the state that it saw.
type Probe func() (state string, ok bool)

// Eventually waits until the condition of probe holds. Otherwise the test fails with what and the last state.
func Eventually(t testing.TB, what string, probe Probe) {
	t.Helper()
	Wait{}.Until(t, what, probe)
}

// Wait has the settings of a wait. [Eventually] uses the zero value.
type Wait struct {
	Limit time.Duration
}

// Until is [Eventually] with the settings of w.
func (w Wait) Until(t testing.TB, what string, probe Probe) {
	t.Helper()
	limit := cmp.Or(w.Limit, LongPatience)
	began := time.Now()
	for {
		state, ok := probe()
		if ok {
			return
		}
		if time.Since(began) >= limit {
			t.Fatalf("%s: not within %s; last seen: %s", what, limit, state)
		}
		<-time.After(20 * time.Millisecond)
	}
}

// Pause returns after d, or when ctx ends. It paces a load or a fault. To wait for a condition, use [Eventually].
func Pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
