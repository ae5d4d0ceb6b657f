package demo

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/cmd/internal/service"
	"deliverystat/cmd/internal/simulate"
	"deliverystat/processors/kafka"
	"deliverystat/processors/simulator"
)

// The simulation starts in the past, so that some deliveries are closed or stuck from the start. Most
// of that past is quiet, to keep startup short.
const (
	age       = 2 * time.Hour
	quietRate = 5 // events a second, except in the last busy minutes
	busy      = 5 * time.Minute
	busyRate  = 50
)

type market struct {
	live     *simulator.Live
	database *database
	newest   string    // a delivery to follow
	until    time.Time // when the past ends
}

// openMarket produces the past events of a market and a week of its history before the service starts,
// so that no count or chart begins at zero.
func (o *Options) openMarket(ctx context.Context, client kafka.ClientConfig) (*market, error) {
	live, err := simulator.NewLive(simulator.LiveOptions{
		// Malformed records stay far below the threshold of events_refused, also in a quiet hour.
		Seed: o.Seed, Duplicates: 0.02, OutOfOrder: 0.03, Malformed: 0.0002, UnknownStatus: 0.002,
		Schedules: simulator.Schedules{Promised: 0.95, Scheduled: 0.005, Reassigned: 0.05},
	}, o.Lifecycle())
	if err != nil {
		return nil, err
	}
	producer, err := simulate.NewProducer(client, o.Topics().Events, nil)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	m := &market{live: live, database: &database{lifecycle: o.Lifecycle(), rows: map[string]delivery{}}, until: now}
	err = simulate.ProducePast(ctx, live, producer, now.Add(-age), now.Add(-busy), quietRate, m.observe)
	if err == nil {
		err = simulate.ProducePast(ctx, live, producer, now.Add(-busy), now, busyRate, m.observe)
	}
	if err = errors.Join(err, producer.Close()); err != nil {
		return nil, err
	}
	rows, _ := m.database.snapshot()
	return m, o.writeWeek(ctx, client, rows, now)
}

// observe tracks a record of the past.
func (m *market) observe(r *simulator.Record) {
	if r.Kind == simulator.InOrder && r.Event.Sequence == 1 {
		m.newest = r.Key
	}
	m.database.observe(r)
}

// produceLive produces events, and compares the counts with the database, until ctx ends.
func (m *market) produceLive(ctx context.Context, o *Options, s *service.Service, client kafka.ClientConfig) error {
	producer, err := simulate.NewProducer(client, o.Topics().Events, nil)
	if err != nil {
		return err
	}
	// Fill the gap while the service was starting.
	err = simulate.ProducePast(ctx, m.live, producer, m.until, time.Now(), busyRate, m.database.observe)
	if err != nil {
		return errors.Join(err, producer.Close())
	}
	next := func() (simulator.Record, bool) {
		r := m.live.Next(time.Now())
		m.database.observe(&r)
		return r, true
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return simulate.Produce(ctx, next, producer, o.Rate) })
	group.Go(func() error { return o.printDelivery(ctx, s, m.newest) })
	group.Go(func() error { return o.compareRegularly(ctx, m.database, client.Brokers) })
	return errors.Join(group.Wait(), producer.Close())
}
