package reread

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/records"
)

// schemaTimeout is how long a record waits for the schema registry.
const schemaTimeout = time.Minute

// readRecord handles a record that was fetched from a source or the input, as opposed to a copy in a dead letter. The
// record's old reading is the event that the processors have counted. The new reading is the event that the current
// profile makes of the record.
func (r *run) readRecord(ctx context.Context, record *kafka.Record) error {
	log := r.accounts.log(topicPartition{record.Topic, record.Partition})
	in := &rereadRecord{
		Record: record, first: firstOrigin(record), index: wholeRecord,
		deadLetters: log.deadLettersOf(record.Offset, record.Timestamp.UnixMilli()),
	}
	r.markRetained(in)
	// Timestamps need not grow with the offsets.
	in.leftOut = r.surveysEarlier() && (record.Offset < log.from || record.Timestamp.Before(r.Since))
	if in.leftOut {
		return r.leaveOut(ctx, in, log)
	}
	if record.Topic == r.accounts.input {
		reset := r.accounts.incident(model.CauseOffsetReset, "", record.Partition)
		skipped := reset != nil && reset.From <= record.Offset && record.Offset < reset.To
		if skipped && log.reads(record.Offset) {
			r.bookkeeping.keep(record)
		}
		covered := log.reads(record.Offset)
		in.skipped = skipped
		invalidBefore := r.collectOld(in, covered)
		in.tolerated = invalidBefore && !in.wasMissed() && r.Topic == ""
		if !r.rereads(in, covered) {
			return nil
		}
	}
	r.report.topic(record.Topic).Records++
	return r.read(ctx, in)
}

// leaveOut shows a record from before --since to the guards. The record keeps its old reading, and is not settled.
func (r *run) leaveOut(ctx context.Context, in *rereadRecord, log *logAccount) error {
	if log.reads(in.Offset) {
		r.accounts.fail(originOf(in.Record, wholeRecord))
	}
	r.scope.log(topicPartition{in.Topic, in.Partition}).set(in.Offset, isLeftOut)
	if in.Topic != r.accounts.input {
		return r.readSource(ctx, in)
	}
	r.collectOld(in, false)
	if log.read && in.isOriginal() && !in.hasOnlyHeaders() {
		r.readInput(in)
	}
	return nil
}

// markRetained records that a topic still has a record, so that lost records can be found later. If there are sources,
// the input is not marked, because the input's offsets then say nothing about a producer's records.
func (r *run) markRetained(in *rereadRecord) {
	log := r.scope.log(topicPartition{in.Topic, in.Partition})
	log.noteCut(in.Record)
	if in.Topic == r.accounts.input && len(r.Decoders) > 0 {
		return
	}
	log.set(in.Offset, isRetained)
	log.date(in.Offset, in.Timestamp.UnixMilli() >= r.survey.recentFrom)
}

// collectOld collects the old reading of a record of the input. The result is true if the record cannot have become
// invalid through the new profile: either the record was invalid before, or the settings for the record are unchanged.
func (r *run) collectOld(in *rereadRecord, covered bool) bool {
	r.scope.addCheckpoint(in.Record)
	if in.hasOnlyHeaders() {
		return false
	}
	_, earlier := r.collection.phaseOf(in.Record)
	in.unchanged = in.isOriginal() && !earlier
	if covered && in.unchanged { // the new reading is the old one
		return true
	}
	current := !r.changes.affect(in.first.topic, in.Record)
	outcome := r.collection.addOld(in.Record, in.first, current)
	if outcome != input.IsIgnored {
		log := r.scope.log(in.first.topicPartition)
		log.date(in.first.offset, in.Timestamp.UnixMilli() >= r.survey.recentFrom)
		log.set(in.first.offset, wasTaken)
		if !current && outcome == input.IsEvent {
			log.set(in.first.offset, wasTakenBefore)
		}
	}
	return outcome == input.IsRejected
}

// rereads reports whether a record of the input is read again. covered means that the record is within the topics and
// offsets of the run.
func (r *run) rereads(in *rereadRecord, covered bool) bool {
	isCopy := table.Header(in.Record, records.HeaderReread) != nil
	if !covered || in.hasOnlyHeaders() {
		return false
	}
	if in.isOriginal() || in.wasMissed() {
		return true
	}
	topicIsNamed := r.Topic != ""
	return topicIsNamed && !isCopy && !replacement.Is(in.Value)
}

