package main

import (
	"context"
	"fmt"
	"time"

	"deliverystat/codecs"
	"deliverystat/e2e/kafka"
	"deliverystat/processors/simulator"
)

// eventsEach is about how many events a delivery has.
const eventsEach = 6

// lifecycle has the statuses that are counted.
var lifecycle = codecs.BuiltinLifecycle()

// input holds simulated events, and the expected counts of those that were
// taken so far: how many deliveries are in each status by their latest event.
//
// The market lasts an hour, in which its deliveries begin, take their steps minutes
// apart, and mostly end. So an event is rarely about one of the deliveries of the
// last few thousand events, and what is under way is a large part of all.
type input struct {
	shape  *shape
	end    time.Time
	market *simulator.Market
	began  int              // deliveries of all markets so far
	former map[string]int64 // the truth of the markets before
}

// newInput returns an input of n events about some number of deliveries. Repeats is
// the share of events that arrive a second time, or after a newer one of their
// delivery: half of each. Who takes more than n gets events of new deliveries.
func newInput(of *shape, n, deliveries int, repeats float64) (*input, error) {
	in := &input{shape: of, end: time.Now()}
	return in, in.open(n, deliveries, repeats)
}

// open begins a market, after the last event of the one before.
func (in *input) open(n, deliveries int, repeats float64) (err error) {
	if in.market != nil {
		in.former = in.truth()
	}
	in.market, err = simulator.New(simulator.Options{
		Events: n, Deliveries: deliveries, FirstNumber: in.began + 1,
		Duplicates: repeats / 2, OutOfOrder: repeats / 2, End: in.end,
	})
	if err != nil {
		return fmt.Errorf("simulating %d events of %d deliveries: %w", n, deliveries, err)
	}
	in.began += deliveries
	return nil
}

// take returns the next event to be sent.
func (in *input) take() (kafka.Record, error) {
	r, ok := in.market.Next()
	if !ok {
		const more = 1000
		if err := in.open(more, more, 0); err != nil {
			return kafka.Record{}, err
		}
		r, _ = in.market.Next()
	}
	return in.shape.record(&r.Event, lifecycle.Name(r.Event.Status)), nil
}

// truth returns how many deliveries are in each status, by the events taken so far.
func (in *input) truth() map[string]int64 {
	truth := in.market.Truth()
	counts := map[string]int64{}
	for _, status := range statuses() {
		counts[status] = in.former[status] + int64(truth.Counts[status]+truth.Closed[status])
	}
	return counts
}

// statuses returns the names of all that a market's deliveries go through.
func statuses() (names []string) {
	for s := codecs.Unknown + 1; s < lifecycle.Abandoned(); s++ {
		names = append(names, lifecycle.Name(s))
	}
	return names
}

// produce sends the next n events to topic.
func (s *stage) produce(ctx context.Context, topic string, in *input, n int) error {
	const most = 20_000 // at once
	for n > 0 {
		records := make([]kafka.Record, min(n, most))
		for i := range records {
			r, err := in.take()
			if err != nil {
				return err
			}
			r.Topic = topic
			records[i] = r
		}
		if _, err := s.client.Produce(ctx, records...); err != nil {
			return err
		}
		n -= len(records)
	}
	return nil
}
