package views

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
	"deliverystat/processors/tablestore"
)

// Config describes the tables that a replica views.
type Config struct {
	Client   kafka.ClientConfig
	Topics   processors.Topics
	Settings *processors.Settings
	Stores   *tablestore.Stores // the local copies of the tables, which processors may share
	Logger   *slog.Logger
	Dir      string // for temporary files; default os.TempDir

	Sources    []string      // topics that are republished to the input
	StaleAfter time.Duration // a source with unread records is stalled if it does not advance for this long
}

// Replica is the views of one process.
type Replica struct {
	Counts     *Counts
	Deliveries *Deliveries
	Freshness  *Freshness // relative to the input
	Sources    *Sources   // relative to the input and the sources

	ready atomic.Bool
}

// New prepares the views of tables on Kafka; Run makes them work.
func New(cfg Config) (*Replica, error) {
	countsTable, err := follow(&cfg, cfg.Client.FromLeaders(), cfg.Topics.CountsTable)
	if err != nil {
		return nil, err
	}
	deliveryTable, err := follow(&cfg, cfg.Client, cfg.Topics.DeliveryTable)
	if err != nil {
		return nil, err
	}
	counts := NewCounts(cfg.Settings, countsTable, cfg.Logger)
	deliveries := NewDeliveries(DeliveriesConfig{
		Settings: cfg.Settings,
		Hasher:   cfg.Client.Hasher,
		Logger:   cfg.Logger,
		Dir:      cfg.Dir,
	}, deliveryTable)
	r := NewReplica(counts, deliveries, FreshnessConfig{
		Log:    NewKafkaLog(cfg.Client, cfg.Topics.Events),
		Logger: cfg.Logger,
	})
	r.Sources = newSources(cfg.sources(), counts, r.Freshness)
	return r, nil
}

// follow prepares the local copy of a table.
func follow(cfg *Config, client kafka.ClientConfig, topic string) (*tablestore.Follower, error) {
	return tablestore.NewFollower(tablestore.FollowerConfig{
		Client: client, Stores: cfg.Stores, Table: topic, Boundary: codecs.ProgressKey, Logger: cfg.Logger,
	})
}

// NewReplica joins two views. The freshness that judges them settles their
// positions: freshness.Positions is ignored.
func NewReplica(counts *Counts, deliveries *Deliveries, freshness FreshnessConfig) *Replica {
	r := &Replica{Counts: counts, Deliveries: deliveries}
	freshness.Positions = r.positions
	r.Freshness = NewFreshness(freshness)
	r.Sources = newSources(nil, counts, r.Freshness)
	deliveries.caughtUp, deliveries.backlog = r.caughtUp, func() bool { return r.Sources.impl().Backlog(0) }
	return r
}

// caughtUpWithin is the greatest age of deliveries that are about as current as the input.
const caughtUpWithin = 10 * time.Second

// caughtUp reports whether the deliveries are about as current as the input, and no
// source has a backlog.
func (r *Replica) caughtUp() bool {
	at, ok := r.Deliveries.Position()
	if !ok {
		return false
	}
	lag, staleness, known := r.Freshness.Of(at)
	return known && staleness <= caughtUpWithin && !r.Sources.impl().Backlog(lag)
}

// positions returns where answers stand now.
func (r *Replica) positions() []codecs.Position {
	var out []codecs.Position
	if counts := r.Counts.Snapshot(); counts != nil {
		out = append(out, counts.Position)
	}
	if at, ok := r.Deliveries.Position(); ok {
		out = append(out, at)
	}
	return out
}

// Run follows the tables and the end of the input until ctx ends, and returns
// when all of it has stopped.
func (r *Replica) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return r.Counts.Run(ctx) })
	group.Go(func() error { return r.Deliveries.Run(ctx) })
	group.Go(func() error { return r.Freshness.Run(ctx) })
	group.Go(func() error { return r.Sources.impl().Run(ctx) })
	return group.Wait()
}

// Ready reports whether both views have recovered and the age of the counts is
// known, or else the reasons why not. It waits for lists too, but not on a replica that still
// catches up with the input. Once it was ready a replica stays so: a
// fault that all replicas share must not leave a service without any, and every
// answer contains its own age.
func (r *Replica) Ready() (ready bool, reasons []string) {
	if r.ready.Load() {
		return true, nil
	}
	if counts := r.Counts.Snapshot(); counts == nil {
		reasons = append(reasons, "the counts are still recovering, or an input partition has not published a full tally yet")
	} else if _, _, known := r.Freshness.Of(counts.Position); !known {
		reasons = append(reasons, "the staleness of the counts is not known yet")
	}
	if _, ok := r.Deliveries.Position(); !ok {
		reasons = append(reasons, "the deliveries are still recovering, or an input partition is unprocessed or was processed with different settings (see the log)")
	} else if r.caughtUp() && !r.Deliveries.Indexed() {
		reasons = append(reasons, "live deliveries are being indexed")
	}
	if len(reasons) > 0 {
		return false, reasons
	}
	r.ready.Store(true)
	return true, nil
}
