package exactlyonce

import (
	"sync"
	"time"
)

// A broker enforces a write quota by accepting a produce request and then pausing its connection.
// So an epoch that fits one request commits in time under any quota, provided that the transaction
// is ended on another connection and the pause is waited out before the next one begins.

// Bounds of the byte budget of an epoch, before compression.
const (
	leastBudget     = 16 << 10   // after repeated timeouts
	throttledBudget = batchBytes // fits one request; with less, progress rows would use up the quota
	mostBudget      = 64 << 20   // beyond it, the limits in events are enough
)

const (
	// quotaWindow exceeds the 11 s over which brokers measure a rate by default. They allow bursts,
	// so a shorter time without throttling proves nothing.
	quotaWindow = 15 * time.Second
	// tolerableDelay is the throttling per epoch that the budget aims at.
	tolerableDelay = time.Second
	// reportThrottling is how long throttling is reported after it ended, and how often it is logged.
	reportThrottling = time.Minute
)

// pacer bounds epochs by the bytes that the brokers accept in time. It belongs to the runtime, so
// that an attempt does not repeat the epoch that ended the one before.
type pacer struct {
	mu       sync.Mutex
	budget   int           // bytes per epoch; 0 is no limit
	perEvent int           // bytes that the last epoch wrote per event
	delay    time.Duration // throttling during the running commit
	total    time.Duration // all throttling
	until    time.Time     // end of the last pause
	logged   time.Time
}

// load is how large a transaction is.
type load struct {
	bytes int
	size  int  // in events, as ownedPartition.size
	full  bool // a partition had enough records to reach its limit
}

// throttle notes that a broker demands a pause, and reports whether to log it.
func (p *pacer) throttle(now time.Time, pause time.Duration) (log bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if end := now.Add(pause); end.After(p.until) { // pauses of several brokers overlap
		more := min(pause, end.Sub(p.until))
		p.delay, p.total, p.until = p.delay+more, p.total+more, end
	}
	if log = now.Sub(p.logged) >= reportThrottling; log {
		p.logged = now
	}
	return log
}

// pause returns how long the brokers still accept no records.
func (p *pacer) pause(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(0, p.until.Sub(now))
}

// wasThrottled reports whether a broker has ever demanded a pause.
func (p *pacer) wasThrottled() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.total > 0
}

// committed adapts the budget to a commit that succeeded.
func (p *pacer) committed(now time.Time, l load, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch delay := p.measure(l); {
	case delay > 0:
		p.shrink(max(throttledBudget, int(float64(l.bytes)*min(2, float64(tolerableDelay)/float64(delay)))))
	case took > slowCommit/2:
	// Where a quota was seen, small epochs are no evidence that large ones would pass.
	case p.total == 0, 2*p.budget <= throttledBudget, l.full && now.Sub(p.until) > quotaWindow:
		if p.budget *= 2; p.budget > mostBudget {
			p.budget = 0
		}
	}
}

// timedOut shrinks the budget after a commit that took too long, and reports whether that one was
// throttled.
func (p *pacer) timedOut(l load) (throttled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.bytes > leastBudget { // else its size was not the cause
		p.shrink(l.bytes)
		p.budget = max(leastBudget, p.budget/2)
	}
	if throttled = p.measure(l) > 0; throttled {
		p.shrink(throttledBudget)
	}
	return throttled
}

// measure ends a commit, and returns how long it was throttled.
func (p *pacer) measure(l load) (delay time.Duration) {
	if l.size > 0 {
		p.perEvent = l.bytes / l.size
	}
	delay, p.delay = p.delay, 0
	return delay
}

func (p *pacer) shrink(budget int) {
	if p.budget == 0 || budget < p.budget {
		p.budget = budget
	}
}

// share returns what each of so many partitions may put into an epoch; zeros if there is no limit.
func (p *pacer) share(partitions int) (bytes, events int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.budget == 0 || partitions == 0 {
		return 0, 0
	}
	// An epoch of duplicates, or one with few events and much else, says little about the next.
	perEvent := min(max(p.perEvent, largeEvent/4), 4*largeEvent)
	bytes = max(1, p.budget/partitions)
	return bytes, max(1, bytes/perEvent)
}

// Throttled returns for how long the brokers have paused this processor's writes because of a
// quota, and whether they did within the last minute.
func (r *Runtime) Throttled() (total time.Duration, recently bool) {
	p := r.cfg.pacer
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.total, time.Since(p.until) < reportThrottling
}

// load measures a transaction whose rows and records were collected.
func (t *transaction) load() (l load) {
	for i := range t.epochs {
		p := &t.epochs[i]
		l.size, l.full = l.size+p.size, l.full || p.full
		for j := range p.rows {
			l.bytes += len(p.rows[j].Key) + len(p.rows[j].Value)
		}
		for j := range p.records {
			l.bytes += p.records[j].size()
			if p.records[j].Lazy != nil {
				l.bytes += lazyBytes
			}
		}
	}
	return l
}
