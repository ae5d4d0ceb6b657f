package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// month is steady traffic that ends now. Time is counted in ticks: delivery n begins at tick n.
type month struct {
	rules  *counting.Settings
	perDay int
	ticks  int
	gap    int // the ticks between two events of a delivery
	step   time.Duration
	end    time.Time
}

// lastStep is the index of the terminal status in steadyStatuses.
const lastStep = 5

func newMonth(rules *counting.Settings, perDay int) *month {
	step := day / time.Duration(perDay)
	return &month{
		rules: rules, perDay: perDay, ticks: (rememberedDays + 1) * perDay, gap: int(statusGap / step),
		step: step, end: time.Now().Truncate(time.Second),
	}
}

func (m *month) time(tick int) time.Time { return m.end.Add(time.Duration(tick-m.ticks) * m.step) }

// endsEpoch reports whether an epoch ends with a tick. At 70 events a second, the service commits after 32 events.
func endsEpoch(tick int) bool {
	const eventsPerEpoch = 32
	return (tick+1)*len(steadyStatuses)%eventsPerEpoch < len(steadyStatuses)
}

// monthID returns the UUID of a delivery, the key of its ending, and its partition.
func monthID(n int) (id, endingKey string, partition int32) {
	random := rand.NewPCG(uint64(n), uint64(n))
	key := [17]byte{1}
	binary.BigEndian.PutUint64(key[1:], random.Uint64())
	binary.BigEndian.PutUint64(key[9:], random.Uint64())
	endingKey = string(key[:])
	id = stored.EndingID(endingKey)
	return id, endingKey, kafka.JavaPartition([]byte(id), partitions)
}

// event returns the event with which delivery n takes a step.
func (m *month) event(id string, n, step int) *model.Event {
	delay := time.Duration((n*7919+step*step*104729)%5000) * time.Millisecond // equal durations would compress too well
	number := strconv.Itoa(n)
	e := &model.Event{
		DeliveryID: id, EventID: "E-" + number + "-" + strconv.Itoa(step),
		OccurredAt: m.time(n + step*m.gap).Add(-delay).Truncate(time.Millisecond).UnixNano(),
	}
	e.Status, _ = m.rules.Lifecycle.Parse(steadyStatuses[step])
	addValues(e, n, m.time(n+len(steadyStatuses)*m.gap))
	e.Hash = m.rules.Lifecycle.HashEvent(e)
	return e
}

// row returns the row of delivery n after a step, by the service's own rules.
func (m *month) row(id string, n, step int) *model.Row {
	var row *model.Row
	for s := range step + 1 {
		e := m.event(id, n, s)
		row = m.rules.WithAttributesOf(e, row, m.rules.Merge(row, e).Row)
	}
	if step == lastStep {
		row.Summarized = m.rules.RowState(row, counting.NewStreamTime()).Closing()
	}
	return row
}

// records returns the input records of a tick.
func (m *month) records(topic string, tick int) []kafka.Record {
	var records []kafka.Record
	for step := range steadyStatuses {
		n := tick - step*m.gap
		id, _, p := monthID(n)
		records = append(records, kafka.Record{
			Topic: topic, Partition: p, Timestamp: m.time(tick),
			Key: []byte(id), Value: input.EncodeNative(m.event(id, n, step), m.rules.Lifecycle),
		})
	}
	return records
}

// export saves the rows of the last deliveries, and those of some live ones that have sent no event.
func (m *month) export(path string, last, neverSeen int) error {
	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("saving an export: %w", err)
	}
	w := bufio.NewWriter(file) // keeps the first error
	_, _ = fmt.Fprintln(w, "delivery_id,status,occurred_at,closed_at,region")
	write := func(id string, n int) {
		step := min(lastStep, (m.ticks-1-n)/m.gap)
		e := m.event(id, n, step)
		changed := time.Unix(0, e.OccurredAt).UTC().Format("2006-01-02 15:04:05.000-07")
		closed := ""
		if step == lastStep {
			closed = changed
		}
		_, _ = fmt.Fprintf(w, "%s,%s,%s,%s,%s\n", id, steadyStatuses[step], changed, closed, e.Dimensions[model.Region])
	}
	for n := m.ticks - last; n < m.ticks; n++ {
		id, _, _ := monthID(n)
		write(id, n)
	}
	for i := range neverSeen {
		id, _, _ := monthID(m.ticks + i)
		write(id, m.ticks-m.gap)
	}
	return errors.Join(w.Flush(), file.Close())
}
