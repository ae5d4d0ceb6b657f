package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

const regions = 17

// population is an input with a chosen number of live deliveries and of stores, which the simulator does not
// offer. Delivery n belongs to store n modulo stores, and to the region of that store.
type population struct {
	topic    string
	stores   int
	promised bool // each event promises the delivery for 25 minutes later
	random   *rand.Rand
	progress []uint8 // of each delivery: its index in steadyStatuses
	live     []int   // the numbers of the live deliveries; -1 where one has closed and awaits its successor
	vacant   int     // the index of that -1, or -1
}

// populate creates a topic with live deliveries in all statuses, and half as many that have closed within
// the last hour.
func (s *stage) populate(ctx context.Context, topic string, live, stores int) (*population, error) {
	p := newPopulation(topic, stores)
	return p, p.fill(ctx, s, live)
}

// fill is populate for an empty population.
func (p *population) fill(ctx context.Context, s *stage, live int) error {
	if err := s.create(ctx, kafka.Topic{Name: p.topic}); err != nil {
		return err
	}
	now := time.Now()
	fmt.Printf("producing %d live and %d closed deliveries of %d stores\n", live, live/2, p.stores)
	return inBatches(ctx, s.client, live+live/2, func(batch []kafka.Record) []kafka.Record {
		return p.add(batch, now, len(p.progress) >= live)
	})
}

func newPopulation(topic string, stores int) *population {
	return &population{topic: topic, stores: stores, random: rand.New(rand.NewPCG(1, 2)), vacant: -1}
}

// add appends the first and the latest event of a new delivery, both before now.
func (p *population) add(batch []kafka.Record, now time.Time, closed bool) []kafka.Record {
	n, last := len(p.progress), len(steadyStatuses)-1
	progress, within := last, time.Hour
	if !closed {
		progress, within = p.random.IntN(last), 20*time.Minute
		p.live = append(p.live, n)
	}
	p.progress = append(p.progress, 0)
	at := now.Add(-time.Second - time.Duration(p.random.Int64N(int64(within))))
	if progress > 0 {
		batch = append(batch, p.event(n, 0, at.Add(-time.Duration(progress)*statusGap)))
	}
	return append(batch, p.event(n, progress, at))
}

// next returns an event that advances a live delivery, or replaces the one that has just closed.
func (p *population) next(now time.Time) kafka.Record {
	if i := p.vacant; i >= 0 {
		p.live[i], p.progress, p.vacant = len(p.progress), append(p.progress, 0), -1
		return p.event(p.live[i], 0, now)
	}
	i := p.random.IntN(len(p.live))
	n := p.live[i]
	progress := int(p.progress[n]) + 1
	if progress == len(steadyStatuses)-1 {
		p.live[i], p.vacant = -1, i
	}
	return p.event(n, progress, now)
}

func (p *population) event(n, progress int, at time.Time) kafka.Record {
	p.progress[n] = uint8(progress)
	e := model.Event{DeliveryID: uuidOf(n), EventID: fmt.Sprintf("E-%d-%d", n, progress), OccurredAt: at.UnixNano(), Sequence: int64(progress + 1)}
	e.Dimensions[model.OrderID] = fmt.Sprintf("O-%010d", n)
	e.Dimensions[model.StoreID] = fmt.Sprintf("store-%06d", n%p.stores)
	e.Dimensions[model.Region] = fmt.Sprintf("region-%02d", n%p.stores%regions)
	if p.promised {
		e.PromisedBy = at.Add(25 * time.Minute).UnixNano()
	}
	r := direct.record(&e, steadyStatuses[progress])
	r.Topic = p.topic
	return r
}

// truth returns how many deliveries are in each status, by the events generated so far.
func (p *population) truth() map[string]int64 {
	counts := map[string]int64{}
	for _, progress := range p.progress {
		counts[steadyStatuses[progress]]++
	}
	return counts
}

// flow produces events at a rate until stop is closed.
func (p *population) flow(ctx context.Context, client *kafka.Client, rate int, stop <-chan struct{}) error {
	return every(time.Second/time.Duration(rate), stop, func() error {
		_, err := client.Produce(ctx, p.next(time.Now()))
		return err
	})
}

// awaitExact waits until the counts of a replica reflect all events generated so far.
func (p *population) awaitExact(ctx context.Context, r *service) error {
	want := p.truth()
	return await(ctx, r.Process(), "exact counts", 10*pollInterval, func() (bool, error) { return exact(ctx, r, want) })
}

// every calls do at once and then at an interval, until it fails or stop is closed.
func every(interval time.Duration, stop <-chan struct{}, do func() error) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		if err := do(); err != nil {
			return err
		}
		select {
		case <-stop:
			return nil
		case <-tick.C:
		}
	}
}
