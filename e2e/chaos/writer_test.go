//go:build chaos

package chaos_test

import (
	"context"
	"sync"
	"time"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
	"deliverystat/processors/simulator"
)

// What the writers write.
const (
	usual     int32 = iota // one event after the other
	repeating              // the last ones again and again
	silent                 // nothing
)

// writer sends a market to the input or the source, in two ways at once: as it comes, and in
// transactions, of which one in ten is aborted.
type writer struct {
	*rig

	mu           sync.Mutex
	market       *simulator.Market
	at           time.Time // event time so far; record timestamps follow it
	transactions int
	last         []kafka.Record
	closings     int
	ended        []model.Event // terminal events whose deliveries get another event, oldest first
}

// delayedBy is how long after its end a delivery gets another event. By then it is evicted.
const delayedBy = 3 * lateness

// run writes portions in one of the ways until ctx ends. What was begun then is
// finished.
func (w *writer) run(ctx context.Context, write func(context.Context, []kafka.Record)) {
	tick := time.NewTicker(time.Second * portion / pace)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if w.rig.mode.Load() == silent {
			continue
		}
		records := w.next()
		if len(records) == 0 {
			return
		}
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), harness.LongPatience)
		write(bounded, records)
		cancel()
	}
}

func (w *writer) next() []kafka.Record {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.rig.mode.Load() == repeating && len(w.last) > 0 {
		return w.last
	}
	var records []kafka.Record
	for len(records) < portion {
		r, ok := w.nextRecord()
		if !ok {
			break
		}
		record := kafka.Record{
			Topic: prefix + "delivery-events", Partition: processorstest.Partition([]byte(r.Key), partitions),
			Timestamp: w.at, Key: []byte(r.Key), Value: r.Value,
		}
		if throughSource() { // the events of a delivery go to any partition
			record.Topic, record.Partition = sourceTopic, int32(len(records)%partitions)
		}
		records = append(records, record)
	}
	w.last = records
	return records
}

// nextRecord returns the next record of the market, or a delayed event of a delivery that has ended.
func (w *writer) nextRecord() (simulator.Record, bool) {
	if len(w.ended) > 0 && w.ended[0].OccurredAt < w.at.Add(-delayedBy).UnixNano() {
		e := w.delayedEvent(w.ended[0])
		w.ended = w.ended[1:]
		w.delayed.Add(1)
		return simulator.Record{Key: e.DeliveryID, Value: simulator.Encode(&e, w.rules.Lifecycle)}, true
	}
	r, ok := w.market.Next()
	if !ok || r.Kind != simulator.InOrder {
		return r, ok
	}
	w.at = time.Unix(0, max(w.at.UnixNano(), r.Event.OccurredAt))
	if w.rules.Lifecycle.Terminal(r.Event.Status) {
		if w.closings++; w.closings%3 == 0 {
			w.ended = append(w.ended, r.Event)
		}
	}
	return r, true
}

// delayedEvent returns an event that only the ending of its delivery can put in its place.
func (w *writer) delayedEvent(closing model.Event) model.Event {
	e := model.Event{DeliveryID: closing.DeliveryID, Status: closing.Status, OccurredAt: w.at.UnixNano()} // a settlement
	switch closing.OccurredAt / int64(time.Second) % 4 {
	case 0, 1: // would start a delivery
		e.Status, _ = w.rules.Lifecycle.Lookup("PICKED_UP")
		e.OccurredAt = closing.OccurredAt - int64(time.Second)
	case 2: // reopens it
		e.Status, _ = w.rules.Lifecycle.Lookup("RETURNING")
		e.OccurredAt = closing.OccurredAt + int64(lateness/2)
	}
	return e
}

func (w *writer) produce(ctx context.Context, records []kafka.Record) {
	offsets, err := w.Client.Produce(ctx, records...)
	if err != nil {
		w.T.Errorf("writing: %v", err)
		return
	}
	w.written.AddSent(sent(records, offsets)...)
}

// transact writes a transaction. The outcome of a failed one is unknown, so it is recorded neither as sent nor
// as aborted.
func (w *writer) transact(ctx context.Context, records []kafka.Record) {
	w.transactions++
	commit := w.transactions%10 != 0
	offsets, err := w.Client.ProduceTransaction(ctx, prefix+"upstream", commit, records...)
	switch {
	case err != nil:
		w.T.Logf("a transaction of the writer failed: %v", err)
	case commit:
		w.written.AddSent(sent(records, offsets)...)
	default:
		w.written.AddAborted(sent(records, offsets)...)
	}
}

func sent(records []kafka.Record, offsets []int64) []chaos.Sent {
	now := time.Now()
	out := make([]chaos.Sent, len(records))
	for i, r := range records {
		out[i] = chaos.Sent{Partition: r.Partition, Offset: offsets[i], Value: string(r.Value), At: now}
	}
	return out
}
