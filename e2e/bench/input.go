package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// eventsEach is about how many events a delivery has.
const eventsEach = 6

const day = 24 * time.Hour

var lifecycle = model.BuiltinLifecycle()

// workload generates simulated events, and tracks the expected counts of those generated so far.
//
// The simulation spans an hour or the days of its shape, in which deliveries start, change status, and mostly end. So an
// event rarely concerns a recently seen delivery, and a large share of the deliveries is live.
type workload struct {
	shape  *shape
	end    time.Time
	market *simulator.Market
	began  int                    // deliveries of all markets so far
	former map[string]int64       // expected counts of earlier markets
	latest map[string]latestEvent // by delivery; only of a shape with days

	// current dates each event at the moment at which it is generated, so that no delivery is stuck. It needs events in order.
	current bool
}

type latestEvent struct {
	status model.Status
	at     time.Time
}

// newInput returns an input of n events. repeats is the share of events that are duplicated or out of order,
// half of each. After n events, it continues with new deliveries.
func newInput(of *shape, n, deliveries int, repeats float64) (*workload, error) {
	in := &workload{shape: of, end: time.Now(), latest: map[string]latestEvent{}}
	return in, in.open(n, deliveries, repeats)
}

// open begins a market, after the last event of the one before.
func (in *workload) open(n, deliveries int, repeats float64) (err error) {
	if in.market != nil {
		in.former = in.truth()
	}
	var schedules simulator.Schedules
	if in.shape.promises {
		schedules.Promised = 1
	}
	in.market, err = simulator.New(simulator.Options{
		Events: n, Deliveries: deliveries, FirstNumber: in.began + 1, Schedules: schedules,
		Duplicates: repeats / 2, OutOfOrder: repeats / 2, End: in.end, Span: time.Duration(in.shape.days) * day,
	})
	if err != nil {
		return fmt.Errorf("simulating %d events of %d deliveries: %w", n, deliveries, err)
	}
	in.began += deliveries
	return nil
}

// next returns the next event to be sent.
func (in *workload) next() (kafka.Record, error) {
	r, ok := in.market.Next()
	if !ok {
		const more = 1000
		if err := in.open(more, more, 0); err != nil {
			return kafka.Record{}, err
		}
		r, _ = in.market.Next()
	}
	e := &r.Event
	if in.current {
		e.OccurredAt = time.Now().UnixNano()
		if e.PromisedBy != 0 {
			e.PromisedBy = e.OccurredAt + int64(time.Hour)
		}
	}
	if in.shape.uuids {
		e.DeliveryID, e.EventID = uuidOf(int(xxhash.Sum64String(e.DeliveryID))), uuidOf(int(xxhash.Sum64String(e.EventID)))
	}
	if at := instantOf(e); in.shape.days > 0 && at.After(in.latest[e.DeliveryID].at) {
		in.latest[e.DeliveryID] = latestEvent{e.Status, at}
	}
	return in.shape.record(e, lifecycle.Name(e.Status)), nil
}

// latestStatuses returns the counts of a system that forgets no delivery. Over days they exceed truth, which
// has only the deliveries that were closed in the last day.
func (in *workload) latestStatuses() map[string]int64 {
	if in.shape.days == 0 {
		return in.truth()
	}
	counts := map[string]int64{}
	for _, e := range in.latest {
		counts[lifecycle.Name(e.status)]++
	}
	return counts
}

// truth returns how many deliveries are in each status, by the events generated so far.
func (in *workload) truth() map[string]int64 {
	truth := in.market.Truth()
	counts := map[string]int64{}
	for _, status := range statuses() {
		counts[status] = in.former[status] + int64(truth.Counts[status]+truth.Closed[status])
	}
	return counts
}

// statuses returns the names of the statuses that the simulator uses.
func statuses() (names []string) {
	for s := model.Unknown + 1; s < lifecycle.Abandoned(); s++ {
		names = append(names, lifecycle.Name(s))
	}
	return names
}

// produce sends the next n events to topic. It generates a batch while the previous one is sent.
func (s *stage) produce(ctx context.Context, topic string, in *workload, n int) error {
	const maxBatch = 20_000 // at once
	var sending errgroup.Group
	for ; n > 0; n -= maxBatch {
		records := make([]kafka.Record, min(n, maxBatch))
		for i := range records {
			r, err := in.next()
			if err != nil {
				return errors.Join(err, sending.Wait())
			}
			r.Topic = topic
			records[i] = r
		}
		if err := sending.Wait(); err != nil {
			return err
		}
		sending.Go(func() error {
			_, err := s.client.Produce(ctx, records...)
			return err
		})
	}
	return sending.Wait()
}
