package demo

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/cmd/internal/service"
	"deliverystat/codecs/stored"
	"deliverystat/kafka"
	"deliverystat/operations/setup/market"
	"deliverystat/operations/setup/trial"
)

// company is the simulated market with its database.
type company struct {
	market   *market.Market
	database *database
	newest   string // a delivery to follow
}

// openMarket writes the history of a market, and the events of all deliveries that still count, before the service starts.
// So no count or chart begins at zero.
func (o *Options) openMarket(ctx context.Context, client kafka.ClientConfig) (*company, error) {
	now := time.Now()
	m, past := market.Evening(o.Lifecycle(), o.Seed, o.Rate, o.AllowedLateness, now)
	c := &company{market: m, database: &database{lifecycle: o.Lifecycle(), rows: map[string]delivery{}}, newest: past.Newest()}
	m.Observe = c.database.observe
	if err := o.writeHistory(ctx, client, past); err != nil {
		return nil, err
	}
	producer, err := market.NewProducer(ctx, client, o.Topics().Events, nil)
	if err != nil {
		return nil, err
	}
	return c, errors.Join(m.SendUntil(ctx, producer, now), producer.Close())
}

func (o *Options) writeHistory(ctx context.Context, client kafka.ClientConfig, past *market.Past) error {
	thresholds, err := o.Stuck(o.Lifecycle())
	if err != nil {
		return err
	}
	producer, err := market.NewProducer(ctx, client, o.Topics().History, nil)
	if err != nil {
		return err
	}
	for counts := range past.History(o.Settings(o.Lifecycle()), thresholds) {
		counts.Position.Next = make([]int64, trial.Partitions)
		if err := producer.Send(ctx, market.Record{Value: stored.AppendPastCounts(nil, &counts), Time: counts.EventTime}); err != nil {
			return errors.Join(err, producer.Close())
		}
	}
	return producer.Close()
}

// produceLive produces events, and compares the counts with the database, until ctx ends.
func (c *company) produceLive(ctx context.Context, o *Options, s *service.Service, client kafka.ClientConfig) error {
	producer, err := market.NewProducer(ctx, client, o.Topics().Events, nil)
	if err != nil {
		return err
	}
	// Fill the gap while the service was starting, before the first comparison.
	if err := c.market.SendUntil(ctx, producer, time.Now()); err != nil {
		return errors.Join(err, producer.Close())
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.market.Run(ctx, producer) })
	group.Go(func() error { return o.printDelivery(ctx, s, c.newest) })
	group.Go(func() error { return o.compareRegularly(ctx, c.database, client.Brokers) })
	return errors.Join(group.Wait(), producer.Close())
}
