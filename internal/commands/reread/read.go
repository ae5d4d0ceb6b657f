package reread

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/codecs"
	"deliverystat/internal/commands/deadletters"
	"deliverystat/internal/domain/counting"
	"deliverystat/internal/domain/ledger"
	"deliverystat/internal/domain/replacement"
	"deliverystat/processors"
	"deliverystat/processors/kafka"
)

// schemaTimeout is how long a record waits for the schema registry.
const schemaTimeout = time.Minute

// readDeadLetters records a claim for each dead letter, and publishes those whose records will not be read.
func (r *run) readDeadLetters(ctx context.Context) error {
	defer r.accounts.sortClaims()
	return r.eachDeadLetter(ctx, func(record *kafka.Record, l *deadletters.Letter, o origin) error {
		c := r.accounts.addClaim(o.topicPartition, claim{place: o.place, timestamp: record.Timestamp.UnixMilli(), reason: l.Reason}, l.Rejection)
		if r.accounts.log(o.topicPartition).reads(o.offset) {
			return nil
		}
		return r.readDeadLetter(ctx, record, l, c)
	})
}

// readRemainingDeadLetters publishes the dead letters whose records were removed by compaction, or with a former topic.
func (r *run) readRemainingDeadLetters(ctx context.Context) error {
	if !r.accounts.unread() {
		return nil
	}
	return r.eachDeadLetter(ctx, func(record *kafka.Record, l *deadletters.Letter, o origin) error {
		log := r.accounts.log(o.topicPartition)
		for _, c := range log.claimsOf(o.offset, record.Timestamp.UnixMilli()) {
			if log.reads(o.offset) && !c.reread && c.index == o.index {
				if err := r.readDeadLetter(ctx, record, l, c); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// eachDeadLetter calls visit with the dead letters that the run covers, and the records that they hold.
func (r *run) eachDeadLetter(ctx context.Context, visit func(*kafka.Record, *deadletters.Letter, origin) error) error {
	seen := 0
	for l, err := range deadletters.Read(ctx, r.table.Client, r.table.Topics.DeadLetters, time.Time{}) {
		if err != nil {
			return err
		}
		seen++
		r.Progress("reading dead letters: %d", seen)
		record := &kafka.Record{Topic: l.Source.Topic, Partition: l.Source.Partition, Offset: l.Source.Offset, Timestamp: l.Source.Time, Key: l.Key, Value: l.Value}
		for _, h := range l.Headers {
			record.Headers = append(record.Headers, &kafka.Header{Key: []byte(h.Key), Value: h.Value})
		}
		source, index := record.Topic, wholeRecord
		if record.Topic == r.accounts.input {
			source = string(header(record, processors.HeaderSourceTopic))
		} else if i, err := strconv.Atoi(string(header(record, processors.HeaderSourceIndex))); err == nil {
			index = i
		}
		covered := record.Topic == r.accounts.input && r.covers("") || source != "" && r.covers(source)
		if replacement.Is(l.Value) && !r.scope.whole { // only a run that compares all deliveries makes up for it
			continue
		}
		if covered && l.Reread == "" { // else the original has a dead letter of its own, or needs none
			if err := visit(record, l, originOf(record, index)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *run) readDeadLetter(ctx context.Context, record *kafka.Record, l *deadletters.Letter, c *claim) error {
	switch {
	case c.settled || record.Timestamp.Before(r.Since):
		return nil
	case l.Incomplete != "":
		r.report.topic(record.Topic).Truncated++
		r.accounts.fail(originOf(record, c.index))
		return nil
	}
	r.report.topic(record.Topic).DeadLetters++
	return r.read(ctx, &rereadRecord{Record: record, index: c.index, claims: []*claim{c}, letter: true})
}

// readRecord publishes the events of a record that its topic still has.
func (r *run) readRecord(ctx context.Context, record *kafka.Record) error {
	log := r.accounts.log(topicPartition{record.Topic, record.Partition})
	in := &rereadRecord{Record: record, index: wholeRecord, claims: log.claimsOf(record.Offset, record.Timestamp.UnixMilli())}
	if record.Topic == r.accounts.input {
		reset := r.accounts.incident(codecs.CauseOffsetReset, "", record.Partition)
		skipped := reset != nil && reset.From <= record.Offset && record.Offset < reset.To
		if skipped && log.reads(record.Offset) {
			r.bookkeeping.keep(record)
		}
		if !r.rereads(in, log.reads(record.Offset), skipped || len(in.claims) > 0) {
			return nil
		}
	}
	r.report.topic(record.Topic).Records++
	return r.read(ctx, in)
}

// rereads collects the old reading of a record of the input, and reports whether it is to be read again. covered means
// that the run may do so, and missed that the record was rejected or skipped.
func (r *run) rereads(in *rereadRecord, covered, missed bool) bool {
	isCopy := header(in.Record, processors.HeaderReread) != nil
	if r.collection == nil {
		return missed || !isCopy // or each run would double the last one
	}
	if r.scope.addCheckpoint(in.Record); in.Value == nil {
		return false
	}
	own := firstOrigin(in.Record) == originOf(in.Record, wholeRecord)
	_, earlier := r.collection.phaseOf(in.Record)
	in.unchanged = covered && own && !earlier
	wasInvalid := in.unchanged || r.collection.addOld(in.Record) == codecs.IsRefused
	in.settled = wasInvalid && !missed && r.Topic == ""
	return covered && (own || missed || r.Topic != "" && !isCopy && !replacement.Is(in.Value))
}

// rereadRecord is a record that a run reads again.
type rereadRecord struct {
	*kafka.Record
	index     int      // of the event, if the record is the dead letter of one among several
	claims    []*claim // the dead letters of the record
	letter    bool     // the record is taken from its dead letter
	unchanged bool     // it is in the input, and was read with the current settings
	settled   bool     // if it is invalid, it has always been, and its dead letter has expired
}

// read publishes the events of a record.
func (r *run) read(ctx context.Context, in *rereadRecord) (err error) {
	for _, c := range in.claims {
		c.reread = true
	}
	if in.Topic == r.accounts.input {
		err = r.readInput(in)
	} else {
		err = r.readSource(ctx, in)
	}
	if err != nil {
		return err
	}
	return r.flushIfFull(ctx)
}

func (r *run) readSource(ctx context.Context, in *rereadRecord) error {
	record := in.Record
	if r.collection != nil && replacement.Is(record.Value) { // the source is a former input
		id, o := replacement.DeliveryID(record.Value), originOf(record, wholeRecord)
		r.scope.add(o, true)
		r.collection.add(unit{r.partitionOf([]byte(id)), id}, &entry{kind: newEntry, origin: o, value: record.Value})
		return nil
	}
	if err := r.awaitSchemas(ctx, record); err != nil {
		return err
	}
	r.readers[record.Topic].Read(record, func(d *codecs.Decoded, e codecs.Element, v processors.Verdict) {
		o := originOf(record, e.Index)
		if in.index != wholeRecord {
			o.index = in.index
		}
		key := []byte(d.Event.DeliveryID)
		if !r.admit(in, o, key, &d.Event, v) {
			return
		}
		if r.collection != nil {
			r.collect(in, o, key, &d.Event)
			return
		}
		headers := []kafka.Header{
			{Key: []byte(processors.HeaderSourceTopic), Value: []byte(o.topic)},
			{Key: []byte(processors.HeaderSourcePartition), Value: strconv.AppendInt(nil, int64(o.partition), 10)},
			{Key: []byte(processors.HeaderSourceOffset), Value: strconv.AppendInt(nil, o.offset, 10)},
		}
		if o.index != wholeRecord {
			headers = append(headers, kafka.Header{Key: []byte(processors.HeaderSourceIndex), Value: strconv.AppendInt(nil, int64(o.index), 10)})
		}
		r.publish(o, key, codecs.EncodeNative(&d.Event, r.table.Settings.Lifecycle), headers, timing{occurredAt: d.Event.OccurredAt})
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
		if wait(ctx); ctx.Err() != nil {
			return fmt.Errorf("waiting for the schema of %s/%d offset %d: %w", record.Topic, record.Partition, record.Offset, ctx.Err())
		}
	}
	return nil
}

// readInput publishes a record of the input again, in its own format. It corrects the key and the partition.
func (r *run) readInput(read *rereadRecord) (err error) {
	record, claims, in := read.Record, read.claims, inputRecord(read.Record)
	var d codecs.Decoded
	if r.input.Decode(in, &d); d.Reason == codecs.KeyMismatch {
		if r.input.AnyKey().Decode(in, &d); d.Outcome == codecs.IsEvent {
			in.Key = string(r.table.Key(d.Event.DeliveryID))
			r.input.Decode(in, &d)
		}
	}
	o, key, v := originOf(record, wholeRecord), []byte(in.Key), r.table.Settings.ValidateEvent(&d, in.Timestamp, false)
	for _, c := range claims {
		c.ignored = v.Result == processors.Ignored
	}
	if !r.admit(read, o, key, &d.Event, v) {
		return nil
	}
	if r.collection != nil {
		r.collect(read, o, key, &d.Event)
		return nil
	}
	when := timing{occurredAt: d.Event.OccurredAt}
	if dated, _ := deadletters.DatedByRecord(r.input, in); dated {
		if r.timestamps == nil {
			if r.timestamps, err = deadletters.DescribeTimestamps(r.table.Client, r.accounts.input); err != nil {
				return err
			}
		}
		if obstacle := r.timestamps.Obstacle(record.Timestamp); obstacle != "" {
			r.withdraw(o, obstacle)
			return nil
		}
		when.original, when.rejected = record.Timestamp, func() { r.withdraw(o, r.timestamps.Rejection()) }
	}
	var headers []kafka.Header
	ticket := header(record, ledger.Header) // of a replay that was skipped
	for _, h := range record.Headers {
		switch string(h.Key) {
		case ledger.Header, processors.HeaderReread, processors.HeaderAcceptLate, processors.HeaderSourceCheckpoint, processors.HeaderSourceReport:
		default:
			headers = append(headers, *h)
		}
	}
	if i := slices.IndexFunc(claims, func(c *claim) bool { return c.outstanding }); i >= 0 {
		ticket = []byte(claims[i].ticket.String())
	}
	if ticket != nil {
		headers = append(headers, kafka.Header{Key: []byte(ledger.Header), Value: ticket})
	}
	r.publish(o, key, record.Value, headers, when)
	return nil
}

// withdraw leaves an admitted event outstanding, because a copy cannot have the timestamp that is its event time.
func (r *run) withdraw(o origin, obstacle string) {
	t := r.report.topic(o.topic)
	t.Published, t.Dated, t.Obstacle = t.Published-1, t.Dated+1, obstacle
	r.accounts.fail(o)
}

// admit records the verdict on an event, and reports whether it is to be published with that key.
func (r *run) admit(in *rereadRecord, o origin, key []byte, e *codecs.Event, v processors.Verdict) bool {
	t, partition := r.report.topic(o.topic), r.partitionOf(key)
	if v.Result == processors.Applied && r.isFuture(e, partition) {
		v = processors.Verdict{Result: processors.Refused, Reason: codecs.Future, Detail: "the event time " + counting.FormatTime(e.OccurredAt) + " is in the future"}
	}
	// Whether the table may have forgotten a delivery is decided later for a replacement, which knows all its events.
	decidedLater := r.collection != nil && !r.isCopy(in)
	if decidedLater && !in.letter {
		r.scope.add(o, v.Reason == "")
	}
	switch {
	case v.Result == processors.Ignored:
		t.Ignored++
	case v.Reason == "" && (decidedLater || r.table.Settings.OrderTime(e.OccurredAt, e.Status) > r.limits[partition]):
		t.Published++
		t.add(e, in.Timestamp.UnixMilli())
		return true
	case in.settled, slices.ContainsFunc(in.claims, func(c *claim) bool { return c.settled && c.overlaps(o.place) }): // an edited copy is counted
	case v.Reason != "":
		t.addInvalid(v.Reason, v.Detail, o)
		r.accounts.fail(o)
	default:
		t.TooOld++
		r.accounts.fail(o)
	}
	return false
}

// isFuture reports whether an event would move the stream time of a partition into the future. The timestamp of its
// record does not show that, because it can be in the future too.
func (r *run) isFuture(e *codecs.Event, partition int32) bool {
	row := r.rows[partition]
	return (row == nil || e.OccurredAt > row.Clock) && e.OccurredAt > time.Now().Add(r.table.Settings.MaxFuture).UnixNano()
}

// isCopy reports whether a record is in the input, and has an event that was read elsewhere.
func (r *run) isCopy(in *rereadRecord) bool {
	return in.Topic == r.accounts.input && firstOrigin(in.Record) != originOf(in.Record, wholeRecord)
}

// collect adds an admitted event to the collection.
func (r *run) collect(in *rereadRecord, o origin, key []byte, event *codecs.Event) {
	e := entry{kind: newEntry, origin: o, key: key}
	switch {
	case r.isCopy(in): // the current profile has not read it
		e.kind, e.origin, e.timestamp = wantedEntry, firstOrigin(in.Record), in.Timestamp.UnixMilli()
	case in.letter:
		e.kind = letterEntry
	case in.unchanged:
		e.kind = sameEntry
	}
	r.collection.addEvent(r.partitionOf(key), &e, event, r.table.Settings.Lifecycle)
}

// publish buffers an event.
func (r *run) publish(o origin, key, value []byte, headers []kafka.Header, when timing) {
	r.add(&sarama.ProducerMessage{
		Partition: r.partitionOf(key), Key: sarama.ByteEncoder(key), Value: sarama.ByteEncoder(value),
		Headers: append(headers, kafka.Header{Key: []byte(processors.HeaderReread), Value: []byte(o.String())}),
	}, when)
}

// header returns the value of the first header with a name, or nil.
func header(r *kafka.Record, name string) []byte {
	for _, h := range r.Headers {
		if string(h.Key) == name {
			return h.Value
		}
	}
	return nil
}
