package exactlyonce

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"
)

// Timestamps decide a record's retention, and whether a consumer accepts its event time. A local clock
// that is hours off, as without NTP or after a pause, must decide neither, so records carry broker time.

// brokerClock estimates broker time: the local clock plus the last measured difference.
type brokerClock struct {
	local      func() time.Time
	difference time.Duration // broker time minus local time
	measured   time.Time     // local time of the last measurement, zero before the first
	maxAhead   time.Duration // limit for timestamps in the future

	// began is the first timestamp of all batches of the open transaction. By that, package hanging tells which batches
	// of different partitions belong together.
	began time.Time
}

// maxAhead is below the one hour at which Kafka 4 by default, and our topics, reject a timestamp.
const maxAhead = 50 * time.Minute

func (c *brokerClock) now() time.Time {
	return c.local().Add(c.difference).Truncate(time.Millisecond)
}

// beginTransaction sets began. A small correction of the clock does not repeat the timestamp of an earlier transaction.
func (c *brokerClock) beginTransaction() {
	now := c.now()
	if !now.After(c.began) && c.began.Sub(now) < time.Second {
		now = c.began.Add(time.Millisecond)
	}
	c.began = now
}

// ahead returns the timestamp delta of a record that must not be older than notBefore.
func (c *brokerClock) ahead(now, notBefore time.Time) time.Duration {
	if !notBefore.After(now) {
		return 0
	}
	return min(notBefore.Sub(now), c.maxAhead).Truncate(time.Millisecond)
}

// due reports whether to measure again: every minute, and after the local clock was set or suspended.
func (c *brokerClock) due(now time.Time) bool {
	if c.measured.IsZero() {
		return true
	}
	passed := now.Sub(c.measured) // by the monotonic clock
	set := now.Round(0).Sub(c.measured.Round(0)) - passed
	return passed >= time.Minute || set.Abs() >= time.Second
}

// set records a broker time that was read between two local times.
func (c *brokerClock) set(from, to, brokers time.Time) {
	c.measured = to
	switch {
	case brokers.Before(from.Truncate(time.Millisecond)):
		c.difference = brokers.Sub(from)
	case brokers.After(to):
		c.difference = brokers.Sub(to)
	default:
		c.difference = 0
	}
}

// setClock fetches the start time of the transaction that was opened between two local times. No other
// Kafka response has the broker's time. Before Kafka 3.0 this one is missing, and the local clock is used.
func (p *producer) setClock(ctx context.Context, from, to time.Time) {
	before := p.clock.difference
	p.clock.measured = to // also on failure, so that the next transaction is not delayed too
	began, err := p.txn.StartTime(ctx)
	if !began.IsZero() {
		p.clock.set(from, to, began)
	}
	switch difference := p.clock.difference; {
	case errors.Is(err, sarama.ErrUnsupportedVersion):
	case err != nil:
		p.cfg.Logger.Info("failed to fetch broker time; keeping last known clock offset", "err", err)
	case (difference - before).Abs() >= time.Minute:
		p.cfg.Logger.Warn("local clock is skewed; using broker time for record timestamps",
			"brokers_minus_ours", difference.Round(time.Second))
	}
}
