// Package freshness measures the lag and staleness of a position. It polls Kafka in the background
// and evaluates positions against the stored results, so a request never waits for a broker.
//
// [Tracker] covers the input topic, which it probes through a [Log]. [Sources] extends that to the
// topics that are republished to the input. The package reads no table.
package freshness

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"deliverystat/codecs"
	"deliverystat/views/internal/poll"
)

// Log is a topic whose end offsets can be fetched. views.Log documents the methods.
type Log interface {
	Probe(ctx context.Context) (*Probe, error)
	VisibleEnd(ctx context.Context, partition int32, from, end int64) (int64, error)
	Close() error
}

// TrackerConfig configures a Tracker. views.FreshnessConfig documents the fields.
type TrackerConfig struct {
	Log                     Log
	Positions               func() []codecs.Position
	Interval, SettleTimeout time.Duration
	Logger                  *slog.Logger
}

// Tracker keeps the history of a topic's end offsets.
type Tracker struct {
	cfg     TrackerConfig
	history atomic.Pointer[endHistory] // nil before the first probe
	gaps    gapFinder
}

// NewTracker returns a Tracker, which probes once Run is called.
func NewTracker(cfg TrackerConfig) *Tracker {
	if cfg.Interval <= 0 {
		cfg.Interval = 200 * time.Millisecond
	}
	if cfg.SettleTimeout <= 0 {
		cfg.SettleTimeout = 2 * time.Second
	}
	return &Tracker{cfg: cfg}
}

// Run probes until ctx ends, and then closes the log.
func (t *Tracker) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, t.cfg.Log.Close()) }()
	failing := false
	poll.Until(ctx, t.cfg.Interval, func() bool {
		err := t.probe(ctx)
		if ctx.Err() != nil {
			return true
		}
		if err != nil && !failing {
			t.cfg.Logger.Warn("failed to fetch end offsets of the input; staleness will grow", "err", err)
		} else if err == nil && failing {
			t.cfg.Logger.Info("end offsets of the input are available again")
		}
		failing = err != nil
		return false
	})
	return nil
}

// probe records the end offsets, and checks for gaps after the positions that have not moved.
func (t *Tracker) probe(ctx context.Context) error {
	p, err := t.cfg.Log.Probe(ctx)
	if err != nil {
		return err
	}
	t.history.Store(t.history.Load().with(&observation{Probe: p}))

	ctx, cancel := context.WithTimeout(ctx, t.cfg.SettleTimeout)
	defer cancel()
	for _, q := range t.gaps.queries(t.history.Load(), t.cfg.Positions(), time.Now()) {
		visible, err := t.cfg.Log.VisibleEnd(ctx, q.partition, q.from, q.end)
		if err != nil {
			t.gaps.failed(q, time.Now())
			t.cfg.Logger.Debug("failed to check for unread records at the end of the input", "partition", q.partition, "err", err)
			continue
		}
		t.gaps.succeeded(q, visible)
		t.history.Store(t.history.Load().withGap(q.partition, gap{visible, q.end}))
	}
	return nil
}

// Age returns the lag and staleness of p.
func (t *Tracker) Age(p codecs.Position) codecs.Age { return t.history.Load().age(p, time.Now()) }

// Partitions returns how many partitions the topic had at the last probe, 0 before the first.
func (t *Tracker) Partitions() int {
	if e := t.history.Load(); e != nil {
		return len(e.gaps)
	}
	return 0
}

// Ends calls visit for each partition, with the lag of p (-1 if unknown) and the number of offsets
// that open transactions hold back.
func (t *Tracker) Ends(p codecs.Position, visit func(partition int, lag, open int64)) {
	e := t.history.Load()
	if e == nil {
		return
	}
	newest := e.newest()
	for i := range e.gaps {
		lag, ok := e.lag(i, p)
		if !ok {
			lag = -1
		}
		// The high watermark was fetched first, so a write between the two requests can make the
		// difference too small, and even negative.
		visit(i, lag, max(0, newest.High[i]-newest.Stable[i]))
	}
}
