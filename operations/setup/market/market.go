// Package market simulates a company that delivers meals, in real time. The demo and simulate --live send its events.
// Its [Producer] also sends the other events of those commands.
package market

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"deliverystat/internal/backoff"
	"deliverystat/model"
	"deliverystat/processors/simulator"
)

// The shares of events that are sent twice, after the next event of their delivery, and with a damaged copy.
// Damaged records stay far below the threshold of events_refused, also in a quiet hour.
const (
	duplicateShare = 0.02
	overtakenShare = 0.02
	damagedShare   = 0.0002
)

// faultDelay is how long after the event that it follows a duplicate or an overtaken event is sent.
const faultDelay = time.Second

// Market sends the events of the simulated orders when they are due.
type Market struct {
	// Observe, if it is set, receives each record before the record is sent.
	Observe func(*simulator.Record)

	lifecycle  *model.Lifecycle
	seed       uint64
	damages    bool      // some records have a damaged copy
	sentBefore time.Time // an earlier run has sent the records before this time

	next     func() *order // in the order of creation
	upcoming *order        // the first one whose events are not in due yet
	due      outbox
}

// Sender is the producer of a market.
type Sender interface {
	Send(ctx context.Context, r Record) error
}

// Evening returns a market whose evening begins now, after a week of ordinary days. The events of the deliveries that have
// closed within window are due too. rate is the number of events a second from now on; 0 is that of a real evening.
func Evening(l *model.Lifecycle, seed uint64, rate float64, window time.Duration, now time.Time) (*Market, *Past) {
	window = min(window, Week)
	d := &demand{
		random: rand.New(rand.NewPCG(seed, 1)), lifecycle: l, prefix: "D-",
		start: now, speed: cmp.Or(rate, eveningRate) / eveningRate, at: now.Add(-Week - window - longestOrder),
	}
	m := &Market{lifecycle: l, seed: seed, damages: true, next: d.next}
	orders := m.begin(now, now.Add(-window-time.Hour)) // the window of closed counts begins at a quarter hour
	return m, &Past{lifecycle: l, orders: orders, end: now}
}

// begin returns the orders that are created before a time, and schedules those that have records from another time on.
func (m *Market) begin(createdBefore, activeFrom time.Time) (past []*order) {
	for m.upcoming = m.next(); m.upcoming.created().Before(createdBefore); m.upcoming = m.next() {
		past = append(past, m.upcoming)
		if !m.upcoming.last().at.Add(faultDelay).Before(activeFrom) {
			m.schedule(m.upcoming)
		}
	}
	return past
}

// schedule adds the records of an order to those that are due.
func (m *Market) schedule(o *order) {
	faults := rand.New(rand.NewPCG(^m.seed, uint64(o.number))) // so that a later run delays the same records
	for i, s := range o.steps {
		r := &dueRecord{at: s.at, order: o, step: i, kind: simulator.InOrder}
		switch draw := faults.Float64(); {
		case draw < damagedShare && m.damages:
			heap.Push(&m.due, &dueRecord{at: s.at, order: o, step: i, kind: simulator.IsMalformed})
		case draw < damagedShare+duplicateShare:
			heap.Push(&m.due, &dueRecord{at: s.at.Add(faultDelay), order: o, step: i, kind: simulator.IsDuplicate})
		case draw < damagedShare+duplicateShare+overtakenShare && i > 0 && i+1 < len(o.steps):
			r.at, r.kind = o.steps[i+1].at.Add(faultDelay), simulator.IsOutOfOrder
		}
		heap.Push(&m.due, r)
	}
}

// SendUntil sends all records that are due at a time.
func (m *Market) SendUntil(ctx context.Context, to Sender, now time.Time) error {
	for {
		for len(m.due) == 0 || !m.upcoming.created().After(m.due[0].at) {
			m.schedule(m.upcoming)
			m.upcoming = m.next()
		}
		if m.due[0].at.After(now) {
			return nil
		}
		if err := m.send(ctx, to, heap.Pop(&m.due).(*dueRecord)); err != nil {
			return err
		}
	}
}

func (m *Market) send(ctx context.Context, to Sender, due *dueRecord) error {
	if due.at.Before(m.sentBefore) {
		return nil
	}
	r := simulator.Record{Key: due.order.id, Kind: due.kind, Event: due.order.event(due.step)}
	r.Value = due.order.withClear(due.step, simulator.Encode(&r.Event, m.lifecycle))
	if r.Kind == simulator.IsMalformed {
		r.Value = r.Value[:len(r.Value)/2]
	}
	if m.Observe != nil {
		m.Observe(&r)
	}
	return to.Send(ctx, Record{Key: []byte(r.Key), Value: r.Value, Time: due.at.UnixNano()})
}

// Run sends the records in real time, until ctx ends or a record fails.
func (m *Market) Run(ctx context.Context, to Sender) (err error) {
	const interval = 20 * time.Millisecond
	for err == nil {
		err = errors.Join(m.SendUntil(ctx, to, time.Now()), backoff.Pause(ctx, interval))
	}
	return err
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
