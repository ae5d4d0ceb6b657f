package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// steadyInput generates deliveries at a constant rate over days of event time, so that each new one evicts
// another. Their IDs are UUIDs, and record timestamps equal event times.
type steadyInput struct {
	topic  string
	start  time.Time
	step   time.Duration // between the starts of two deliveries
	begun  int           // deliveries
	others int           // IDs that were used outside the sequence
}

// steadyStatuses are the events of each delivery, statusGap apart.
var steadyStatuses = []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "DELIVERED"}

const statusGap = 8 * time.Minute

// uuidOf returns a random-looking UUID for each number.
func uuidOf(n int) string {
	b := sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(n)))
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

// otherNumber returns the number of a delivery that is not in the sequence.
func (in *steadyInput) otherNumber() int {
	in.others++
	return -in.others
}

// event returns an event of delivery n at the current time.
func (in *steadyInput) event(n, sequence int) kafka.Record {
	at, u := in.start.Add(time.Duration(in.begun)*in.step), uint32(n)
	e := model.Event{DeliveryID: uuidOf(n), EventID: fmt.Sprintf("E-%d-%d", u, sequence), OccurredAt: at.UnixNano(), Sequence: int64(sequence + 1)}
	e.OccurredAt -= int64((u*2654435761>>8+uint32(sequence)*7919)%60_000) * int64(time.Millisecond) // equal durations would compress too well
	e.Dimensions[model.OrderID], e.Dimensions[model.Region] = fmt.Sprintf("O-%010d", u), fmt.Sprintf("region-%02d", u%17)
	r := direct.record(&e, steadyStatuses[sequence])
	r.Topic, r.Timestamp = in.topic, at
	return r
}

// advance begins n deliveries, and produces all events that are due meanwhile. It returns their number.
func (in *steadyInput) advance(ctx context.Context, client *kafka.Client, n int) (events int, err error) {
	gap := max(1, int(statusGap/in.step))
	err = inBatches(ctx, client, n, func(batch []kafka.Record) []kafka.Record {
		for sequence := range steadyStatuses {
			if number := in.begun - sequence*gap; number >= 0 {
				batch = append(batch, in.event(number, sequence))
				events++
			}
		}
		in.begun++
		return batch
	})
	return events, err
}

// lookUp produces the terminal events of n unknown deliveries, for each of which an ending is looked up.
func (in *steadyInput) lookUp(ctx context.Context, client *kafka.Client, n int) error {
	return inBatches(ctx, client, n, func(batch []kafka.Record) []kafka.Record {
		return append(batch, in.event(in.otherNumber(), len(steadyStatuses)-1))
	})
}

// fillEndings adds endings to a topic until it has want, and returns how many the service had written. The new
// ones have new IDs and the values of those, because the service would need a quarter of an hour for 30 million.
func (in *steadyInput) fillEndings(ctx context.Context, client *kafka.Client, topic string, want int) (written int, err error) {
	samples, err := client.ReadAll(ctx, topic)
	if err != nil {
		return 0, err
	}
	for p := range samples {
		samples[p] = slices.DeleteFunc(samples[p], func(r kafka.Record) bool { return string(r.Key) == model.CheckpointRowKey || r.Value == nil })
		if len(samples[p]) == 0 {
			return 0, fmt.Errorf("the service has written no ending to %s/%d", topic, p)
		}
		written += len(samples[p])
	}
	return written, inBatches(ctx, client, want-written, func(batch []kafka.Record) []kafka.Record {
		id := uuidOf(in.otherNumber())
		p := kafka.JavaPartition([]byte(id), partitions)
		return append(batch, kafka.Record{Topic: topic, Partition: p, Key: []byte(stored.EndingKey(id)), Value: samples[p][in.others%len(samples[p])].Value})
	})
}

// inBatches produces the records of n calls of add.
func inBatches(ctx context.Context, client *kafka.Client, n int, add func([]kafka.Record) []kafka.Record) error {
	var batch []kafka.Record
	for i := range n {
		if batch = add(batch); len(batch) >= 20_000 || i == n-1 {
			if _, err := client.Produce(ctx, batch...); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return nil
}
