package exactlyonce

import (
	"cmp"
	"errors"
	"time"

	"github.com/IBM/sarama"
)

// This file decides when an epoch ends, how large it may be and how long its commit may take. Its
// functions are pure: commitloop.go, pacer.go and attempt.go measure the inputs and apply the results.

const (
	// groupingDelay is how long an epoch waits for events that arrived together with its first one.
	groupingDelay = 500 * time.Microsecond
	// busyEvents is the number of events at which an epoch's rows outweigh the fixed cost of its transaction.
	busyEvents = 32
	// slowCommit is the duration of a transaction above which epochs shrink, or the next commit might time out.
	slowCommit = 2 * time.Second
	// largeEvent is the number of bytes that count as one more event: an epoch may write as much as it
	// reads, for example as dead letters.
	largeEvent = 512

	// During a backlog an epoch grows up to this age or size. Several events of a delivery then write its
	// row once, and responses are stale anyway.
	maxCatchUpAge    = 5 * time.Second
	maxCatchUpEvents = 200_000
	// safeCatchUpAge is the age beyond which an epoch grows only while it is expected to commit in time.
	safeCatchUpAge = 2 * time.Second
	// Without a table nothing coalesces, so an epoch grows only until the fixed cost of its transaction is small.
	// It is usually full before this age, except in a replica that has a fraction of a core.
	maxCatchUpAgeWithoutTable = time.Second
	// backlogShares is the number of epoch limits that the lagging partitions of a group without a table share.
	backlogShares = 4
)

// averageEvents updates the moving average of events per commit.
func averageEvents(average float64, events int) float64 { return (3*average + float64(events)) / 4 }

// commitDelay is the minimum time between the starts of two commits. It is half of the interval while
// commits are fast, and therefore cheap. A shorter delay costs 0.1 cores without improving p99 latency.
//
// It is also half for a busy processor downstream of [Config.InputWriters], whose commits already set
// the pace. With the same delay as theirs, one late commit would make all following ones late. That
// costs a tenth more CPU time at 5,000 events per second; at low traffic it would write more bytes.
func commitDelay(interval, lastCommit time.Duration, averageEvents float64, downstream bool) time.Duration {
	if downstream && averageEvents >= busyEvents {
		return interval / 2
	}
	return min(max(5*lastCommit, interval/2), interval)
}

// idleDelay is the time between two polls of states that had nothing to write.
func idleDelay(interval time.Duration) time.Duration {
	return max(interval, min(40*interval, time.Second))
}

// epochLimits bounds one partition's share of an epoch.
type epochLimits struct {
	events int  // size at which the epoch ends early
	bytes  int  // 0 is no limit
	slow   bool // the last commit was slow
}

// nextLimits sizes the next epochs, by the duration of the last commit and by the byte budget of all partitions.
func nextLimits(maxEvents, partitions int, lastCommit time.Duration, budget, bytesPerEvent int) epochLimits {
	l := epochLimits{events: maxEvents, slow: lastCommit > slowCommit}
	if l.slow {
		l.events /= 4
	}
	if budget > 0 && partitions > 0 {
		// An epoch of duplicates, or one with few events and many other rows, says little about the next.
		bytesPerEvent = min(max(bytesPerEvent, largeEvent/4), 4*largeEvent)
		l.bytes = max(1, budget/partitions)
		l.events = min(l.events, l.bytes/bytesPerEvent/2) // see overfull
	}
	l.events = max(1, l.events)
	return l
}

// whileLagging returns the limit in events of each of n partitions that lag by an epoch, in a group without a
// table. A source often has one partition, or a hot one, which would otherwise block during every commit.
func (l epochLimits) whileLagging(n int) int {
	if l.slow || l.bytes > 0 {
		return l.events
	}
	return max(l.events, l.events*backlogShares/n)
}

// sizeOf returns how many events a record with this value counts as.
func sizeOf(value []byte) int { return 1 + len(value)/largeEvent }

// becameFull reports whether an epoch has just reached its limit, and must end early.
func becameFull(before, after, limit int) bool { return before < limit && after >= limit }

// overfull reports whether a partition must block until the epoch ends.
func overfull(size, limit int) bool { return size >= 2*limit }

// commitsInTime reports whether an epoch of this size is expected to commit in three quarters of fenceAfter, at the speed
// of the last commit. Other replicas abort a transaction that is open for fenceAfter.
func commitsInTime(size int, last timedLoad, fenceAfter time.Duration) bool {
	return time.Duration(size)*last.took < time.Duration(last.size)*fenceAfter*3/4
}