// rereadRecord is a record that a run reads again.
type rereadRecord struct {
	*kafka.Record
	first       origin        // see firstOrigin
	index       int           // of the event, if the record is the dead letter of one among several
	deadLetters []*deadLetter // the dead letters of the record
	letter      bool          // the record is taken from its dead letter
	skipped     bool          // an offset reset of the input has skipped the record
	tolerated   bool          // if invalid now, the record was always invalid, and has no dead letter left
	leftOut     bool          // the record is from before --since, so only the guards see the new reading
	unchanged   bool          // the processors have read the record from the input with the current settings
	shift       model.Shift   // of the event that is being read
}

// wasMissed reports whether the processors have rejected or skipped the record.
func (in *rereadRecord) wasMissed() bool { return in.skipped || in.letter || len(in.deadLetters) > 0 }

// wasSettled reports whether an earlier replay or run has settled a dead letter of the event at p.
func (in *rereadRecord) wasSettled(p place) bool {
	return slices.ContainsFunc(in.deadLetters, func(c *deadLetter) bool { return c.settled && c.overlaps(p) })
}

// hasOnlyHeaders reports whether the record is a message from another stage of deliverystat. Any other record without a
// value is a tombstone.
func (in *rereadRecord) hasOnlyHeaders() bool {
	return in.Value == nil && slices.ContainsFunc(in.Headers, func(h *kafka.Header) bool {
		return bytes.HasPrefix(h.Key, []byte("deliverystat.")) && string(h.Key) != records.HeaderForwarded
	})
}

func (in *rereadRecord) isOriginal() bool { return in.first == originOf(in.Record, wholeRecord) }

// read decodes a record with the current profile, and collects the record's events.
func (r *run) read(ctx context.Context, in *rereadRecord) error {
	for _, c := range in.deadLetters {
		c.reread = true
	}
	if in.Topic == r.accounts.input {
		r.readInput(in)
	} else if err := r.readSource(ctx, in); err != nil {
		return err
	}
	return r.flushIfFull(ctx)
}

func (r *run) readSource(ctx context.Context, in *rereadRecord) error {
	record := in.Record
	if replacement.IsRepair(record.Value) || in.leftOut && replacement.Is(record.Value) {
		return nil
	}
	if replacement.Is(record.Value) { // the source is a former input
		id, o := replacement.DeliveryID(record.Value), originOf(record, wholeRecord)
		r.scope.add(o, true)
		r.collection.add(unit{r.partitionOf([]byte(id)), id}, &entry{kind: newEntry, origin: o, timestamp: record.Timestamp.UnixMilli(), value: record.Value})
		return nil
	}
	if err := r.awaitSchemas(ctx, record); err != nil {
		return err
	}
	r.readers[record.Topic].Read(record, func(d *input.Decoded, e input.Element, v counting.Verdict) {
		o := originOf(record, e.Index)
		if in.index != wholeRecord {
			o.index = in.index
		}
		in.shift = r.readers[record.Topic].Shift()
		r.readEvent(in, o, []byte(d.Event.DeliveryID), d, v)
	})
	return nil
}

func (r *run) awaitSchemas(ctx context.Context, record *kafka.Record) error {
	if r.Schemas == nil || r.Schemas.Missing(record) == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, schemaTimeout)
	defer cancel()
	for wait := r.Schemas.Missing(record); wait != nil; wait = r.Schemas.Missing(record) {
		wait(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("waiting for the schema of %s/%d offset %d: %w", record.Topic, record.Partition, record.Offset, ctx.Err())
		}
	}
	return nil
}

// readInput decodes a record of the input. An event that had a wrong key or partition is read as its copy would be, and
// gets the right key and partition.
func (r *run) readInput(in *rereadRecord) {
	record := table.Copy(in.Record)
	record.Zoneless, record.Trace = new(bool), &changeevent.Trace{}
	var d input.Decoded
	r.collection.decode(r.input, record, &d)
	if d.ForeignKey {
		record.Key = string(r.table.Key(d.Event.DeliveryID))
	}
	in.shift, _ = ledger.ShiftOfEvent(ledger.Event{Decoded: &d, Zoneless: *record.Zoneless, Times: record.Trace.Times}, in.Timestamp.UnixMilli())
	r.readEvent(in, originOf(in.Record, wholeRecord), []byte(record.Key), &d, r.table.Settings.ValidateEvent(&d, record.Timestamp, false))
}

