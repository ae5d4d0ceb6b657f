//go:build chaos

package chaos_test

import (
	"context"
	"sync"
	"time"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/kafka"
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
}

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
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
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
		r, ok := w.market.Next()
		if !ok {
			break
		}
		if r.Kind == simulator.InOrder {
			w.at = time.Unix(0, max(w.at.UnixNano(), r.Event.OccurredAt))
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

func (w *writer) produce(ctx context.Context, records []kafka.Record) {
	offsets, err := w.client.Produce(ctx, records...)
	if err != nil {
		w.t.Errorf("writing: %v", err)
		return
	}
	w.written.AddSent(sent(records, offsets)...)
}

// transact writes a transaction. The outcome of a failed one is unknown, so it is recorded neither as sent nor
// as aborted.
func (w *writer) transact(ctx context.Context, records []kafka.Record) {
	w.transactions++
	commit := w.transactions%10 != 0
	offsets, err := w.client.ProduceTransaction(ctx, prefix+"upstream", commit, records...)
	switch {
	case err != nil:
		w.t.Logf("a transaction of the writer failed: %v", err)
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
