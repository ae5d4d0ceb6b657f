package views

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs"
)

// CountsAlone is the view of the counts in a process that answers nobody, and so needs no
// deliveries.
type CountsAlone struct {
	Counts    *Counts
	Freshness *Freshness
	Sources   *Sources
}

// NewCountsAlone prepares the view; Run makes it work.
func NewCountsAlone(cfg Config) (*CountsAlone, error) {
	table, err := follow(&cfg, cfg.Client.FromLeaders(), cfg.Topics.CountsTable)
	if err != nil {
		return nil, err
	}
	counts := NewCounts(cfg.Settings, table, cfg.Logger)
	interval := 5 * time.Second
	if len(cfg.Sources) > 0 { // their proof takes several probes
		interval = time.Second
	}
	freshness := NewFreshness(FreshnessConfig{
		Log: NewKafkaLog(cfg.Client, cfg.Topics.Events), Logger: cfg.Logger, Interval: interval,
		Positions: func() []codecs.Position {
			if snapshot := counts.Snapshot(); snapshot != nil {
				return []codecs.Position{snapshot.Position}
			}
			return nil
		},
	})
	return &CountsAlone{counts, freshness, newSources(cfg.sources(), counts, freshness)}, nil
}

// Run follows the counts and the end of the input until ctx ends.
func (c *CountsAlone) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.Counts.Run(ctx) })
	group.Go(func() error { return c.Freshness.Run(ctx) })
	group.Go(func() error { return c.Sources.impl().Run(ctx) })
	return group.Wait()
}
