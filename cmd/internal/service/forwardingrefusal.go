package service

import (
	"sync"
	"time"

	"deliverystat/internal/backoff"
)

// Each attempt to forward that fails costs a recovery of all partitions, so the pause between attempts grows.
const (
	minRefusalPause = time.Minute
	maxRefusalPause = 8 * time.Minute
)

// refusal remembers that the brokers have refused a forwarded copy. That aborts the whole transaction, so the next attempt
// must reject the event, or no other event would be counted. It is safe for concurrent use.
type refusal struct {
	mu      sync.Mutex
	reason  string
	until   time.Time
	repeats int
}

// note records a refusal, and returns for how long nothing is forwarded.
func (r *refusal) note(reason string, now time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.repeats++; now.Sub(r.until) > maxRefusalPause {
		r.repeats = 0
	}
	pauses := backoff.Exponential{Min: minRefusalPause, Max: maxRefusalPause}
	pause := pauses.Delay(r.repeats)
	r.reason, r.until = reason, now.Add(pause)
	return pause
}

// current returns the broker's reason while nothing is forwarded, and otherwise "".
func (r *refusal) current(now time.Time) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Before(r.until) {
		return r.reason
	}
	return ""
}

// forget lets the next event be forwarded.
func (r *refusal) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.until = time.Time{}
}