// readEvent collects a valid event with that key.
func (r *run) readEvent(in *rereadRecord, o origin, key []byte, d *input.Decoded, v counting.Verdict) {
	event := &d.Event
	e := entry{kind: newEntry, origin: o, timestamp: in.Timestamp.UnixMilli(), current: in.unchanged, shift: in.shift.Minutes, key: key}
	switch first := in.first; { // the current profile has not read a copy
	case in.Topic == r.accounts.input && first != o:
		e.kind, e.origin = wantedEntry, first
	case in.letter:
		e.kind = letterEntry
	case first.topic != o.topic && r.readers[first.topic] != nil:
		e.kind, e.origin = copyEntry, first
	}
	partition := r.partitionOfEvent(event, key)
	if v.Result == counting.Applied && r.isFuture(event, partition) {
		v = counting.Verdict{Result: counting.Rejected, Reason: model.Future, Detail: "the event time " + counting.FormatTime(event.OccurredAt) + " is in the future"}
	}
	if e.kind == newEntry {
		r.surveyEvent(in, e, d, v)
	}
	if !in.leftOut && r.admit(in, o, &e, d, v) {
		r.collection.addEvent(partition, &e, event, r.table.Settings.Lifecycle)
	}
}

// partitionOfEvent returns where an event is counted whose key is its delivery ID in some form.
func (r *run) partitionOfEvent(e *model.Event, key []byte) int32 {
	if r.table.Settings.PlainKeys {
		return r.partitionOf([]byte(e.DeliveryID))
	}
	return r.partitionOf(key)
}

// surveyEvent keeps the facts about a new reading that only the guards need, such as ignored records and events from
// before --since. No replacement includes these facts.
func (r *run) surveyEvent(in *rereadRecord, e entry, d *input.Decoded, v counting.Verdict) {
	log, offset := r.scope.log(e.origin.topicPartition), e.origin.offset
	partition, lifecycle := r.partitionOfEvent(&d.Event, e.key), r.table.Settings.Lifecycle
	e.key = nil // the key must not become the key of a replacement
	switch {
	case v.Result == counting.Ignored:
		if !log.has(offset, isIgnored) {
			r.survey.addIgnored(e.origin, e.timestamp)
		}
		log.set(offset, isIgnored)
	case v.Reason == model.Future:
		e.kind = futureEntry
		r.collection.addEvent(partition, &e, &d.Event, lifecycle)
	case v.Reason == "":
		log.set(offset, hasEvent)
		if in.unchanged {
			log.set(offset, wasTaken)
		}
		if in.leftOut {
			e.kind = leftOutEntry
			r.collection.addEvent(partition, &e, &d.Event, lifecycle)
		}
	}
}

// admit records the verdict on an event, and reports whether the event is to be counted.
func (r *run) admit(in *rereadRecord, o origin, as *entry, d *input.Decoded, v counting.Verdict) bool {
	e, t, partition := &d.Event, r.report.topic(o.topic), r.partitionOfEvent(&d.Event, as.key)
	// An old event must not revive a delivery that the table has forgotten. For a replacement, that check comes later,
	// when all events of the delivery are known.
	decidedLater := as.kind != wantedEntry
	if decidedLater && !in.letter {
		r.scope.add(o, v.Reason == "")
	}
	switch {
	case v.Result == counting.Ignored:
		t.Ignored++
	case v.Reason == "" && (decidedLater || r.table.Settings.OrderTime(e.OccurredAt, e.Status) > r.limits[partition]):
		t.add(d, in.Timestamp.UnixMilli(), in.shift)
		return true
	case in.tolerated, in.wasSettled(o.place): // not a new failure: an edited copy may be counted instead
	case v.Reason != "":
		t.addInvalid(v.Reason, v.Detail, o, int64(1+d.More))
		r.accounts.fail(o)
	default:
		t.TooOld++
		r.accounts.fail(o)
	}
	return false
}

// isFuture reports whether an event would move the stream time of a partition into the future. The check uses the wall
// clock, because the record timestamp can be in the future too.
func (r *run) isFuture(e *model.Event, partition int32) bool {
	row := r.rows[partition]
	return (row == nil || e.OccurredAt > row.StreamTime) && e.OccurredAt > time.Now().Add(r.table.Settings.MaxFuture).UnixNano()
}
