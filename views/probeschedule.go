package views

import (
	"context"
	"slices"
	"sync"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/backoff"
)

const (
	// activeAfterChange covers the probes that follow an event: of the source, of its group, and of the marker in the input.
	activeAfterChange = 2 * time.Second
	// activeAfterRequest is longer than the pauses of a client that polls with a small max_staleness.
	activeAfterRequest = time.Minute
	// refreshPoll is about the time of a probe. Hundreds of requests may poll at once, for up to two seconds.
	refreshPoll = 5 * time.Millisecond
)

// probeSchedule decides when the input and the sources are probed: at each interval while anything changes, and
// otherwise at each idleInterval. Fewer probes only make the reported staleness larger, so it remains a proven bound.
// All topics share the schedule, because the staleness of a source also depends on the probes of the input.
type probeSchedule struct {
	interval     time.Duration
	idleInterval time.Duration
	positions    func() []codecs.Position // of the views

	mu          sync.Mutex
	seen        []codecs.Position
	activeSince time.Time
	activeUntil time.Time
	activated   chan struct{} // closed and replaced when the schedule becomes active
}

func newProbeSchedule(cfg *FreshnessConfig) *probeSchedule {
	return &probeSchedule{
		interval: cfg.Interval, idleInterval: cfg.IdleInterval, positions: cfg.Positions, activated: make(chan struct{}),
	}
}

// run calls probe at once and then whenever it is due, until probe returns true or ctx ends.
func (s *probeSchedule) run(ctx context.Context, probe func() (done bool)) {
	var last time.Time
	for ctx.Err() == nil {
		began := time.Now()
		due, activated := s.check(last, began)
		if due {
			last = began
			if probe() {
				return
			}
		}
		select {
		case <-ctx.Done():
		case <-activated:
		case <-time.After(backoff.Aligned(began, s.interval)):
		}
	}
}

// check reports whether a probe is due. If the schedule is idle, it also returns a channel that announces the end of that.
func (s *probeSchedule) check(last, now time.Time) (due bool, activated <-chan struct{}) {
	if s.idleInterval <= s.interval {
		return true, nil
	}
	positions := s.positions()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.EqualFunc(positions, s.seen, samePosition) {
		s.seen = positions
		s.extend(now, activeAfterChange)
	}
	if now.Before(s.activeUntil) {
		return true, nil
	}
	return !now.Truncate(s.idleInterval).Equal(last.Truncate(s.idleInterval)), s.activated
}

func samePosition(a, b codecs.Position) bool {
	return a.TopicID == b.TopicID && slices.Equal(a.Next, b.Next)
}

// activate keeps the schedule active for at least d, and returns when the last idle time ended.
func (s *probeSchedule) activate(d time.Duration) (since time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.extend(time.Now(), d)
	return s.activeSince
}

func (s *probeSchedule) extend(now time.Time, d time.Duration) {
	if !now.Before(s.activeUntil) {
		s.activeSince = now
		close(s.activated)
		s.activated = make(chan struct{})
	}
	if until := now.Add(d); until.After(s.activeUntil) {
		s.activeUntil = until
	}
}

// Refresh prepares the replica for a request that accepts a staleness of at most maxStaleness. Read the views after the call.
//
// At low traffic, probes are an idle interval apart, and an event may wait for a small commit. So a healthy replica can be too
// stale for the request. Refresh then makes the replica probe at its usual interval for a minute, and waits for the next
// probe or commit. Refresh does not wait if low traffic cannot explain the staleness.
func (r *Replica) Refresh(ctx context.Context, maxStaleness time.Duration) {
	s := r.Freshness.schedule
	// An event waits for up to one idle interval, and its proof takes a few probes more.
	healthy := 3 * s.idleInterval
	if s.idleInterval <= s.interval || maxStaleness >= healthy {
		return
	}
	// Without small commits, the first event after an idle time is normally counted within one idle interval.
	idleEnded := s.activate(activeAfterRequest)
	ctx, cancel := context.WithTimeout(ctx, max(time.Until(idleEnded.Add(s.idleInterval)), 2*r.smallCommitInterval))
	defer cancel()
	// The staleness grows until the response is written. No schedule keeps it below the interval.
	enough := max(maxStaleness-maxStaleness/10, s.interval)
	pollUntil(ctx, refreshPoll, func() bool {
		counts := r.Counts.Snapshot()
		if counts == nil {
			return true
		}
		staleness := r.Sources.Of(counts.Position).Staleness
		return staleness <= enough || staleness >= healthy
	})
}
