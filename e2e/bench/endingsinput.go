package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// steadyInput generates deliveries at a constant rate over days of event time, so that each new one evicts
// another. Their IDs are UUIDs, and record timestamps equal event times.
type steadyInput struct {
	deliveryKind
	topic  string
	start  time.Time
	step   time.Duration // between the starts of two deliveries
	begun  int           // deliveries
	late   int           // deliveries that have had a late event
	others int           // IDs that were used outside the sequence
}

// deliveryKind describes all deliveries of an input.
type deliveryKind struct {
	name        string
	statuses    []string
	gap         time.Duration // between two events
	reusedAfter int           // the days between two deliveries of an ID; 0 for never
}

var (
	meals         = deliveryKind{"a meal of 6 events", steadyStatuses, statusGap, 0}
	weeklyMeals   = deliveryKind{"an ID that has a meal each week", steadyStatuses, statusGap, 7}
	frequentMeals = deliveryKind{"an ID that has a meal every other day", steadyStatuses, statusGap, 2}
	parcels       = deliveryKind{"a parcel of 20 scans", slices.Concat(
		steadyStatuses[:4], slices.Repeat([]string{"IN_TRANSIT"}, 14), steadyStatuses[4:],
	), 5 * time.Hour, 0}
)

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
	at, id := in.start.Add(time.Duration(in.begun)*in.step), n
	if in.reusedAfter > 0 && n >= 0 {
		id %= in.reusedAfter * int(day/in.step)
	}
	e := model.Event{DeliveryID: uuidOf(id), EventID: fmt.Sprintf("E-%d-%d", uint32(n), sequence), Sequence: int64(sequence + 1)}
	// Equal durations would compress too well.
	e.OccurredAt = at.Add(-time.Duration(rand.New(rand.NewPCG(uint64(n), uint64(sequence))).Int64N(int64(in.gap / 8)))).UnixNano()
	addValues(&e, n, in.start.Add(time.Duration(n)*in.step+time.Duration(len(in.statuses))*in.gap))
	r := direct.record(&e, in.statuses[sequence])
	r.Value = r.Value[:len(r.Value)-len("}")]
	for a := range e.Attributes.All() {
		r.Value = fmt.Appendf(r.Value, `,"deliverystat_attr_%s":%q`, a.Name, a.Text)
	}
	r.Value = append(r.Value, '}')
	r.Topic, r.Timestamp = in.topic, at
	return r
}

// addValues gives an event of delivery n an order ID, two dimensions, a promise and three attributes. The values are
// random, because the state store compresses endings.
func addValues(e *model.Event, n int, promised time.Time) {
	random := rand.New(rand.NewPCG(uint64(n), math.MaxUint64))
	e.PromisedBy = promised.Truncate(time.Second).UnixNano()
	e.Dimensions[model.OrderID] = fmt.Sprintf("O-%010d", random.Int64N(1e10))
	e.Dimensions[model.Region] = fmt.Sprintf("region-%02d", random.IntN(17))
	e.Dimensions[model.StoreID] = fmt.Sprintf("store-%04d", random.IntN(2000))
	e.Attributes = attr.Of(
		attr.Value{Name: "courier", Text: fmt.Sprintf("courier-%05d", random.IntN(20_000))},
		attr.Value{Name: "location", Text: fmt.Sprintf("depot-%03d", random.IntN(300))},
		attr.Value{Name: "tracking_number", Text: fmt.Sprintf("00340434%012d", random.Int64N(1e12))},
	)
}

// advance begins n deliveries, and produces all events that are due meanwhile. It returns their number.
func (in *steadyInput) advance(ctx context.Context, client *kafka.Client, n int) (events int, err error) {
	gap := max(1, int(in.gap/in.step))
	err = inBatches(ctx, client, n, func(batch []kafka.Record) []kafka.Record {
		for sequence := range in.statuses {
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

// sendLate produces a repeated scan for each of the n oldest deliveries that have had none. It occurred between their events.
func (in *steadyInput) sendLate(ctx context.Context, client *kafka.Client, n int) error {
	const sequence = 3
	return inBatches(ctx, client, n, func(batch []kafka.Record) []kafka.Record {
		then := *in
		then.begun = in.late + int(time.Duration(sequence)*in.gap/in.step+in.gap/2/in.step)
		r := then.event(in.late, sequence)
		r.Timestamp = in.start.Add(time.Duration(in.begun) * in.step)
		in.late++
		return append(batch, r)
	})
}

// lookUp produces the terminal events of n unknown deliveries, for each of which an ending is looked up.
func (in *steadyInput) lookUp(ctx context.Context, client *kafka.Client, n int) error {
	return inBatches(ctx, client, n, func(batch []kafka.Record) []kafka.Record {
		return append(batch, in.event(in.otherNumber(), len(in.statuses)-1))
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
