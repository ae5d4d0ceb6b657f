package exactlyonce

import (
	"sync"
	"time"
)

// A broker enforces a write quota by accepting a produce request and then pausing its connection.
// So an epoch that fits one request commits in time under any quota, provided that the transaction
// is ended on another connection and the pause is waited out before the next one begins.

// reportThrottling is how long throttling is reported after it ended, and how often it is logged.
const reportThrottling = time.Minute

// pacer records throttling and holds the byte budget of epochs. It belongs to the runtime, so that
// an attempt does not repeat the epoch that ended the one before.
type pacer struct {
	mu       sync.Mutex
	budget   int           // bytes per epoch; 0 is no limit
	perEvent int           // bytes that the last epoch wrote per event
	last     timedLoad     // the last successful commit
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

// throttle records that a broker demands a pause, and reports whether to log it.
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

// committed adapts the budget to a commit that succeeded.
func (p *pacer) committed(now time.Time, l load, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := timedLoad{l, took}
	p.budget, p.last = budgetAfterCommit(p.budget, c, p.last, throttling{p.measure(l), p.total, now.Sub(p.until)}), c
}

// timedOut shrinks the budget after a commit timeout, and reports whether the commit was throttled.
func (p *pacer) timedOut(l load) (throttled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	throttled = p.measure(l) > 0
	p.budget = budgetAfterTimeout(p.budget, l.bytes, throttled)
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

func (p *pacer) lastCommit() timedLoad {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

func (p *pacer) byteBudget() (budget, bytesPerEvent int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.budget, p.perEvent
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
		for _, rows := range p.changes() {
			for j := range rows {
				l.bytes += len(rows[j].Key) + len(rows[j].Value)
			}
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
