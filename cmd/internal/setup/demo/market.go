package demo

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"golang.org/x/sync/errgroup"

	"deliverystat/cmd/internal/serving/service"
	"deliverystat/cmd/internal/setup/simulate"
	"deliverystat/processors/kafka"
	"deliverystat/processors/simulator"
)

// The shares of events that are sent twice, after the next event of their delivery, and with a damaged copy.
// Damaged records stay far below the threshold of events_refused, also in a quiet hour.
const (
	duplicateShare = 0.02
	overtakenShare = 0.02
	damagedShare   = 0.0002
)

// market sends the events of the simulated orders when they are due.
type market struct {
	demand   *demand
	upcoming *order // the first one whose events are not in due yet
	due      outbox
	faults   *rand.Rand
	database *database
	newest   string // a delivery to follow
}

// openMarket writes the history of a market, and the events of all deliveries that still count, before the service starts.
// So no count or chart begins at zero.
func (o *Options) openMarket(ctx context.Context, client kafka.ClientConfig) (*market, error) {
	now, window := time.Now(), min(o.AllowedLateness, week)
	m := &market{
		demand: &demand{
			random: rand.New(rand.NewPCG(o.Seed, 1)), lifecycle: o.Lifecycle(),
			start: now, speed: cmp.Or(o.Rate, eveningRate) / eveningRate, at: now.Add(-week - window - longestOrder),
		},
		faults:   rand.New(rand.NewPCG(o.Seed, 2)),
		database: &database{lifecycle: o.Lifecycle(), rows: map[string]delivery{}},
	}
	var past []*order
	for m.upcoming = m.demand.next(); m.upcoming.created().Before(now); m.upcoming = m.demand.next() {
		past = append(past, m.upcoming)
		if m.upcoming.last().at.After(now.Add(-window - time.Hour)) { // the window of closed counts begins at a quarter hour
			m.schedule(m.upcoming)
		}
	}
	m.newest = past[len(past)-1].id
	if err := o.writeWeek(ctx, client, past, now); err != nil {
		return nil, err
	}
	producer, err := simulate.NewProducer(client, o.Topics().Events, nil)
	if err != nil {
		return nil, err
	}
	return m, errors.Join(m.sendUntil(ctx, producer, now), producer.Close())
}

// schedule adds the records of an order to those that are due.
func (m *market) schedule(o *order) {
	for i, s := range o.steps {
		r := &dueRecord{at: s.at, order: o, step: i, kind: simulator.InOrder}
		switch draw := m.faults.Float64(); {
		case draw < damagedShare:
			heap.Push(&m.due, &dueRecord{at: s.at, order: o, step: i, kind: simulator.IsMalformed})
		case draw < damagedShare+duplicateShare:
			heap.Push(&m.due, &dueRecord{at: s.at.Add(time.Second), order: o, step: i, kind: simulator.IsDuplicate})
		case draw < damagedShare+duplicateShare+overtakenShare && i > 0 && i+1 < len(o.steps):
			r.at, r.kind = o.steps[i+1].at.Add(time.Second), simulator.IsOutOfOrder
		}
		heap.Push(&m.due, r)
	}
}

// sendUntil sends all records that are due at a time.
func (m *market) sendUntil(ctx context.Context, to *simulate.Producer, now time.Time) error {
	for ; !m.upcoming.created().After(now); m.upcoming = m.demand.next() {
		m.schedule(m.upcoming)
	}
	for len(m.due) > 0 && !m.due[0].at.After(now) {
		due := heap.Pop(&m.due).(*dueRecord)
		r := simulator.Record{Key: due.order.id, Kind: due.kind, Event: due.order.event(due.step)}
		r.Value = simulator.Encode(&r.Event, m.demand.lifecycle)
		if r.Kind == simulator.IsMalformed {
			r.Value = r.Value[:len(r.Value)/2]
		}
		m.database.observe(&r)
		if err := to.Send(ctx, simulate.Record{Key: []byte(r.Key), Value: r.Value, Time: due.at.UnixNano()}); err != nil {
			return err
		}
	}
	return nil
}

// produceLive produces events, and compares the counts with the database, until ctx ends.
func (m *market) produceLive(ctx context.Context, o *Options, s *service.Service, client kafka.ClientConfig) error {
	const interval = 20 * time.Millisecond
	producer, err := simulate.NewProducer(client, o.Topics().Events, nil)
	if err != nil {
		return err
	}
	// Fill the gap while the service was starting, before the first comparison.
	if err := m.sendUntil(ctx, producer, time.Now()); err != nil {
		return errors.Join(err, producer.Close())
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		for err == nil {
			err = errors.Join(m.sendUntil(ctx, producer, time.Now()), kafka.Pause(ctx, interval))
		}
		return err
	})
	group.Go(func() error { return o.printDelivery(ctx, s, m.newest) })
	group.Go(func() error { return o.compareRegularly(ctx, m.database, client.Brokers) })
	return errors.Join(group.Wait(), producer.Close())
}

// dueRecord is a step of an order, and when it is sent.
type dueRecord struct {
	at    time.Time
	order *order
	step  int
	kind  simulator.Kind
}

// outbox implements heap.Interface, with the earliest record first.
type outbox []*dueRecord

func (b outbox) Len() int           { return len(b) }
func (b outbox) Less(i, j int) bool { return b[i].at.Before(b[j].at) }
func (b outbox) Swap(i, j int)      { b[i], b[j] = b[j], b[i] }
func (b *outbox) Push(r any)        { *b = append(*b, r.(*dueRecord)) }

func (b *outbox) Pop() any {
	last := (*b)[len(*b)-1]
	*b = (*b)[:len(*b)-1]
	return last
}
