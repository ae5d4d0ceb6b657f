package corrections

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs/input"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// LaterEvents has, by delivery ID, the earliest event time among the events that reached Kafka after some time.
type LaterEvents map[string]int64

// Include reports whether the delivery's event with the time at may be one of the later events.
func (l LaterEvents) Include(id string, at int64) bool {
	earliest, found := l[id]
	return found && earliest <= at
}

// Add notes an event of a delivery. Only the earliest event time is kept.
func (l LaterEvents) Add(id string, at int64) {
	if !l.Include(id, at) {
		l[id] = at
	}
}

// ChangedSince returns those of some deliveries that an event has changed which reached Kafka after a time.
//
// The timestamp of a record may be its event time, so its place decides: it has arrived after the time if it follows a record
// that is stamped later. The row must have been written since then too, because a duplicate or an ignored record changes nothing.
func (t *Table) ChangedSince(
	ctx context.Context, since time.Time, ids []string, decoders []*input.Decoder,
) (LaterEvents, error) {
	tail := &logTails{client: t.Client, since: since, decoders: decoders, first: map[topicPartition]int64{}}
	changed := LaterEvents{}
	for p, ids := range t.setsByPartition(ids) {
		written := map[string]string{} // IDs by their keys in the input
		err := tail.read(ctx, topicPartition{t.Topics.DeliveryTable, p}, func(r *kafka.Record) error {
			if ids[string(r.Key)] {
				id := string(r.Key)
				written[id], written[string(t.Key(id))] = id, id
			}
			return nil
		})
		if err == nil && len(written) > 0 {
			err = tail.findEvents(ctx, topicPartition{t.Topics.Events, p}, written, changed)
		}
		if err != nil {
			return nil, fmt.Errorf("looking for changes after the export: %w", err)
		}
	}
	return changed, nil
}

// RepairsSince calls visit for each repair of the attributes of some deliveries that has reached Kafka after a time.
func (t *Table) RepairsSince(ctx context.Context, since time.Time, ids []string, visit func(*replacement.Repair)) error {
	tail := &logTails{client: t.Client, since: since, first: map[topicPartition]int64{}}
	for p, ids := range t.setsByPartition(ids) {
		err := tail.read(ctx, topicPartition{t.Topics.Events, p}, func(r *kafka.Record) error {
			if !replacement.IsRepair(r.Value) || !ids[replacement.DeliveryID(r.Value)] {
				return nil
			}
			if repair, err := replacement.DecodeRepair(r.Value); err == nil { // the processors reject an invalid one
				visit(repair)
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("looking for repairs after the export: %w", err)
		}
	}
	return nil
}

func (t *Table) setsByPartition(ids []string) map[int32]map[string]bool {
	all := map[int32]map[string]bool{}
	for _, id := range ids {
		p := t.PartitionOf(id)
		if all[p] == nil {
			all[p] = map[string]bool{}
		}
		all[p][id] = true
	}
	return all
}

type topicPartition struct {
	topic     string
	partition int32
}

// logTails knows which records of partitions have arrived after a time.
type logTails struct {
	client   sarama.Client
	since    time.Time
	decoders []*input.Decoder // one of them reads the input
	first    map[topicPartition]int64
}

// noRecord is the start of a tail without records.
const noRecord = math.MaxInt64

func (l *logTails) start(ctx context.Context, at topicPartition) (int64, error) {
	first, known := l.first[at]
	if known {
		return first, nil
	}
	first, _, err := l.log(at).OffsetAt(ctx, l.since.UnixMilli()+1, sarama.ReadUncommitted)
	if first < 0 {
		first = noRecord
	}
	l.first[at] = first
	return first, err
}

func (l *logTails) log(at topicPartition) *kafka.Log {
	return &kafka.Log{Client: l.client, Topic: at.topic, Partition: at.partition}
}

func (l *logTails) read(ctx context.Context, at topicPartition, visit func(*kafka.Record) error) error {
	first, err := l.start(ctx, at)
	if err != nil || first == noRecord {
		return err
	}
	_, end, err := l.log(at).VisibleBounds(ctx, 0)
	if err != nil {
		return err
	}
	for r, err := range kafka.Records(ctx, l.client, at.topic, at.partition, min(first, end), end) {
		if err == nil {
			err = visit(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// findEvents adds those of the IDs to found that have an event of a producer in the tail of a partition of the input.
func (l *logTails) findEvents(ctx context.Context, input topicPartition, idsByKey map[string]string, found LaterEvents) error {
	return l.read(ctx, input, func(r *kafka.Record) error {
		id, wanted := idsByKey[string(r.Key)]
		if records.IsForwarded(r) { // a copy can have any key
			id, wanted = idsByKey[l.event(r).DeliveryID]
		}
		if !wanted || replacement.Is(r.Value) || table.Header(r, HeaderCorrection) != nil || table.Header(r, records.HeaderReread) != nil {
			return nil
		}
		recent, err := l.hasOriginal(ctx, r)
		if recent {
			found.Add(id, l.event(r).OccurredAt)
		}
		return err
	})
}

// event returns the event in a record of the input. If there is none, its time is model.None, which precedes every event.
func (l *logTails) event(r *kafka.Record) model.Event {
	record := input.Record{Key: string(r.Key), Value: r.Value, Timestamp: records.Timestamp(r)}
	for _, decoder := range l.decoders {
		if d := decode(decoder.AnyKey(), record); d.Outcome == input.IsEvent {
			return d.Event
		}
	}
	return model.Event{OccurredAt: model.None}
}

// hasOriginal reports whether a record of the input was also in the tail of its source, if it has one. A backlog is republished
// long after it has reached Kafka.
func (l *logTails) hasOriginal(ctx context.Context, r *kafka.Record) (bool, error) {
	source := table.Header(r, records.HeaderSourceTopic)
	partition, partitionErr := strconv.ParseInt(string(table.Header(r, records.HeaderSourcePartition)), 10, 32)
	offset, offsetErr := strconv.ParseInt(string(table.Header(r, records.HeaderSourceOffset)), 10, 64)
	if source == nil || partitionErr != nil || offsetErr != nil {
		return true, nil //nolint:nilerr // a producer has written the record itself
	}
	first, err := l.start(ctx, topicPartition{string(source), int32(partition)})
	return offset >= first, err
}
