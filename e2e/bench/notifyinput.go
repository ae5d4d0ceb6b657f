package main

import (
	"context"
	"fmt"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// The thresholds are so long that only the chosen deliveries become due during a run.
const (
	notifyStuckAfter   = 3 * time.Hour
	notifyAtRiskWithin = 2 * time.Hour
	notifyDelay        = time.Minute // the default of --notify-delay
)

// dueInput is an input of live deliveries with promises. The first ones are stuck, at risk or overdue, in turns.
type dueInput struct {
	topic      string
	live, open int
	moved      int // events of the steady traffic
	probes     int
}

// fill produces an event for each delivery. They are older than 20 minutes, so the input does not hold the clock.
func (in *dueInput) fill(ctx context.Context, client *kafka.Client) error {
	n, now := 0, time.Now()
	return inBatches(ctx, client, in.live, func(batch []kafka.Record) []kafka.Record {
		jitter := time.Duration(n*7919%1_800_000) * time.Millisecond // up to 30 minutes
		at, promise := now.Add(-30*time.Minute-jitter), now.Add(6*time.Hour+jitter)
		switch {
		case n >= in.open:
		case n%3 == 0:
			at = at.Add(-notifyStuckAfter)
		case n%3 == 1:
			promise = now.Add(notifyAtRiskWithin - 2*notifyDelay - jitter)
		default:
			promise = now.Add(-2*notifyDelay - jitter)
		}
		batch = append(batch, in.event(n, steadyStatuses[n%4], at, promise))
		n++
		return batch
	})
}

// event returns an event of delivery n. promise may be zero.
func (in *dueInput) event(n int, status string, at, promise time.Time) kafka.Record {
	e := model.Event{DeliveryID: uuidOf(n), EventID: fmt.Sprintf("E-%d-%s", n, status), OccurredAt: at.UnixNano()}
	if !promise.IsZero() {
		e.PromisedBy = promise.UnixNano()
	}
	e.Dimensions[model.OrderID], e.Dimensions[model.Region] = fmt.Sprintf("O-%010d", n), fmt.Sprintf("region-%02d", n%regions)
	r := promised.record(&e, status)
	r.Topic = in.topic
	return r
}

// flow moves deliveries without a notification to their next status, which is live too, until stop is closed.
func (in *dueInput) flow(ctx context.Context, client *kafka.Client, rate int, stop <-chan struct{}) error {
	const writes = 20 // per second
	return every(time.Second/writes, stop, func() error {
		records := make([]kafka.Record, max(1, rate/writes))
		for i := range records {
			n := in.open + in.moved%(in.live-in.open)
			records[i] = in.event(n, steadyStatuses[n%4+1], time.Now(), time.Time{})
			in.moved++
		}
		_, err := client.Produce(ctx, records...)
		return err
	})
}

// probe produces a new delivery that becomes stuck at a time.
func (in *dueInput) probe(ctx context.Context, client *kafka.Client, due time.Time) error {
	in.probes++
	_, err := client.Produce(ctx, in.event(in.live+in.probes, "CREATED", due.Add(-notifyStuckAfter), due.Add(6*time.Hour)))
	return err
}
