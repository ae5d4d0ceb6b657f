package exactlyonce

import (
	"sync"
	"time"
)

// A transaction has a fixed cost of about six requests and several log records, in this stage and in each later one.
// At ten events per second, a commit for each event costs several times as much as the events. So [Config.SmallCommitInterval]
// limits how often an epoch with few events is committed.

const (
	// smallCommitBurst is the number of small commits that need not wait after a pause.
	smallCommitBurst = 10
	// manyWrites is more rows and records than an epoch with fewer than busyEvents events causes.
	manyWrites = 8 * busyEvents
	// highRate is an average number of events per commit that waiting for busyEvents cannot cause. At such a rate a small
	// epoch is only a pause between two batches of a producer, and waiting would save little.
	highRate = 2 * busyEvents
)

// allowance counts the small commits that are allowed without a wait. It gains one at each multiple of
// the interval on the wall clock. So all replicas and sources commit at the same moment, and the next stage
// needs one commit for all of them. It is safe for concurrent use.
type allowance struct {
	interval time.Duration // 0 is no limit

	mu     sync.Mutex
	used   int       // at most smallCommitBurst
	period time.Time // the start of the interval to which used refers
}

// ShareSmallCommits sets SmallCommitInterval, and makes the processors of all later copies of c count their small commits
// together. Use it for the processors of many sources, where nearly every event is the lone event of its source.
func (c *Config) ShareSmallCommits(interval time.Duration) {
	c.SmallCommitInterval, c.sharedAllowance = interval, &allowance{interval: interval}
}

// wait returns the time until a small commit is allowed.
func (a *allowance) wait(now time.Time) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refill(now)
	if a.used < smallCommitBurst {
		return 0
	}
	return a.period.Add(a.interval).Sub(now)
}

// use records a small commit that began at the given time.
func (a *allowance) use(began time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !began.Before(a.period) { // otherwise another source has moved on to the next interval
		a.refill(began)
	}
	a.used = min(a.used+1, smallCommitBurst)
}

// turn is the wait of one epoch for an allowance.
type turn struct{ at time.Time }

// wait is [allowance.wait], except that a wait is never extended. All sources that have waited commit, although the
// first of them uses up the allowance.
func (t *turn) wait(a *allowance, now time.Time) time.Duration {
	if t.at.IsZero() {
		t.at = now.Add(a.wait(now))
	}
	return t.at.Sub(now)
}

// refill requires a.mu.
func (a *allowance) refill(now time.Time) {
	if a.interval == 0 {
		a.used = 0
		return
	}
	period := now.Truncate(a.interval)
	passed := period.Sub(a.period).Abs() / a.interval // the clock may have been set back
	a.used -= int(min(passed, time.Duration(a.used)))
	a.period = period
}

// mayWait reports whether an epoch is small enough to wait for the allowance. An epoch without events does not
// wait, because a state may spread its deferred writes over many such epochs.
func mayWait(events int, waitedUpstream bool) bool {
	return events > 0 && events < busyEvents && !waitedUpstream
}

// runningEpochMayWait is [mayWait] for the running epochs of all partitions, unless recent commits show a high rate.
func (s *session) runningEpochMayWait(averageEvents float64) bool {
	if averageEvents >= highRate {
		return false
	}
	events, waitedUpstream := 0, false
	for _, op := range s.owned() {
		op.mu.Lock()
		events += op.events
		waitedUpstream = waitedUpstream || op.waitedUpstream
		op.mu.Unlock()
	}
	return mayWait(events, waitedUpstream)
}

// isSmall reports whether a committed transaction uses the allowance. A transaction with many writes does not,
// so that a few events per second do not slow down the deferred writes of a state.
func (t *transaction) isSmall() bool {
	writes, waitedUpstream := 0, false
	for i := range t.epochs {
		p := &t.epochs[i]
		writes += p.writes
		waitedUpstream = waitedUpstream || p.waitedUpstream
	}
	return mayWait(t.events(), waitedUpstream) && writes < manyWrites
}
