package exactlyonce

import (
	"time"

	"deliverystat/internal/base/backoff"
)

// groupingDelay is how long an epoch waits for what came together with its first event.
const groupingDelay = 500 * time.Microsecond

// busyEvents is the number of events at which an epoch's rows outweigh the fixed cost of its transaction.
const busyEvents = 32

// lastCommits is what the timing of the next commit depends on.
type lastCommits struct {
	began  time.Time     // start of the last commit
	took   time.Duration // its duration
	events float64       // per commit, as a moving average
}

func (l *lastCommits) add(began time.Time, took time.Duration, events int) {
	l.began, l.took, l.events = began, took, (3*l.events+float64(events))/4
}

// delay is the minimum time between the starts of two commits. It is half of the interval while
// commits are fast, and therefore cheap.
//
// It is also half for a busy processor downstream of [Config.InputWriters], whose commits already set
// the pace. With the same delay as theirs, one late commit would make all following ones late.
func (l *lastCommits) delay(cfg *Config) time.Duration {
	half := cfg.CommitInterval / 2
	if len(cfg.InputWriters) > 0 && l.events >= busyEvents {
		return half
	}
	return min(max(5*l.took, half), cfg.CommitInterval)
}

// idleDelay is the time between two looks at states that had nothing to write.
func idleDelay(interval time.Duration) time.Duration {
	return max(interval, min(40*interval, time.Second))
}

// commitLoop begins a commit as soon as there is something to commit, though not
// too soon after the one before. It also looks for what a state has to write without an
// event: an interval after a commit, and then after each idleDelay.
func (s *session) commitLoop() {
	interval := s.a.cfg.CommitInterval
	next := time.NewTimer(interval)
	defer next.Stop()
	var last lastCommits
	some := s.pending // nil while it is known when the next begins
	for {
		select {
		case <-s.stop:
			return
		case <-some:
			some = nil
			next.Reset(max(groupingDelay, last.delay(s.a.cfg)-time.Since(last.began)))
			continue
		case <-next.C:
			if s.grows(time.Since(last.began)) {
				next.Reset(interval)
				continue
			}
		case <-s.epochFull:
		}
		if pause := s.a.cfg.pacer.pause(time.Now()); pause > 0 {
			select {
			case <-s.stop:
				return
			case <-time.After(pause):
			}
		}
		some = s.pending
		next.Reset(interval)
		start := time.Now()
		t := s.cut()
		if s.commit(t) != nil {
			return
		}
		if len(t.epochs) > 0 {
			last.add(start, time.Since(start), t.events())
			s.pace(last.took)
		} else {
			next.Reset(backoff.Aligned(time.Now(), idleDelay(interval)))
		}
	}
}

// An epoch grows for up to catchUp, or to about catchUpEvents, while a partition or its
// upstream is far behind: the more events of a delivery meet in one epoch, the fewer rows are
// written, and no answer is current meanwhile anyway.
const (
	catchUp       = 2 * time.Second
	catchUpEvents = 200_000
)

// slowCommit is the duration above which a commit is slow: until one is quicker, epochs do not grow
// and fill at a quarter of their size, or the next one might not be written in time.
const slowCommit = 2 * time.Second

// pace sizes the next epochs, by how long the last commit took and by the byte budget.
func (s *session) pace(took time.Duration) {
	owned := s.owned()
	slow := took > slowCommit
	budget, events := s.a.cfg.pacer.share(len(owned))
	if slow == s.slow && budget == 0 && !s.budgeted {
		return
	}
	s.slow, s.budgeted = slow, budget > 0
	limit := s.a.cfg.MaxEpochEvents
	if slow {
		limit /= 4
	}
	if s.budgeted {
		limit = min(limit, events/2) // a partition blocks at twice its limit
	}
	for _, op := range owned {
		op.mu.Lock()
		op.limit = max(1, limit)
		if state, ok := op.state.(Budgeted); ok {
			state.SetBudget(budget)
		}
		op.mu.Unlock()
	}
}

// grows reports whether an epoch of this age had better grow.
func (s *session) grows(age time.Duration) bool {
	if !s.a.cfg.hasTable { // only rows coalesce
		return false
	}
	if age >= min(catchUp, s.a.cfg.StallAfter/looks) || s.slow || s.budgeted { // the watchdog sees commits only
		return false
	}
	size, behind := 0, s.a.cfg.UpstreamBehind != nil && s.a.cfg.UpstreamBehind()
	for _, op := range s.owned() {
		n, far := op.backlog()
		size, behind = size+n, behind || far
	}
	return behind && size < catchUpEvents
}
