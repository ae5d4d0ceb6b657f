package api

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"deliverystat/model"
)

const (
	// defaultPeriod is the length of a period without a start.
	defaultPeriod = time.Hour
	// recentPeriod is the length of the period of paramRecent. It is a shift, in which even a small group has enough stays for a mark.
	recentPeriod = 8 * time.Hour
	// recentInterval is for how long a scan of that period serves all requests.
	recentInterval = 5 * time.Minute

	// keptScans bounds the memory of the scans of other periods.
	keptScans = 2
	// reuseFactor is for how many times its own duration a scan serves a period with a given start. Boards ask for the same
	// period at different moments, and would otherwise keep a core busy in a large deployment.
	reuseFactor = 10

	detailNoScan = "this replica is busy with the flow of other periods"
)

// flowScan is a scan of the rows for one period, which serves all filters and groupings.
type flowScan struct {
	model.Flow

	requested model.Period
	recent    bool // it is the scan of paramRecent, which no other scan displaces
	began     time.Time
	reusable  time.Time // until then, later events do not outdate it
}

// flowScans runs one scan at a time, and keeps the last results.
type flowScans struct {
	turn *semaphore.Weighted

	mu   sync.Mutex
	kept []*flowScan // the newest last
}

// find returns the newest scan that accept accepts, or nil.
func (s *flowScans) find(accept func(*flowScan) bool) *flowScan {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, scan := range slices.Backward(s.kept) {
		if accept(scan) {
			return scan
		}
	}
	return nil
}

// keep holds a scan until it can no longer be reused.
func (s *flowScans) keep(scan *flowScan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.kept = append(s.kept, scan)
	if others := slices.DeleteFunc(slices.Clone(s.kept), func(kept *flowScan) bool { return kept.recent }); len(others) > keptScans {
		s.drop(others[0].began)
	}
	began := scan.began // identifies the scan to the timer, which must not keep a replaced one in memory
	time.AfterFunc(max(time.Until(scan.reusable), shareFor), func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.drop(began)
	})
}

// drop forgets the scan that began at a time. The caller holds mu.
func (s *flowScans) drop(began time.Time) {
	s.kept = slices.DeleteFunc(s.kept, func(kept *flowScan) bool { return kept.began.Equal(began) })
}

// shareScan returns a scan that satisfies q: an earlier one, or else a new one.
func (a *API) shareScan(ctx context.Context, q *query) (*flowScan, error) {
	accept := a.acceptsScan(q)
	if scan := a.flows.find(accept); scan != nil {
		return scan, nil
	}
	waiting, cancel := context.WithTimeout(ctx, MaxWait)
	defer cancel()
	if a.flows.turn.Acquire(waiting, 1) != nil {
		return nil, problemOverloaded.with(detailNoScan)
	}
	defer a.flows.turn.Release(1)
	if scan := a.flows.find(accept); scan != nil {
		return scan, nil
	}
	scan, length := &flowScan{requested: q.period(), recent: q.recent, began: time.Now()}, defaultPeriod
	if q.recent {
		// Other boards wait for this scan, so one that is closed must not make it start again.
		ctx, length = context.WithoutCancel(ctx), recentPeriod
	}
	flow, err := a.options.Flow(ctx, scan.requested, length)
	if err != nil {
		return nil, a.scanProblem(ctx, q, err)
	}
	scan.Flow = flow
	switch {
	case q.recent:
		scan.reusable = scan.began.Add(recentInterval)
	case scan.requested.From != model.None:
		scan.reusable = scan.began.Add(min(reuseFactor*time.Since(scan.began), a.options.StaleAfter/2))
	}
	a.flows.keep(scan)
	return scan, nil
}

// scanProblem returns the response to an error of [Options.Flow].
func (a *API) scanProblem(ctx context.Context, q *query, err error) *problemError {
	if tooOld, ok := errors.AsType[*model.PeriodNotKeptError](err); ok {
		return periodNotKept(q, tooOld.KeptSince)
	}
	if errors.Is(err, model.ErrNotReady) || errors.Is(err, ctx.Err()) {
		return problemRecovering.with(detailRecovering)
	}
	a.options.Logger.ErrorContext(ctx, "failed to scan deliveries for the flow", "err", err)
	return problemInternal.with(detailSeeLog)
}

// acceptsScan returns the test of whether a scan may serve a request that arrives now.
func (a *API) acceptsScan(q *query) func(*flowScan) bool {
	arrived := time.Now()
	position, known := a.options.RowsPosition()
	return func(scan *flowScan) bool {
		isNewest := scan.began.After(arrived) || known && scan.At.TopicID == position.TopicID && scan.At.Counted().Reaches(position.Counted())
		samePeriod := scan.requested == q.period() && scan.recent == q.recent
		isReusable := !q.wantsNewest() && arrived.Before(scan.reusable)
		return samePeriod && (isNewest || isReusable)
	}
}
