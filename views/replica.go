package views

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/kafka/tablestore"
	"deliverystat/model"
)

// Config describes the tables that a replica views.
type Config struct {
	Client   kafka.ClientConfig
	Topics   model.Topics
	Settings *counting.Settings
	Stores   *tablestore.Stores // the state stores, which processors may share
	Logger   *slog.Logger
	Dir      string // for temporary files; default os.TempDir

	Sources    []string      // topics that are republished to the input
	StaleAfter time.Duration // a source with unread records is stalled if it does not advance for this long

	// IdleInterval is as in [FreshnessConfig], for the input and the sources.
	IdleInterval time.Duration
	// SmallCommitInterval should be that of the processors, and at most IdleInterval. [Replica.Refresh] waits for such commits.
	SmallCommitInterval time.Duration
	// Serving makes a [CountsAlone] probe the input as often as a [Replica] does, so that responses have the same staleness.
	Serving bool
	// OmitGroups is as in [CountsFold].
	OmitGroups bool
	// SourceAge, if it is not nil, replaces the age relative to each source. It is for a source that is a copy of another topic.
	SourceAge func(model.SourceFreshness) model.Age
}

// Replica is the views of one process.
type Replica struct {
	Counts     *Counts
	Deliveries *Deliveries // nil in a [CountsAlone]
	Freshness  *Freshness  // relative to the input
	Sources    *Sources    // relative to the input and the sources

	smallCommitInterval time.Duration
	ready               atomic.Bool
}

// New returns the views of the tables on Kafka. They stay empty until Run is called.
func New(cfg Config) (*Replica, error) {
	countsTable, err := follow(&cfg, cfg.Client.FromLeaders(), cfg.Topics.CountsTable)
	if err != nil {
		return nil, err
	}
	deliveryTable, err := follow(&cfg, cfg.Client, cfg.Topics.DeliveryTable)
	if err != nil {
		return nil, err
	}
	counts := cfg.newCounts(countsTable)
	deliveries := NewDeliveries(DeliveriesConfig{
		Settings: cfg.Settings,
		Hasher:   cfg.Client.Hasher,
		Logger:   cfg.Logger,
		Dir:      cfg.Dir,
	}, deliveryTable)
	r := NewReplica(counts, deliveries, FreshnessConfig{
		Log:          NewKafkaLog(cfg.Client, cfg.Topics.Events),
		Logger:       cfg.Logger,
		IdleInterval: cfg.IdleInterval,
	})
	r.Sources = newSources(&cfg, r.Freshness, counts.Snapshot)
	r.smallCommitInterval = cfg.SmallCommitInterval
	return r, nil
}

func (cfg *Config) newCounts(table Table) *Counts {
	counts := NewCounts(cfg.Settings, table, cfg.Logger)
	counts.fold.OmitGroups = cfg.OmitGroups
	return counts
}

func follow(cfg *Config, client kafka.ClientConfig, topic string) (*tablestore.Follower, error) {
	return tablestore.NewFollower(tablestore.FollowerConfig{
		Client: client, Stores: cfg.Stores, Table: topic, Boundary: model.CheckpointRowKey, Logger: cfg.Logger,
	})
}

// NewReplica combines two views with a Freshness that tracks their positions. It ignores
// freshness.Positions.
func NewReplica(counts *Counts, deliveries *Deliveries, freshness FreshnessConfig) *Replica {
	r := &Replica{Counts: counts, Deliveries: deliveries}
	freshness.Positions = r.positions
	r.Freshness = NewFreshness(freshness)
	counts.freshness, deliveries.freshness = r.Freshness, r.Freshness
	r.Sources = newSources(nil, r.Freshness, counts.Snapshot)
	deliveries.caughtUp, deliveries.backlog = r.caughtUp, func() bool { return r.Sources.backlog(0) }
	return r
}

// caughtUpWithin is the maximum staleness of deliveries that have caught up with the input.
const caughtUpWithin = 10 * time.Second

// caughtUp reports whether the deliveries have caught up with the input, and no source has a backlog.
func (r *Replica) caughtUp() bool {
	at, ok := r.Deliveries.Position()
	if !ok {
		return false
	}
	lag, staleness, known := r.Freshness.Of(at)
	return known && staleness <= caughtUpWithin && !r.Sources.backlog(lag)
}

func (r *Replica) positions() []model.Position {
	var out []model.Position
	if counts := r.Counts.Snapshot(); counts != nil {
		out = append(out, counts.Position)
	}
	if r.Deliveries == nil {
		return out
	}
	if at, ok := r.Deliveries.Position(); ok {
		out = append(out, at)
	}
	return out
}

// Run follows the tables and probes Kafka until ctx ends, and waits for its goroutines.
func (r *Replica) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return r.Counts.Run(ctx) })
	if r.Deliveries != nil {
		group.Go(func() error { return r.Deliveries.Run(ctx) })
	}
	group.Go(func() error { return r.Freshness.Run(ctx) })
	group.Go(func() error { return r.Sources.run(ctx) })
	return group.Wait()
}

// Ready reports whether the views have recovered and the staleness of the counts is known, or else the
// reasons. It also requires the index, unless the replica is still catching up. A ready replica stays
// ready: an outage that affects all replicas must not leave the service without any, and every response
// states its own staleness.
func (r *Replica) Ready() (ready bool, reasons []string) {
	if r.ready.Load() {
		return true, nil
	}
	if counts := r.Counts.Snapshot(); counts == nil {
		reasons = append(reasons, "the counts are still recovering, or an input partition has not published a full tally yet")
	} else if _, _, known := r.Freshness.Of(counts.Position); !known {
		reasons = append(reasons, "the staleness of the counts is not known yet")
	}
	if r.Deliveries != nil {
		if _, ok := r.Deliveries.Position(); !ok {
			reasons = append(reasons, "the deliveries are still recovering, or an input partition is unprocessed or was processed with different settings (see the log)")
		} else if r.caughtUp() && !r.Deliveries.Indexed() {
			reasons = append(reasons, "live deliveries are being indexed")
		}
	}
	if len(reasons) > 0 {
		return false, reasons
	}
	r.ready.Store(true)
	return true, nil
}

// CountsAlone is a Replica without Deliveries. It never reads the delivery table, so its memory and
// disk do not grow with the rows.
type CountsAlone Replica

// NewCountsAlone returns the view, which stays empty until Run is called.
func NewCountsAlone(cfg Config) (*CountsAlone, error) {
	table, err := follow(&cfg, cfg.Client.FromLeaders(), cfg.Topics.CountsTable)
	if err != nil {
		return nil, err
	}
	r := &Replica{Counts: cfg.newCounts(table), smallCommitInterval: cfg.SmallCommitInterval}
	probes := FreshnessConfig{Log: NewKafkaLog(cfg.Client, cfg.Topics.Events), Logger: cfg.Logger, Positions: r.positions}
	probes.IdleInterval = cfg.IdleInterval
	switch {
	case cfg.Serving:
	case len(cfg.Sources) > 0: // bounding their staleness takes several probes
		probes.Interval = time.Second
	default:
		probes.Interval = 5 * time.Second
	}
	r.Freshness = NewFreshness(probes)
	r.Counts.freshness = r.Freshness
	r.Sources = newSources(&cfg, r.Freshness, r.Counts.Snapshot)
	return (*CountsAlone)(r), nil
}

// Run follows the counts and the end of the input until ctx ends.
func (c *CountsAlone) Run(ctx context.Context) error { return (*Replica)(c).Run(ctx) }
