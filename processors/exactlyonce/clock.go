package exactlyonce

import (
	"context"
	"errors"
	"time"

	"github.com/IBM/sarama"
)

// Timestamps decide how long the brokers keep a record, and whether a reader
// believes the times in it. A clock of ours that is wrong by hours, as on a machine
// without NTP or after a pause, must decide neither. So records carry the time of
// the brokers.

// brokerClock is the clock of the brokers: that of this machine, corrected by the
// difference that was measured last.
type brokerClock struct {
	local      func() time.Time
	difference time.Duration // what is to be added to the local time
	measured   time.Time     // local time of the last measurement, zero before the first
	mostAhead  time.Duration // how far ahead of it a record may be stamped
}

// mostAhead is below the hour from which on Kafka 4 refuses a record by default, as
// the topics that we create do.
const mostAhead = 50 * time.Minute

func (c *brokerClock) now() time.Time {
	return c.local().Add(c.difference).Truncate(time.Millisecond)
}

// ahead returns how far ahead of now a record is stamped that must not be older than
// notBefore.
func (c *brokerClock) ahead(now, notBefore time.Time) time.Duration {
	if !notBefore.After(now) {
		return 0
	}
	return min(notBefore.Sub(now), c.mostAhead).Truncate(time.Millisecond)
}

// due reports whether the difference has to be measured: from time to time, and at
// once if the local clock was set, or stood still with the machine.
func (c *brokerClock) due(now time.Time) bool {
	if c.measured.IsZero() {
		return true
	}
	passed := now.Sub(c.measured) // by the monotonic clock
	set := now.Round(0).Sub(c.measured.Round(0)) - passed
	return passed >= time.Minute || set.Abs() >= time.Second
}

// set takes over what the brokers' clock was at some time between two local times.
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

// setClock asks the coordinator when it began the transaction that was opened
// between two local times. No other answer of Kafka has its time. Brokers before 3.0 do
// not answer this one; then our own clock has to be right.
func (p *producer) setClock(ctx context.Context, from, to time.Time) {
	before := p.clock.difference
	p.clock.measured = to // also if it fails: the next transaction is not to wait for it too
	err := p.coordinate(ctx, func(b *sarama.Broker) error {
		r, err := b.DescribeTransactions(&sarama.DescribeTransactionsRequest{TransactionalIDs: []string{p.txn}})
		if err != nil {
			return err
		}
		for _, state := range r.TransactionStates { // one
			if err := asError(state.ErrorCode); err != nil {
				return err
			}
			if state.TransactionStartTime > 0 {
				p.clock.set(from, to, time.UnixMilli(state.TransactionStartTime))
			}
		}
		return nil
	})
	switch difference := p.clock.difference; {
	case errors.Is(err, sarama.ErrUnsupportedVersion):
	case err != nil:
		p.cfg.Logger.Info("failed to fetch broker time; keeping last known clock offset", "err", err)
	case (difference - before).Abs() >= time.Minute:
		p.cfg.Logger.Warn("local clock is skewed; using broker time for record timestamps",
			"brokers_minus_ours", difference.Round(time.Second))
	}
}