// maxGrowthAge returns the age up to which an epoch may grow during a backlog; 0 if it may not. inTime is the result
// of commitsInTime. The watchdog would mistake a long time without a commit for a stall.
func maxGrowthAge(hasTable, inTime bool, limits epochLimits, stallAfter time.Duration) time.Duration {
	age := maxCatchUpAge
	switch {
	case limits.slow || limits.bytes > 0:
		age = 0
	case !hasTable:
		age = maxCatchUpAgeWithoutTable
	case !inTime:
		age = safeCatchUpAge
	}
	return min(age, stallAfter/checksPerTimeout)
}

// backlog is a snapshot of one partition's running epoch and consumer lag.
type backlog struct {
	size, limit int
	lag         int64
	blocked     bool // see Config.Missing
}

// shouldGrow reports whether the running epoch is small enough to grow, and the upstream or a partition
// lags by at least a quarter of an epoch. Lag that is not being consumed, as behind an open transaction,
// does not count.
func shouldGrow(partitions []backlog, upstreamBehind bool) bool {
	behind := upstreamBehind
	for _, p := range partitions {
		behind = behind || p.size > 0 && p.lag >= int64(p.limit/4) && !p.blocked
	}
	return behind && totalSize(partitions) < maxCatchUpEvents
}

func totalSize(partitions []backlog) (size int) {
	for _, p := range partitions {
		size += p.size
	}
	return size
}

// Bounds of the byte budget of an epoch, before compression. There is no budget (0) until a commit is
// throttled or times out, so that other backlogs keep large epochs.
const (
	minBudget       = 16 << 10   // after repeated timeouts
	throttledBudget = batchBytes // fits one request; with less, checkpoint rows would use up the quota
	maxBudget       = 64 << 20   // beyond it, the limits in events are enough

	// quotaWindow exceeds the 11 s over which brokers measure a rate by default. They allow bursts,
	// so a shorter time without throttling proves nothing.
	quotaWindow = 15 * time.Second
	// tolerableDelay is the throttling per epoch that the budget aims at.
	tolerableDelay = time.Second
)

// throttling summarizes the pauses that brokers have demanded.
type throttling struct {
	commit, total time.Duration // during the last commit, and ever
	sinceLast     time.Duration // since the last pause ended
}

// timedLoad is the size and the duration of a successful commit.
type timedLoad struct {
	load
	took time.Duration
}

// slowerBySize reports whether c was both larger and slower than other by more than half.
func (c timedLoad) slowerBySize(other timedLoad) bool {
	return 2*c.bytes > 3*other.bytes && 2*c.took > 3*other.took
}

// budgetAfterCommit returns the byte budget after the successful commit c.
//
// Overloaded brokers are slow at any size, and then smaller epochs only lose throughput. So a slow commit
// counts against the budget only if the previous one shows that the duration follows the size.
func budgetAfterCommit(budget int, c, previous timedLoad, t throttling) int {
	switch {
	case t.commit > 0:
		return shrink(budget, max(throttledBudget, int(float64(c.bytes)*min(2, float64(tolerableDelay)/float64(t.commit)))))
	case c.took > slowCommit/2 && (c.slowerBySize(previous) || previous.slowerBySize(c)):
		return min(budget, max(minBudget, budget/2))
	// Where a quota was seen, small epochs are no evidence that large ones would pass.
	case t.total == 0, 2*budget <= throttledBudget, c.full && t.sinceLast > quotaWindow:
		if budget *= 2; budget > maxBudget {
			return 0
		}
	}
	return budget
}

// budgetAfterTimeout returns the byte budget after a commit of so many bytes has timed out.
func budgetAfterTimeout(budget, bytes int, throttled bool) int {
	if bytes > minBudget { // else its size was not the cause
		budget = max(minBudget, shrink(budget, bytes)/2)
	}
	if throttled {
		return shrink(budget, throttledBudget)
	}
	return budget
}

func shrink(budget, to int) int { return min(cmp.Or(budget, to), to) }

// nextTimeoutFactor doubles the commit timeout after an attempt that ended in one: otherwise no commit
// would succeed while the brokers are slow. After an attempt with many commits it starts again from 1.
func nextTimeoutFactor(factor int, commits int64, err error) int {
	const maxFactor, many = 8, 100
	if commits >= many || errors.Is(err, sarama.ErrInvalidTransactionTimeout) { // the brokers allow no more
		factor = 1
	}
	if timedOut(err) {
		return min(2*factor, maxFactor)
	}
	return factor
}

// timedOut reports whether a commit may have failed because it took too long. If the broker's timeout
// expires first, the producer is fenced.
func timedOut(err error) bool {
	why := reason(err)
	return why == "unknown_outcome" || why == "fenced"
}
