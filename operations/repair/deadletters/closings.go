package deadletters

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors/records"
)

// A closing from a fast clock counts at the limit of --max-future, while the live events before it are rejected. A replay
// gives those their own, later times, so they would reopen the delivery. This file finds the closings that forbid it.

// closing is the latest closing that the table knows of a delivery ID.
type closing struct {
	at     int64   // event time
	record *Source // nil unless it was searched and found in the input
}

// follows reports whether the record of c was written after a rejected record, or is that record. A closing whose
// record is unknown does, because a skipped live event costs less than a reopened delivery.
func (c *closing) follows(rejected *Source) bool {
	switch r := c.record; {
	case r == nil:
		return true
	case r.Topic == rejected.Topic && r.Partition == rejected.Partition:
		return r.Offset >= rejected.Offset
	default:
		return !r.Time.Before(rejected.Time)
	}
}

// liveFromFuture returns the delivery IDs of the live events in a dead letter with the reason future. It leaves out an
// event whose time was corrected since, by an edit or by a zone. readable is false if the replay cannot decode l.
func (r *Replay) liveFromFuture(l *Letter) (ids []string, readable bool) {
	decoder := r.decoderOf(r.topicOf(l))
	if l.Reason != model.Future || decoder == nil {
		return nil, true
	}
	var d input.Decoded
	record, readable := l.Record(), true
	decoder.AnyKey().DecodeAll(record, &d, func(input.Element) {
		readable = readable && d.Outcome != input.IsRejected
		if e := &d.Event; d.Outcome == input.IsEvent && !decoder.Lifecycle().Terminal(e.Status) && e.OccurredAt > record.Timestamp {
			ids = append(ids, strings.Clone(e.DeliveryID)) // it shares the memory of the record
		}
	})
	return ids, readable
}

// Expect announces a dead letter that will be offered, so that the table is read once for all of them.
func (r *Replay) Expect(l *Letter) {
	if !r.isSettled(l) && slices.Contains(r.Topics, r.topicOf(l)) {
		ids, _ := r.liveFromFuture(l)
		r.expect(ids, l)
	}
}

func (r *Replay) expect(ids []string, l *Letter) {
	if r.expected == nil {
		r.expected = map[string]int64{}
	}
	for _, id := range ids {
		r.expected[id] = max(r.expected[id], counting.RecordTime(l.Source.Time))
	}
}

// isClosedSince reports whether a record after l has closed one of these deliveries.
func (r *Replay) isClosedSince(ctx context.Context, l *Letter, ids []string) (bool, error) {
	for _, id := range ids {
		if _, known := r.closings[id]; !known {
			r.expect(ids, l) // it may have been rejected since the others were announced
			if err := r.findClosings(ctx); err != nil {
				return false, fmt.Errorf("looking up the deliveries of events from the future: %w", err)
			}
		}
		if c := r.closings[id]; c != nil && c.follows(&l.Source) {
			return true, nil
		}
	}
	return false, nil
}

// findClosings looks up the expected deliveries, once the table reflects all records that were written so far.
func (r *Replay) findClosings(ctx context.Context) error {
	t, err := r.OpenTable(ctx)
	if err != nil {
		return err
	}
	ids := slices.Sorted(maps.Keys(r.expected))
	found := map[string]*closing{} // has each ID with a row or an ending
	visit := func(id string, _ int32, row *model.Row) {
		if delete(found, id); row != nil {
			if i, wanted := slices.BinarySearch(ids, id); wanted {
				found[ids[i]] = lastClosing(t.Settings.Lifecycle, row)
			}
		}
	}
	if err := t.SkipOtherRows(ctx, ids, visit); err != nil {
		return err
	}
	if err := t.CatchUp(ctx, visit); err != nil {
		return err
	}
	rowless := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { _, has := found[id]; return has })
	if err := t.FindEndings(ctx, rowless, visit); err != nil {
		return err
	}
	if r.closings == nil {
		r.closings = map[string]*closing{}
	}
	unclear := map[int32]map[string]*closing{}
	for _, id := range ids {
		c := found[id]
		r.closings[id] = c
		// No event counts later than its record's timestamp plus MaxFuture, so a closing beyond that has a later record.
		if p := t.PartitionOf(id); c != nil && c.at <= counting.AddDuration(r.expected[id], t.Settings.MaxFuture) {
			if unclear[p] == nil {
				unclear[p] = map[string]*closing{}
			}
			unclear[p][id] = c
		}
	}
	clear(r.expected)
	for p, closings := range unclear {
		if err := r.findRecords(ctx, t, p, closings); err != nil {
			return fmt.Errorf("reading %s/%d: %w", t.Topics.Events, p, err)
		}
	}
	return nil
}

// lastClosing returns the latest closing in a row or an ending, also if the ID has been reopened or reused since.
// It returns nil if there is none.
func lastClosing(l *model.Lifecycle, row *model.Row) *closing {
	at := int64(model.None)
	for _, times := range row.Timeline {
		if l.Terminal(times.Status) {
			at = max(at, times.Last)
		}
	}
	var history model.History
	if row.History != "" && l.ReadHistory(row.History, &history) == nil {
		for _, e := range history.Events {
			if l.Terminal(e.Status) {
				at = max(at, e.OccurredAt)
			}
		}
	}
	if at == model.None {
		return nil
	}
	return &closing{at: at}
}

// findRecords searches a partition of the input for the last record of each closing, from its end.
func (r *Replay) findRecords(ctx context.Context, t *corrections.Table, partition int32, closings map[string]*closing) error {
	log := kafka.Log{Client: t.Client, Topic: t.Topics.Events, Partition: partition}
	start, end, err := log.VisibleBounds(ctx, 0)
	if err != nil {
		return err
	}
	decoder, err := t.InputDecoder()
	if err != nil {
		return err
	}
	var d input.Decoded
	offsets := map[*closing]int64{}
	_, err = kafka.FindLast(ctx, &log, start, end, func(record *kafka.Record) bool {
		in := table.Copy(record)
		decoder.Decode(in, &d)
		if c := closings[d.Event.DeliveryID]; c != nil && record.Offset >= offsets[c] && decoder.Lifecycle().Terminal(d.Event.Status) &&
			t.Settings.ValidateEvent(&d, in.Timestamp, false).Result == counting.Applied && d.Event.OccurredAt == c.at {
			c.record, offsets[c] = firstRecordOf(record), record.Offset
		}
		return len(offsets) == len(closings)
	})
	return err
}

// firstRecordOf returns the record that a producer has written, of which a record of the input may be a copy. A copy
// from a source lacks the timestamp of its original, but has no earlier one.
func firstRecordOf(r *kafka.Record) *Source {
	if original, isCopy := records.OriginalOf(r); isCopy {
		return &Source{r.Topic, original.Partition, original.Offset, original.Timestamp}
	}
	partition, partitionErr := strconv.ParseInt(string(table.Header(r, records.HeaderSourcePartition)), 10, 32)
	offset, offsetErr := strconv.ParseInt(string(table.Header(r, records.HeaderSourceOffset)), 10, 64)
	if partitionErr == nil && offsetErr == nil {
		return &Source{string(table.Header(r, records.HeaderSourceTopic)), int32(partition), offset, r.Timestamp}
	}
	return &Source{r.Topic, r.Partition, r.Offset, r.Timestamp}
}
