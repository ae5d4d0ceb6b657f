package exactlyonce

import (
	"cmp"
	"time"

	"deliverystat/internal/backoff"
)

// commitLoop commits as soon as there is something to commit and commitDelay has passed; a small epoch also
// waits for the [allowance]. The loop also polls the states for writes that no event caused: one interval after a
// commit, and then every idleDelay.
func (s *session) commitLoop(commit func(transaction) error) {
	interval := s.a.cfg.CommitInterval
	next := time.NewTimer(interval)
	defer next.Stop()
	var began time.Time    // start of the last commit
	var took time.Duration // its duration
	var events float64     // see averageEvents
	pending := s.pending   // nil while a commit is scheduled
	var running turn       // of the running epoch
	small := cmp.Or(s.a.cfg.sharedAllowance, &allowance{interval: s.a.cfg.SmallCommitInterval})
	for {
		select {
		case <-s.stop:
			return
		case <-pending:
			pending = nil
			next.Reset(max(groupingDelay, commitDelay(interval, took, events, len(s.a.cfg.InputWriters) > 0)-time.Since(began)))
			continue
		case <-next.C:
			if s.grows(time.Since(began)) {
				next.Reset(interval)
				continue
			}
			if wait := running.wait(small, time.Now()); wait > 0 && s.runningEpochMayWait(events) {
				pending = s.pending // each further record may end the wait
				next.Reset(wait)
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
		pending, running = s.pending, turn{}
		next.Reset(interval)
		start := time.Now()
		t := s.endEpoch()
		if commit(t) != nil {
			return
		}
		if t.isSmall() {
			small.use(start)
		}
		if len(t.epochs) > 0 {
			began, took, events = start, time.Since(start), averageEvents(events, t.events())
			s.applyLimits(s.a.cfg.pacer.lastCommit().took)
		} else {
			next.Reset(backoff.Aligned(time.Now(), idleDelay(interval)))
		}
	}
}

// applyLimits gives the partitions the limits that follow from the last commit.
func (s *session) applyLimits(lastCommit time.Duration) {
	owned, before := s.owned(), s.limits
	budget, bytesPerEvent := s.a.cfg.pacer.byteBudget()
	s.limits = nextLimits(s.a.cfg.MaxEpochEvents, len(owned), lastCommit, budget, bytesPerEvent)
	if s.a.cfg.hasTable && s.limits.slow == before.slow && s.limits.bytes == 0 && before.bytes == 0 {
		return
	}
	var lagging []*ownedPartition
	for _, op := range owned {
		op.mu.Lock()
		if !s.a.cfg.hasTable && op.lag >= int64(s.limits.events) {
			lagging = append(lagging, op)
		} else {
			op.limit = s.limits.events
		}
		if state, ok := op.state.(Budgeted); ok {
			state.SetBudget(s.limits.bytes)
		}
		op.mu.Unlock()
	}
	for _, op := range lagging {
		op.mu.Lock()
		op.limit = s.limits.whileLagging(len(lagging))
		op.epochEnded.Broadcast() // it may be blocked by a lower limit
		op.mu.Unlock()
	}
}

// grows reports whether the commit of an epoch of this age is postponed.
func (s *session) grows(age time.Duration) bool {
	cfg := s.a.cfg
	var partitions []backlog
	for _, op := range s.owned() {
		op.mu.Lock()
		partitions = append(partitions, backlog{op.size, op.limit, op.lag, op.missing.Load()})
		op.mu.Unlock()
	}
	inTime := commitsInTime(totalSize(partitions), cfg.pacer.lastCommit(), cfg.FenceAfter)
	if age >= maxGrowthAge(cfg.hasTable, inTime, s.limits, cfg.StallAfter) {
		return false
	}
	return shouldGrow(partitions, cfg.UpstreamBehind != nil && cfg.UpstreamBehind())
}
