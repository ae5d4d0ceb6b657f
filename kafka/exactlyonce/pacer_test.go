package exactlyonce

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTimeoutsHalveTheBudgetAndQuickCommitsRestoreIt(t *testing.T) {
	p, now := &pacer{}, time.Now()
	p.timedOut(load{bytes: 1000, size: 1})
	require.Zero(t, p.budget, "the size of a small epoch is not the cause")
	large := load{bytes: 8 << 20, size: 16 << 10}
	require.False(t, p.timedOut(large))

	// The session of the next attempt.
	one, two := newOwnedPartition(0, 25_000, nil), newOwnedPartition(1, 25_000, nil)
	s := &session{a: &Attempt{cfg: &Config{MaxEpochEvents: 25_000, pacer: p}}, byID: []*ownedPartition{one, two}}
	s.applyLimits(0)
	require.Equal(t, 2048, one.limit, "two partitions block at 4096 events of 512 bytes each")

	for range 20 {
		p.timedOut(large)
	}
	p.committed(now, large, slowCommit)
	require.Equal(t, 16<<10, p.budget)
	for range 13 {
		p.committed(now, load{}, time.Millisecond)
	}
	s.applyLimits(0)
	require.Equal(t, 25_000, one.limit)
}

func TestThrottledEpochsFitOneRequestUntilTheQuotaIsLifted(t *testing.T) {
	p, now := &pacer{}, time.Now()
	require.True(t, p.throttle(now, 3*time.Second))
	require.False(t, p.throttle(now, 4*time.Second), "logged once")
	require.Equal(t, 4*time.Second, p.total, "the pauses overlap")
	require.Equal(t, time.Second, p.pause(now.Add(3*time.Second)))
	p.committed(now, load{bytes: 8 << 20}, time.Second)
	require.Equal(t, 2<<20, p.budget)

	p.throttle(now, 9*time.Second)
	require.True(t, p.timedOut(load{bytes: 2 << 20}))
	require.Equal(t, 256<<10, p.budget)

	p.committed(now.Add(20*time.Second), load{full: true}, 0)
	require.Equal(t, 256<<10, p.budget, "it may be a burst that the quota allows")
	p.committed(now.Add(time.Hour), load{}, 0)
	require.Equal(t, 256<<10, p.budget, "a small epoch proves nothing")
	p.committed(now.Add(time.Hour), load{full: true}, 0)
	require.Equal(t, 512<<10, p.budget)
}

// Otherwise a budget would outlast its quota forever, once the commit interval ends every epoch first.
func TestABacklogCountsAsAFullEpoch(t *testing.T) {
	for waiting, want := range map[int64]bool{0: false, 5000: true} {
		op := newOwnedPartition(0, 1000, nil)
		op.state, op.lag = &ledger{started: true}, waiting
		op.consumed("in", 0)
		epoch, _ := op.endEpoch()
		require.Equal(t, want, epoch.full)
	}
}

// backlogCommits commits a backlog in two partitions, at 512 bytes per event, after an epoch of timedOutBytes has timed
// out. It returns the events and the duration of each commit.
func backlogCommits(timedOutBytes, commits int, duration func(commit, bytes int) time.Duration) (events []int, took []time.Duration) {
	p, last := &pacer{}, time.Duration(0)
	p.timedOut(load{bytes: timedOutBytes, size: timedOutBytes / 512})
	for i := range commits {
		budget, bytesPerEvent := p.byteBudget()
		size := 2 * 2 * nextLimits(25_000, 2, last, budget, bytesPerEvent).events // each blocks at twice its limit
		last = duration(i, 512*size)
		p.committed(time.Time{}, load{bytes: 512 * size, size: size, full: true}, last)
		events, took = append(events, size), append(took, last)
	}
	return events, took
}

func TestEpochsGrowAgainWhileCommitsAreSlowAtAnySize(t *testing.T) {
	for name, seconds := range map[string][]float64{
		"overloaded brokers":         {3},
		"close to the timeout":       {18},
		"varying":                    {2.1, 3.9, 3, 2.5, 4.4, 3.2, 2.2},
		"after a few faster commits": {0.01, 0.01, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3},
	} {
		events, _ := backlogCommits(32<<10, 40, func(commit, _ int) time.Duration {
			return time.Duration(seconds[commit%len(seconds)] * float64(time.Second))
		})
		require.Equal(t, 32, events[0], name)
		require.Equal(t, 25_000, events[39], "%s: as large as without a timeout: %v", name, events)
	}
}

func TestEpochsStaySmallWhileTheirSizeMakesCommitsSlow(t *testing.T) {
	for name, latency := range map[string]time.Duration{"a slow network": 0, "and slow brokers": 2 * time.Second} {
		_, took := backlogCommits(2<<20, 100, func(_, bytes int) time.Duration {
			return latency + time.Duration(bytes)*5*time.Second/(1<<20)
		})
		require.Less(t, slices.Max(took), defaultCommitTimeout, "%s: %v", name, took)
	}
}
