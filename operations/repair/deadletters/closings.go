package deadletters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors/records"
	"deliverystat/processors/republish"
)

// A closing from a fast clock counts at the limit of --max-future, while the live events before it are rejected. A replay
// gives those their own, later times, so they would reopen the delivery. This file finds the closings that forbid it.

// schemaTimeout limits the wait for a registry that fails.
const schemaTimeout = 30 * time.Second

var errUndecodable = errors.New("the records cannot be decoded without the profiles and the schema registry of serve")

// closing is the latest closing that the table knows of a delivery ID.
type closing struct {
	at     int64   // event time
	record *Source // nil unless it was searched and found in the input
}

// follows reports whether the record of c was written after a rejected record, or is that record. If the record of c
// is unknown, its event time decides.
func (c *closing) follows(rejected *Source) bool {
	switch r := c.record; {
	case r == nil:
		return c.at >= rejected.Time.UnixNano()
	case r.Topic == rejected.Topic && r.Partition == rejected.Partition:
		return r.Offset >= rejected.Offset
	default:
		return !r.Time.Before(rejected.Time)
	}
}

// liveFromFuture returns the delivery IDs of the live events in a dead letter with the reason future. It leaves out an
// event whose time was corrected since, by an edit or by a zone. The error says why the replay cannot decode l.
func (r *Replay) liveFromFuture(ctx context.Context, l *Letter) (ids []string, err error) {
	decoder := r.decoderOf(r.topicOf(l))
	if l.Reason != model.Future || decoder == nil {
		return nil, nil
	}
	record := l.Record()
	if err := r.openWithSchema(ctx, l, record); err != nil {
		return nil, err
	}
	var d input.Decoded
	decoder.AnyKey().DecodeAll(record, &d, func(input.Element) {
		if d.Outcome == input.IsRejected {
			err = cmp.Or(r.schemasErr, errUndecodable)
		}
		if e := &d.Event; d.Outcome == input.IsEvent && !decoder.Lifecycle().Terminal(e.Status) && e.OccurredAt > record.Timestamp {
			ids = append(ids, strings.Clone(e.DeliveryID)) // it shares the memory of the record
		}
	})
	return ids, err
}

// openWithSchema converts the record of a source to JSON, if it has a schema. After a failure of the registry it leaves
// all records as they are, so that the replay waits only once.
func (r *Replay) openWithSchema(ctx context.Context, l *Letter, to *input.Record) error {
	if r.OpenSchemas == nil || r.Sources[l.Source.Topic] == nil || r.schemasErr != nil {
		return nil
	}
	if r.schemas == nil {
		if r.schemas, r.schemasErr = r.OpenSchemas(); r.schemasErr != nil {
			return nil
		}
	}
	record := &kafka.Record{Topic: l.Source.Topic, Partition: l.Source.Partition, Offset: l.Source.Offset, Key: l.Key, Value: l.Value}
	for _, h := range l.Headers {
		record.Headers = append(record.Headers, &kafka.Header{Key: []byte(h.Key), Value: h.Value})
	}
	ctx, cancel := context.WithTimeout(ctx, schemaTimeout)
	defer cancel()
	for wait := r.schemas.Missing(record); wait != nil; wait = r.schemas.Missing(record) {
		if wait(ctx); ctx.Err() != nil {
			r.schemasErr = fmt.Errorf("waiting for the schema registry: %w", ctx.Err())
			return nil
		}
	}
	if reason, _ := republish.OpenRecord(r.schemas, record, to); reason != "" {
		return errUndecodable
	}
	return nil
}

// Expect announces a dead letter that will be offered, so that the table is read once for all of them.
func (r *Replay) Expect(ctx context.Context, l *Letter) {
	if !r.isSettled(l) && slices.Contains(r.Topics, r.topicOf(l)) {
		ids, _ := r.liveFromFuture(ctx, l) // Offer reports the error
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

// isClosedSince reports whether a record after l has closed one of these deliveries. Without the permissions for the table,
// or before the processors have written it, it reports false and sets tableErr: a replay itself needs neither.
func (r *Replay) isClosedSince(ctx context.Context, l *Letter, ids []string) (bool, error) {
	for _, id := range ids {
		if _, known := r.closings[id]; !known && r.tableErr == nil {
			r.expect(ids, l) // it may have been rejected since the others were announced
			switch err := r.findClosings(ctx); {
			case kafka.Forbidden(err), exit.Code(err) == exit.Usage, errors.As(err, new(*kafka.TopicError)):
				r.tableErr = err
			case err != nil:
				return false, fmt.Errorf("looking up the deliveries of events from the future: %w", err)
			}
		}
		if c := r.closings[id]; c != nil && c.follows(&l.Source) {
			return true, nil
		}
	}
	return false, nil
}

// findClosings looks up the expected deliveries, once the table reflects all records that were written so far. If it cannot
// catch up, as without processors, the closings that it has are used, and tableErr is set.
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
	if r.tableErr = t.CatchUp(ctx, visit); r.tableErr != nil {
		if err := t.Advance(ctx, visit); err != nil {
			return err
		}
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
